package dev.primacy.os;

import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.regex.Pattern;

/** Says in plain words why something has failed, without the names of Java's classes. */
public final class FailureText {

  private static final int MAX_BYTES = 4000;
  private static final Pattern JARGON =
      Pattern.compile(
          "(?:[a-z0-9]+\\.){1,20}[\\w$]*(?:Exception|Error): |^[A-Z_]{7,}: |RST_STREAM |\\. HTTP/2 error code.*|\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

  private FailureText() {}

  /** Returns the message of the innermost cause. */
  public static String describe(Throwable failure) {
    Throwable cause = findRootCause(failure);
    String message = cause.getMessage();
    if (message == null || message.isBlank()) {
      return describeKind(cause);
    }
    boolean isOnlyAPath = cause instanceof FileSystemException file && file.getReason() == null;
    return isOnlyAPath ? message + ": " + describeKind(cause) : stripJargon(message);
  }

  /** Removes the names of classes, status codes and system calls from a library's message. */
  public static String stripJargon(String message) {
    return JARGON.matcher(TextLimit.truncate(message, MAX_BYTES)).replaceAll("");
  }

  public static Throwable findRootCause(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null ? failure : findRootCause(cause);
  }

  private static String describeKind(Throwable failure) {
    return failure
        .getClass()
        .getSimpleName()
        .replaceAll("^Stackless|Exception$", "")
        .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
        .toLowerCase(Locale.ROOT);
  }
}
