package dev.primacy.benchmarks.load;

import dev.primacy.api.v1.Diagnostic;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;

/** Asks for the problems and warnings each second, and notes when each new one first appears. */
final class DiagnosticWatch implements AutoCloseable {
  record Sighting(double time, Diagnostic diagnostic) {
    String describe(double began) {
      return "at %s, `%s`: %s"
          .formatted(
              LoadReport.format(time - began), diagnostic.getCode(), diagnostic.getMessage());
    }
  }

  private final Set<String> known = new HashSet<>();
  private final List<Sighting> sightings = new CopyOnWriteArrayList<>();
  private volatile boolean isRunning = true;

  void start(PooledCluster cluster, DoubleSupplier clock) {
    cluster.listDiagnostics().forEach(each -> known.add(toKey(each)));
    Thread.ofPlatform().name("diagnostics").daemon().start(() -> watch(cluster, clock));
  }

  private void watch(PooledCluster cluster, DoubleSupplier clock) {
    while (isRunning) {
      for (Diagnostic each : cluster.listDiagnostics()) {
        if (known.add(toKey(each))) {
          sightings.add(new Sighting(clock.getAsDouble(), each));
        }
      }
      LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    }
  }

  private static String toKey(Diagnostic diagnostic) {
    return diagnostic.getCode() + diagnostic.getNodesList();
  }

  List<Sighting> listSightings() {
    return List.copyOf(sightings);
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
