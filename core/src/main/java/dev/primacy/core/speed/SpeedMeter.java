package dev.primacy.core.speed;

import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Turns an agent's tests of its volumes, links and commits into a {@link NodeSpeed}. The agent and
 * the simulator both use it. Not thread-safe.
 */
public final class SpeedMeter {

  private record Commit(MonoTime at, Duration time) {}

  private static final int MIN_RETRANSMISSION_ROUNDS = 3;

  private final Duration window;
  private final SortedMap<String, SpeedHistory> volumes = new TreeMap<>();
  private final SortedMap<String, SpeedHistory> links = new TreeMap<>();
  private final Deque<Commit> commits = new ArrayDeque<>();
  private final Deque<MonoTime> retransmissions = new ArrayDeque<>();
  private Optional<MonoTime> degradedAt = Optional.empty();

  /**
   * @param window how long a test of a volume or a commit counts; it should hold about ten. A
   *     link's tests count twice as long, because a share of losses needs more of them
   */
  public SpeedMeter(Duration window) {
    this.window = window;
  }

  /** Adds the time of a synced write, and what the disk has done meanwhile, if that is known. */
  public void addWrite(String volume, Duration time, Optional<Throughput> work, MonoTime now) {
    volumes
        .computeIfAbsent(volume, _ -> new SpeedHistory(Part.VOLUME, volume, window, now))
        .add(new SpeedHistory.Sample(now, Optional.of(time), work));
  }

  /** Adds the time of a handshake with a node; empty if there was no answer. */
  public void addHandshake(
      String node, Optional<Duration> time, Optional<Throughput> work, MonoTime now) {
    links
        .computeIfAbsent(node, _ -> new SpeedHistory(Part.LINK, node, window.plus(window), now))
        .add(new SpeedHistory.Sample(now, time, work));
  }

  /** Adds the time of a commit. */
  public void addCommit(Duration time, MonoTime now) {
    commits.add(new Commit(now, time));
  }

  /** Records that open TCP connections have lost packets since the last round. */
  public void addRetransmissions(MonoTime now) {
    retransmissions.add(now);
  }

  /** Whether the link to this node should be tested often, because it is new or not healthy. */
  public boolean needsCloserLook(String node) {
    SpeedHistory link = links.get(node);
    return link == null || link.needsCloserLook();
  }

  /** Judges the recent tests. Call it about as often as a volume is tested. */
  public NodeSpeed measure(MonoTime now) {
    // Load on any volume or link may explain a slow volume. A virtual machine has one limit for all
    // its volumes, and they may also share its network.
    boolean isAnyBusy =
        Stream.concat(volumes.values().stream(), links.values().stream())
            .anyMatch(SpeedHistory::isWorkingHard);
    List<Measurement> all = new ArrayList<>();
    volumes.values().forEach(volume -> volume.measure(now, isAnyBusy).ifPresent(all::add));
    links.values().forEach(link -> link.measure(now, false).ifPresent(all::add));
    if (new NodeSpeed(all, Optional.empty(), Optional.empty(), false).isDegraded()) {
      degradedAt = Optional.of(now);
    }
    retransmissions.removeIf(at -> now.since(at).compareTo(window) > 0);
    return new NodeSpeed(
        all,
        averageCommits(now),
        degradedAt.map(now::since),
        retransmissions.size() >= MIN_RETRANSMISSION_ROUNDS);
  }

  /**
   * Returns the mean commit latency. A median would hide packet loss, which delays a minority of
   * commits for long.
   */
  private Optional<Duration> averageCommits(MonoTime now) {
    commits.removeIf(commit -> now.since(commit.at()).compareTo(window) > 0);
    return commits.stream()
        .map(Commit::time)
        .reduce(Duration::plus)
        .map(sum -> Duration.ofNanos(sum.toNanos() / commits.size()));
  }
}
