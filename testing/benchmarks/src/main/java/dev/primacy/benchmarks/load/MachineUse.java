package dev.primacy.benchmarks.load;

import dev.primacy.harness.LoopDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The kernel's counters for the cores and the volumes, or their change in some time.
 *
 * @param data each host's data volume
 * @param wal each host's volume with the WAL, which may be the same
 */
record MachineUse(
    double seconds,
    long ticks,
    long idleTicks,
    List<LoopDisk.Traffic> data,
    List<LoopDisk.Traffic> wal) {

  static MachineUse read(List<BenchHost> hosts) throws IOException {
    long[] ticks =
        Stream.of(Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +"))
            .skip(1)
            .limit(8)
            .mapToLong(Long::parseLong)
            .toArray();
    List<LoopDisk.Traffic> data = new ArrayList<>();
    List<LoopDisk.Traffic> wal = new ArrayList<>();
    for (BenchHost host : hosts) {
      data.add(host.cluster().disks().dataVolume(host.node()).readTraffic());
      wal.add(host.cluster().disks().walVolume(host.node()).readTraffic());
    }
    return new MachineUse(
        System.nanoTime() / 1e9, Arrays.stream(ticks).sum(), ticks[3] + ticks[4], data, wal);
  }

  MachineUse minus(MachineUse earlier) {
    return new MachineUse(
        seconds - earlier.seconds,
        ticks - earlier.ticks,
        idleTicks - earlier.idleTicks,
        subtract(data, earlier.data),
        subtract(wal, earlier.wal));
  }

  private static List<LoopDisk.Traffic> subtract(
      List<LoopDisk.Traffic> later, List<LoopDisk.Traffic> earlier) {
    return IntStream.range(0, later.size())
        .mapToObj(i -> later.get(i).minus(earlier.get(i)))
        .toList();
  }

  long computeBusyPercent() {
    return 100 - 100 * idleTicks / Math.max(1, ticks);
  }

  @Override
  public String toString() {
    return "cores %d%% busy; each second, on the first primary and the standbys: %s reads with %s MB and %s writes with %s MB on the data volume, %s writes on the WAL's"
        .formatted(
            computeBusyPercent(),
            formatRates(data, LoopDisk.Traffic::reads),
            formatRates(data, each -> each.bytesRead() / 1_000_000),
            formatRates(data, LoopDisk.Traffic::writes),
            formatRates(data, each -> each.bytesWritten() / 1_000_000),
            formatRates(wal, LoopDisk.Traffic::writes));
  }

  private String formatRates(
      List<LoopDisk.Traffic> volumes, ToLongFunction<LoopDisk.Traffic> count) {
    return volumes.stream()
        .map(each -> Long.toString(Math.round(count.applyAsLong(each) / seconds)))
        .collect(Collectors.joining("/"));
  }
}
