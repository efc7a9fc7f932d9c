package dev.primacy.cli.logging;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/**
 * Passes on what libraries log through {@code java.util.logging}. Their warnings concern single
 * connections, so they count as details.
 */
final class JavaLoggingBridge extends Handler {

  /** Replaces the JDK's handler, and keeps its limit on the number of lines. */
  static void install() {
    Logger root = Logger.getLogger("");
    Handler bridge = new JavaLoggingBridge();
    for (Handler old : root.getHandlers()) {
      bridge.setFilter(old.getFilter());
      root.removeHandler(old);
    }
    root.addHandler(bridge);
  }

  @Override
  public void publish(LogRecord event) {
    if (isLoggable(event)) {
      var logger = LoggerFactory.getLogger(JavaLoggingBridge.class);
      (event.getLevel().equals(Level.SEVERE) ? logger.atError() : logger.atDebug())
          .setCause(event.getThrown())
          .log("a library reports: {}", new SimpleFormatter().formatMessage(event));
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
