package dev.primacy.benchmarks;

import static dev.primacy.benchmarks.FleetFigures.seconds;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.benchmarks.FleetFigures.Load;
import dev.primacy.benchmarks.FleetFigures.Stall;
import dev.primacy.benchmarks.fixtures.ManagerMetricPages;
import dev.primacy.benchmarks.fixtures.MemoryUsage;
import dev.primacy.benchmarks.fleet.Fleet;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.localcluster.ClusterReadinessCheck;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Lets a fleet grow beside one real cluster, and breaks both. Each step has a deadline. */
final class FleetTrials implements AutoCloseable {

  private static final Duration STEP = Duration.ofSeconds(40);
  private static final Duration GROWTH = Duration.ofMinutes(2);
  private static final Duration ANSWER = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(10);
  private static final Duration STATUS_POLL = Duration.ofMillis(500);
  private static final int ADDED_AT_ONCE = 50;
  private static final int ROWS_BEFORE = 20;
  private static final long MOST_MIB = 1024;
  private static final String ALL = "";
  private static final ClusterReadinessCheck READINESS = new ClusterReadinessCheck(3, false);

  private final ChaosCluster real;
  private final String realName;
  private final PrintStream out;
  private final ManagerClient managers;
  private final ChaosWriter writer;
  private final Fleet fleet;
  private MemoryUsage memory = MemoryUsage.NONE;
  private ClusterStatus realStatus = ClusterStatus.getDefaultInstance();
  private int realFaults;
  private Duration lost = Duration.ZERO;

  FleetTrials(ChaosCluster real, PrintStream out) throws SQLException {
    this.real = real;
    this.out = out;
    realName = real.plan().cluster().name();
    writer = ChaosWriter.start(real.connectionString(), POLL);
    managers =
        new ManagerClient(
            real.plan().managerAddresses(), ANSWER, real.plan().openOperatorCertificate());
    fleet = new Fleet(real.plan());
  }

  FleetFigures measure(int size, Duration warmUp, Duration rest, int crashes)
      throws IOException, SQLException {
    Optional<Load> load = Optional.empty();
    Optional<Duration> crashGap = Optional.empty();
    Optional<Stall> stall = Optional.empty();
    Optional<String> problem = Optional.empty();
    try {
      growTo(size);
      var _ = Deadline.after(warmUp).await(STATUS_POLL, () -> false);
      load = Optional.of(load(rest));
      readEverything();
      crashGap = Optional.of(crashes(crashes));
      stall = Optional.of(stallAThird());
      awaitHealthy(ALL);
      requireGoals();
    } catch (CommandFailure | IOException | SQLException e) {
      problem = Optional.of("with %d clusters, %s".formatted(size(), FailureText.describe(e)));
      say(problem.get());
    }
    Load measured = load.isPresent() ? load.get() : load(rest);
    List<ClusterStatus> _ = status(realName);
    return new FleetFigures(
        size, size(), measured, memory.managers(), crashGap, stall, needlessFailovers(), problem);
  }

  private int size() {
    return 1 + fleet.size();
  }

  private void growTo(int size) throws IOException, SQLException {
    Deadline deadline = Deadline.after(GROWTH);
    do {
      int next = Math.min(size, (size() / ADDED_AT_ONCE + 1) * ADDED_AT_ONCE);
      while (size() < next) {
        require(!deadline.hasPassed(), "adding more had taken %d s".formatted(GROWTH.toSeconds()));
        fleet.add(create("simulated-%04d".formatted(size())));
      }
      awaitHealthy(ALL);
      say("all are healthy");
    } while (size() < size);
  }

  private ClusterId create(String name) {
    CreateClusterRequest request =
        CreateClusterRequest.newBuilder()
            .setCluster(name)
            .addSettings(
                ConfigurationSetting.newBuilder()
                    .setKey(ConfigurationKeys.FAILOVER_MAX_IN_A_ROW.name())
                    .addValues(String.valueOf(real.plan().maxFailovers())))
            .addSettings(
                ConfigurationSetting.newBuilder()
                    .setKey(ConfigurationKeys.FAILOVER_DELAY.name())
                    .addValues(ChaosCluster.SHORT_DELAY))
            .build();
    var _ = managers.sendChange(operator -> operator.createCluster(request));
    return new ClusterId(name);
  }

  private Load load(Duration rest) throws IOException, SQLException {
    List<Long> pids =
        Stream.concat(Stream.of(ProcessHandle.current().pid()), real.managerPids().stream())
            .toList();
    List<Duration> before = pids.stream().map(FleetTrials::cpuTime).toList();
    Duration lostBefore = fleet.lostTime();
    long began = System.nanoTime();
    var _ = Deadline.after(rest).await(STATUS_POLL, () -> false);
    long nanos = System.nanoTime() - began;
    List<Long> percent =
        IntStream.range(0, pids.size())
            .mapToObj(i -> cpuTime(pids.get(i)).minus(before.get(i)))
            .map(used -> Math.max(0, Math.round(100.0 * used.toNanos() / nanos)))
            .toList();
    say("the load is measured");
    return new Load(
        percent.stream().skip(1).sorted(Comparator.reverseOrder()).toList(),
        percent.getFirst(),
        100 - Math.round(100.0 * fleet.lostTime().minus(lostBefore).toNanos() / nanos));
  }

  private static Duration cpuTime(long pid) {
    return ProcessHandle.of(pid).flatMap(p -> p.info().totalCpuDuration()).orElse(Duration.ZERO);
  }

  /** Asks what an operator and Prometheus ask. */
  private void readEverything() throws IOException {
    long began = System.nanoTime();
    require(status(ALL).size() == size(), "the managers did not answer a request for the status");
    Duration status = since(began);
    began = System.nanoTime();
    ManagerMetricPages pages = ManagerMetricPages.of(real);
    say(
        "the status took %s; the three metrics pages took %s, and have %d lines"
            .formatted(seconds(status), seconds(since(began)), pages.lines().size()));
    began = System.nanoTime();
    var _ =
        managers.queryLeader(o -> o.status(StatusRequest.newBuilder().setInspect(true).build()));
    say("an inspection of all clusters took " + seconds(since(began)));
  }

  private Duration crashes(int count) throws IOException, SQLException {
    List<Long> millis = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int gaps = beforeFault();
      var _ = real.server(new NodeId(realStatus.getPrimary())).kill();
      require(writer.awaitGap(gaps, STEP).isPresent(), "the real cluster got no new primary");
      awaitHealthy(realName);
      millis.add(gapSince(gaps).toMillis());
    }
    say("the real primary crashed; writes stopped for " + millis + " ms");
    return Duration.ofMillis(OneClusterBench.percentile(millis, 50));
  }

  private Stall stallAThird() throws IOException, SQLException {
    int primaries = Math.ceilDiv(size(), 3);
    int gaps = beforeFault();
    try (FrozenProcesses _ = real.freezeHost(new NodeId(realStatus.getPrimary()))) {
      long began = System.nanoTime();
      fleet.stallPrimaries(primaries - 1);
      boolean isInTime = Deadline.after(STEP).await(POLL, () -> withoutPrimary(gaps) == 0);
      require(
          isInTime,
          "%d of %d frozen primaries were not replaced".formatted(withoutPrimary(gaps), primaries));
      Stall stall = new Stall(primaries, gapSince(gaps), since(began));
      say(
          "%d frozen primaries were replaced in %s"
              .formatted(primaries, seconds(stall.untilAll())));
      return stall;
    } finally {
      fleet.endStalls();
    }
  }

  private long withoutPrimary(int gapsBefore) {
    return fleet.withoutPrimary() + (writer.gaps().size() > gapsBefore ? 0 : 1);
  }

  /** Makes sure that the real cluster works, and returns how many write gaps it has had. */
  private int beforeFault() throws IOException, SQLException {
    awaitHealthy(realName);
    require(writer.awaitMore(ROWS_BEFORE, STEP), "the real cluster took no writes");
    realFaults++;
    return writer.gaps().size();
  }

  private Duration gapSince(int gaps) {
    return writer.gaps().stream()
        .skip(gaps)
        .map(AcknowledgedWriter.Gap::length)
        .reduce(Duration.ZERO, Duration::plus);
  }

  private void requireGoals() throws SQLException {
    say("all are healthy again");
    require(writer.compare().lost().isEmpty(), "the real cluster has lost acknowledged rows");
    require(needlessFailovers() == 0, "there were needless failovers");
    require(memory.managers() <= MOST_MIB, "a manager needed more than 1 GiB");
  }

  private long needlessFailovers() {
    return fleet.needlessFailovers() + Math.max(0, realStatus.getBegunEpoch() - 1 - realFaults);
  }

  private void awaitHealthy(String cluster) throws IOException, SQLException {
    int wanted = cluster.equals(ALL) ? size() : 1;
    Deadline deadline = Deadline.after(STEP);
    List<Long> healthy = new ArrayList<>();
    boolean isInTime =
        deadline.await(
            STATUS_POLL,
            () -> {
              require(
                  real.managerPids().size() == real.plan().managers().size(),
                  "a manager has ended");
              healthy.add(status(cluster).stream().filter(FleetTrials::isHealthy).count());
              return healthy.getLast() == wanted;
            });
    require(
        isInTime,
        "the managers showed only %d of %d as healthy after %d s"
            .formatted(healthy.getLast(), wanted, STEP.toSeconds()));
  }

  private static boolean isHealthy(ClusterStatus cluster) {
    return READINESS.listUnmetConditions(List.of(cluster)).isEmpty();
  }

  /** Returns nothing if the managers do not answer in time. */
  private List<ClusterStatus> status(String cluster) {
    StatusRequest request = StatusRequest.newBuilder().setCluster(cluster).build();
    try {
      List<ClusterStatus> all = managers.queryLeader(o -> o.status(request)).getClustersList();
      all.stream().filter(each -> each.getName().equals(realName)).forEach(s -> realStatus = s);
      return all;
    } catch (CommandFailure e) {
      return List.of();
    }
  }

  /** Reports the end of a step. If the simulation loses time, the managers see slow hosts. */
  private void say(String what) {
    memory = memory.orMore(MemoryUsage.peakOf(real));
    Duration before = lost;
    lost = fleet.lostTime();
    out.printf(
        "%4d clusters: %s (the simulation lost %s)%n", size(), what, seconds(lost.minus(before)));
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new CommandFailure(Exit.FAILED, otherwise);
    }
  }

  @Override
  public void close() {
    writer.close();
    fleet.close();
    managers.close();
  }
}
