package dev.primacy.chaos;

import dev.primacy.operatorclient.ConnectionString;
import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;

/** Debezium's embedded engine with the settings of the guide. It collects the inserted IDs. */
final class DebeziumConsumer implements AutoCloseable {

  private static final Duration BACKOFF = Duration.ofSeconds(1);

  private final Properties settings;
  private final Set<Integer> ids = new ConcurrentSkipListSet<>();
  private volatile DebeziumEngine<?> engine;
  private volatile boolean isRunning = true;

  DebeziumConsumer(ConnectionString target, Path offsets) throws IOException {
    String hosts =
        target.addresses().stream().map(Object::toString).collect(Collectors.joining(","));
    int firstPort = hosts.indexOf(':');
    settings = new Guide("change-data-capture").readProperties("connector.class");
    settings.replace("database.hostname", hosts.substring(0, firstPort));
    settings.replace("driver.port", hosts.substring(firstPort + 1));
    settings.replace("database.password", target.password());
    settings.replace("offset.storage.file.filename", offsets.toString());
    engine = buildEngine();
    Thread.ofPlatform().name("debezium").daemon().start(this::run);
  }

  /** Returns each ID once, in ascending order. Debezium may deliver a change twice. */
  List<Integer> ids() {
    return List.copyOf(ids);
  }

  private DebeziumEngine<?> buildEngine() {
    return DebeziumEngine.create(Connect.class)
        .using(settings)
        .notifying(event -> collect(event.value()))
        .build();
  }

  private void collect(SourceRecord change) {
    if (change.topic().endsWith(".acknowledged_writes")) {
      ids.add(((Struct) change.value()).getStruct("after").getInt32("id"));
    }
  }

  /** Starts the engine again when it ends, as the guide demands. */
  private void run() {
    while (isRunning) {
      engine.run();
      System.out.println("Debezium's engine has ended");
      LockSupport.parkNanos(BACKOFF.toNanos());
      engine = buildEngine();
    }
  }

  @Override
  public void close() throws IOException {
    isRunning = false;
    engine.close();
  }
}
