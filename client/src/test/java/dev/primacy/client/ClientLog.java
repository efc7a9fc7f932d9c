package dev.primacy.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Records what the client logs. */
final class ClientLog extends Handler implements AutoCloseable {

  private final Logger logger = Logger.getLogger("dev.primacy.client");
  private final List<LogRecord> records = new CopyOnWriteArrayList<>();

  ClientLog() {
    logger.addHandler(this);
  }

  List<String> list(Level level) {
    return records.stream()
        .filter(line -> line.getLevel().equals(level))
        .map(LogRecord::getMessage)
        .toList();
  }

  @Override
  public void publish(LogRecord line) {
    records.add(line);
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
