package dev.primacy.os;

import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.regex.Pattern;

/** Says in plain words why something has failed, without the names of Java's classes. */
public final class FailureText {

  private static final Pattern JARGON =
      Pattern.compile(
          "(?:[a-z0-9]+\\.)+[\\w$]*(?:Exception|Error): |^[A-Z_]{7,}: |RST_STREAM |\\. HTTP/2 error code.*|\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

  private FailureText() {}

  /** Returns the message of the innermost cause. */
  public static String of(Throwable failure) {
    Throwable cause = rootCause(failure);
    String message = cause.getMessage();
    if (message == null || message.isBlank()) {
      return kind(cause);
    }
    boolean isOnlyAPath = cause instanceof FileSystemException file && file.getReason() == null;
    return isOnlyAPath ? message + ": " + kind(cause) : plain(message);
  }

  /** Removes the names of classes, status codes and system calls from a library's message. */
  public static String plain(String message) {
    return JARGON.matcher(message).replaceAll("");
  }

  public static Throwable rootCause(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null ? failure : rootCause(cause);
  }

  private static String kind(Throwable failure) {
    return failure
        .getClass()
        .getSimpleName()
        .replaceAll("^Stackless|Exception$", "")
        .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
        .toLowerCase(Locale.ROOT);
  }
}
