package dev.primacy.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.LayoutBase;
import com.google.gson.JsonObject;
import dev.primacy.os.FailureText;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Formats an event as one line of text or JSON. Only a bug gets a stack trace. */
final class LineLayout extends LayoutBase<ILoggingEvent> {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT)
          .withZone(ZoneId.systemDefault());
  // A name or a message from outside must not forge a line.
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}+");

  private final boolean isJson;
  private final boolean isJournal;
  private final Supplier<Map<String, String>> source;

  /**
   * @param isJournal whether journald reads the lines. It takes their priority from a prefix, and
   *     adds the time
   * @param source the cluster and the node of an event that names none
   */
  LineLayout(boolean isJson, boolean isJournal, Supplier<Map<String, String>> source) {
    this.isJson = isJson;
    this.isJournal = isJournal;
    this.source = source;
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    Map<String, String> fields = new TreeMap<>(source.get());
    fields.putAll(event.getMDCPropertyMap());
    if (event.getKeyValuePairs() != null) {
      event.getKeyValuePairs().forEach(pair -> fields.put(pair.key, String.valueOf(pair.value)));
    }
    fields.values().removeIf(String::isEmpty);
    String priority = isJournal ? "<" + LevelToSyslogSeverity.convert(event) + ">" : "";
    String text = isJson ? formatJson(event, fields) : formatText(event, fields);
    return priority + text.replace("\n", "\n" + priority) + "\n";
  }

  private String formatText(ILoggingEvent event, Map<String, String> fields) {
    String start =
        isJournal ? "" : "%s %-5s ".formatted(TIME.format(event.getInstant()), event.getLevel());
    String cluster = fields.containsKey("cluster") ? fields.get("cluster") + ": " : "";
    return start
        + CONTROL.matcher(cluster + formatMessage(event)).replaceAll(" ")
        + formatStackTrace(event).map(trace -> "\n" + trace).orElse("");
  }

  private static String formatJson(ILoggingEvent event, Map<String, String> fields) {
    JsonObject line = new JsonObject();
    line.addProperty("time", TIME.format(event.getInstant()));
    line.addProperty(
        "level",
        event.getLevel().equals(Level.WARN)
            ? "warning"
            : event.getLevel().toString().toLowerCase(Locale.ROOT));
    line.addProperty("message", formatMessage(event));
    fields.forEach(line::addProperty);
    formatStackTrace(event).ifPresent(trace -> line.addProperty("stack_trace", trace));
    return line.toString();
  }

  private static String formatMessage(ILoggingEvent event) {
    String message = String.valueOf(event.getFormattedMessage());
    return (event.getLoggerName().startsWith(ProcessLog.RATIS)
            ? "the Raft library reports: " + FailureText.stripJargon(message)
            : message)
        + (event.getThrowableProxy() instanceof ThrowableProxy thrown
            ? ": " + FailureText.describe(thrown.getThrowable())
            : "");
  }

  private static Optional<String> formatStackTrace(ILoggingEvent event) {
    if (!(event.getThrowableProxy() instanceof ThrowableProxy thrown)) {
      return Optional.empty();
    }
    Throwable cause = FailureText.findRootCause(thrown.getThrowable());
    return cause instanceof RuntimeException
            || cause instanceof Error
            || event.getLevel().equals(Level.DEBUG)
        ? Optional.of(ThrowableProxyUtil.asString(thrown).strip())
        : Optional.empty();
  }
}
