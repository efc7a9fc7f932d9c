package dev.primacy.monitor.speed;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.SpeedMeter;
import dev.primacy.core.speed.Throughput;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.NetworkCounters;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Feeds a {@link SpeedMeter} with the tests of this host's volumes, links and commits. Any thread
 * may call it, and no call waits.
 */
public final class SpeedWatch implements AutoCloseable {
  private static final Duration WINDOW = Duration.ofSeconds(10);
  private static final Duration ROUND_INTERVAL = Duration.ofSeconds(1);
  private static final int HANDSHAKES_PER_ROUND = 5;
  private static final Duration SLOW_COMMIT_THRESHOLD = Duration.ofMillis(100);
  // Distant clients or a busy disk may arouse suspicion all day, so the tests that follow are
  // limited.
  private static final Duration SEARCH_WINDOW = Duration.ofSeconds(3);
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(12);

  private record Reported(AgentReport report, ServerDetails details) {}

  private final BackgroundTask task = BackgroundTask.create("speed-watch");
  private final AtomicReference<Optional<Duration>> newCommit =
      new AtomicReference<>(Optional.empty());
  private volatile Optional<Reported> reported = Optional.empty();
  private volatile Map<String, String> addresses = Map.of();
  private volatile NodeSpeed speed = NodeSpeed.UNKNOWN;

  // Only the task uses these.
  private final SpeedMeter meter = new SpeedMeter(WINDOW);
  private final HostNames names = new HostNames();
  private final Map<String, LinkProbe> links = new HashMap<>();
  private final Map<String, VolumeSample.Counters> diskCounters = new HashMap<>();
  private Optional<NetworkCounters> network = Optional.empty();
  private Deadline searchEnd = Deadline.after(Duration.ZERO);
  private Deadline nextSearch = Deadline.after(Duration.ZERO);

  /** Begins to measure. It rests while the node is only observed. */
  public void start(Supplier<List<VolumeSample>> volumes) {
    task.repeat(ROUND_INTERVAL, ROUND_INTERVAL, () -> runRound(volumes.get()));
  }

  /** Returns the newest result, which is about a second old. */
  public NodeSpeed speed() {
    return speed;
  }

  /** Takes the replication addresses of all nodes, by name. */
  public void setNodes(Map<String, String> all) {
    addresses = all;
  }

  /** Takes the time of a test commit that waited only for the local disk. */
  public void onLocalCommit(Duration time) {
    newCommit.set(Optional.of(time));
  }

  /** Takes the node's role, and the lag of its standbys. */
  public void onReport(AgentReport report, ServerDetails details) {
    reported =
        report.memory().goal().managesServer()
            ? Optional.of(new Reported(report, details))
            : Optional.empty();
  }

  private void runRound(List<VolumeSample> volumes) {
    MonoTime now = new MonoTime(System.nanoTime());
    volumes.forEach(volume -> addWrite(volume, now));
    reported.ifPresent(last -> {
      Optional<Duration> commit = takeCommitTime(last);
      commit.ifPresent(time -> meter.addCommit(time, now));
      testLinks(
          last.report().node(),
          commit.filter(time -> time.compareTo(SLOW_COMMIT_THRESHOLD) >= 0).isPresent(),
          now);
    });
    speed = meter.measure(now);
  }

  private void addWrite(VolumeSample volume, MonoTime now) {
    Optional<Throughput> work =
        volume
            .counters()
            .flatMap(next ->
                Optional.ofNullable(diskCounters.put(volume.path(), next))
                    .flatMap(last ->
                        Throughput.of(
                            next.operations() - last.operations(),
                            next.bytes() - last.bytes(),
                            next.at().millisSince(last.at()))));
    if (volume.error().isEmpty()) {
      meter.addWrite(
          "%s (%s)".formatted(volume.content(), volume.path()), volume.writeTime(), work, now);
    }
  }

  private Optional<Duration> takeCommitTime(Reported last) {
    Optional<Duration> finished = newCommit.getAndSet(Optional.empty());
    if (!(last.report().server() instanceof ObservedServer.Primary primary)) {
      return Optional.empty();
    }
    Duration forStandbys =
        last.report()
            .memory()
            .goal()
            .asPrimary()
            .map(goal -> computeWaitForStandbys(goal.rule(), goal.remoteApply(), last.details()))
            .orElse(Duration.ZERO);
    return finished
        .or(() ->
            Optional.of(Duration.ofMillis(primary.commitWaitMillis()))
                .filter(wait -> wait.compareTo(SLOW_COMMIT_THRESHOLD) >= 0))
        .map(forStandbys::plus);
  }

  /** A commit waits for the W quickest standbys. PostgreSQL measures that time as their lag. */
  static Duration computeWaitForStandbys(
      DurabilityRule rule, boolean remoteApply, ServerDetails details) {
    return Duration.ofMillis(
        rule.syncStandbys().stream()
            .flatMap(grant ->
                Stream.ofNullable(details.getStandbyLagsMap().get(grant.applicationName())))
            .mapToLong(lag -> remoteApply ? lag.getReplayMillis() : lag.getFlushMillis())
            .sorted()
            .limit(rule.required())
            .max()
            .orElse(0));
  }

  /** Whether several segments, and more than one in 200, were sent again. */
  private static boolean showsLoss(NetworkCounters last, NetworkCounters next) {
    long again = next.retransmitted() - last.retransmitted();
    return again > 1 && again * 200 > next.segments() - last.segments();
  }

  private void testLinks(NodeId own, boolean isCommitSlow, MonoTime now) {
    Optional<NetworkCounters> earlier = network;
    network = NetworkCounters.read(now.nanos());
    boolean showsLoss =
        earlier.flatMap(last -> network.filter(next -> showsLoss(last, next))).isPresent();
    if (showsLoss) {
      meter.addRetransmissions(now);
    }
    if ((showsLoss || isCommitSlow) && nextSearch.hasPassed()) {
      searchEnd = Deadline.after(SEARCH_WINDOW);
      nextSearch = Deadline.after(SEARCH_INTERVAL);
    }
    Optional<Throughput> work =
        earlier.flatMap(last ->
            network.flatMap(next ->
                Throughput.of(
                    0,
                    next.bytes() - last.bytes(),
                    now.millisSince(new MonoTime(last.atNanos())))));
    addresses.forEach((node, address) -> {
      if (!node.equals(own.name())) {
        LinkProbe link = links.computeIfAbsent(node, _ -> new LinkProbe());
        link.takeResults(time -> meter.addHandshake(node, time, work, now));
        boolean often = !searchEnd.hasPassed() || meter.needsCloserLook(node);
        if (often || link.isDue()) {
          startHandshakes(link, address, often ? HANDSHAKES_PER_ROUND : 1);
        }
      }
    });
  }

  private void startHandshakes(LinkProbe link, String address, int count) {
    Address.parse(address)
        .flatMap(names::getCachedAndRefresh)
        .map(ip -> new InetSocketAddress(ip.host(), ip.port()))
        .filter(peer ->
            !peer.isUnresolved() && !peer.getAddress().isLoopbackAddress()) // that uses no network
        .ifPresent(peer ->
            IntStream.range(0, count)
                .forEach(i ->
                    task.schedule(
                        Duration.ofMillis(i * ROUND_INTERVAL.toMillis() / count),
                        () -> link.start(peer))));
  }

  @Override
  public void close() {
    task.cancel();
  }
}
