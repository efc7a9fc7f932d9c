package dev.primacy.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Notes each second how much of the clients' table the standbys have in the page cache, and what
 * they have read from their disks. That shows whether prewarming has lasted until the move.
 */
final class CacheWatch implements AutoCloseable {
  private static final int SAMPLED_PAGES = 200;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** One look at one host. */
  record Sample(int host, double time, int cachedPercent, long bytesRead) {}

  private final List<Sample> samples = new CopyOnWriteArrayList<>();
  private volatile boolean isRunning = true;

  void start(List<BenchHost> standbys, DoubleSupplier clock) {
    String table = standbys.getFirst().execute("select pg_relation_filepath('pgbench_accounts')");
    Runnable look = () -> standbys.forEach(host -> addSample(host, table, clock.getAsDouble()));
    look.run();
    Thread.ofPlatform()
        .name("caches")
        .daemon()
        .start(() -> {
          LockSupport.parkNanos(INTERVAL.toNanos());
          while (isRunning) {
            look.run();
            LockSupport.parkNanos(INTERVAL.toNanos());
          }
        });
  }

  private void addSample(BenchHost host, String table, double time) {
    try {
      samples.add(
          new Sample(
              host.number(),
              time,
              readCachedPercent(host.cluster().disks().dataDirectory(host.node()).resolve(table)),
              host.cluster().disks().dataVolume(host.node()).readTraffic().bytesRead()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The mapping is never touched, so this brings no page into the cache, and keeps none there. */
  private static int readCachedPercent(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path);
        Arena arena = Arena.ofConfined()) {
      MemorySegment mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena);
      long step = mapped.byteSize() / SAMPLED_PAGES;
      long cached =
          IntStream.range(0, SAMPLED_PAGES)
              .filter(i -> mapped.asSlice(i * step, 1).isLoaded())
              .count();
      return (int) (100 * cached / SAMPLED_PAGES);
    }
  }

  /** Takes the times of the log. Returns nothing unless the move lies within the window. */
  Optional<String> describe(BenchHost newPrimary, double move, double end) {
    return describe(
        samples.stream()
            .filter(each -> each.host() == newPrimary.number() && each.time() <= end)
            .toList(),
        move);
  }

  static Optional<String> describe(List<Sample> samples, double move) {
    List<Sample> before = samples.stream().filter(each -> each.time() <= move).toList();
    if (before.isEmpty() || before.size() == samples.size()) {
      return Optional.empty();
    }
    int evicted =
        IntStream.range(1, before.size())
            .map(i -> before.get(i - 1).cachedPercent() - before.get(i).cachedPercent())
            .filter(fall -> fall > 0)
            .sum();
    return Optional.of(
        "the new primary read %d MB from its data volume before the move, and %d MB after it. Its page cache had %d%% of the table at the command, and %d%% at the move; %d%% was evicted in between. Each second: %s"
            .formatted(
                (before.getLast().bytesRead() - before.getFirst().bytesRead()) / 1_000_000,
                (samples.getLast().bytesRead() - before.getLast().bytesRead()) / 1_000_000,
                before.getFirst().cachedPercent(),
                before.getLast().cachedPercent(),
                evicted,
                samples.stream()
                    .map(each ->
                        each.cachedPercent() + (each.equals(before.getLast()) ? " (move)" : ""))
                    .collect(Collectors.joining(" "))));
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
