package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * What the kernel has counted for the host's network since its start.
 *
 * @param bytes sent and received by all interfaces except the loopback
 * @param segments TCP segments that were sent
 * @param retransmitted TCP segments that were sent again
 */
public record NetworkCounters(long atNanos, long bytes, long segments, long retransmitted) {

  /** Returns empty if the host hides the counters. */
  public static Optional<NetworkCounters> read(long nowNanos) {
    try {
      return Optional.of(
          parse(
              Files.readAllLines(Path.of("/proc/self/net/dev")),
              Files.readAllLines(Path.of("/proc/self/net/snmp")),
              nowNanos));
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }

  private static NetworkCounters parse(List<String> dev, List<String> snmp, long nowNanos) {
    long bytes =
        dev.stream()
            .skip(2)
            .map(NetworkCounters::split)
            .filter(row -> !row.getFirst().equals("lo"))
            .mapToLong(row -> Long.parseLong(row.get(1)) + Long.parseLong(row.get(9)))
            .sum();
    List<List<String>> tcp =
        snmp.stream().filter(line -> line.startsWith("Tcp:")).map(NetworkCounters::split).toList();
    ToLongFunction<String> column =
        name -> Long.parseLong(tcp.get(1).get(tcp.get(0).indexOf(name)));
    return new NetworkCounters(
        nowNanos, bytes, column.applyAsLong("OutSegs"), column.applyAsLong("RetransSegs"));
  }

  private static List<String> split(String line) {
    return Stream.of(line.replace(':', ' ').split(" ", -1))
        .filter(word -> !word.isEmpty())
        .toList();
  }
}
