package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.availability.Availability;
import dev.primacy.core.availability.AvailabilityMeter;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the sum of the managers' counters with what the simulated clients see. */
@Tag("full")
final class AvailabilityTest {

  private static final long STEP_MILLIS = 100;
  // Each end of an outage is known to within one report.
  private static final Offset<Long> TWO_REPORTS = Offset.offset(500L);

  private final Stage stage =
      new Stage(
          ScenarioDraft.tight(1)
              .managers(3)
              .withoutLease()
              .actsInMillis(25)
              .reportsEveryMillis(250)
              .commitsEveryMillis(80)
              .build(),
          200);
  private final World world = stage.world();
  private final Map<SimulatedManager, AvailabilityMeter> meters = new HashMap<>();
  private final SimulatedAgent primary = stage.agent(stage.primary());
  private final SimulatedManager leader = world.raft().leader().orElseThrow();
  private Duration available = Duration.ZERO;
  private Duration unavailable = Duration.ZERO;
  private long millis;
  private long lastCommitAt;
  private long longestGap;

  @BeforeEach
  void beginCounting() {
    stage.pass(1000);
    world.managers().forEach(this::startMeter);
    pass(6);
  }

  @ParameterizedTest
  @EnumSource(names = {"KILL_SERVER", "POWER_OFF", "FREEZE_SERVER"})
  void aFailoverCountsFromTheFault(SimulatedFault fault) {
    stage.inject(fault, stage.primary());
    assertAgreesWithClients();
  }

  @Test
  void aHungVolumeCountsFromItsBeginning() {
    long progressTimeout = stage.state().policy().times().progressTimeout().toMillis();
    primary.hangVolume(true); // the simulated clients do not notice it
    pass(20);
    assertThat(unavailable.toMillis()).isCloseTo(progressTimeout + longestGap, TWO_REPORTS);
  }

  @Test
  void aSwitchoverCounts() {
    stage.orderSwitchover();
    assertAgreesWithClients();
  }

  @Test
  void theElectionIsUnobservedIfTheLeaderDiesWithThePrimary() {
    primary.power(false);
    leader.crash();
    pass(12);
    restart(leader);
    assertOutageIsPartlyUnobserved();
  }

  @Test
  void aManagerThatIsCutOffWithTheOldPrimaryAddsNothing() {
    SimulatedManager beside = listFollowers().getFirst();
    List<String> others =
        Stream.concat(
                stage.standbys().stream().map(NodeId::name),
                world.managers().stream()
                    .filter(m -> !m.equals(beside))
                    .map(SimulatedManager::name))
            .toList();
    for (String other : others) {
      for (String inside : List.of(beside.name(), primary.node().name())) {
        world.network().cut(inside, other);
        world.network().cut(other, inside);
      }
    }
    pass(8);
    assertAgreesWithClients();
  }

  @Test
  void commitsThatWaitForStandbysCountOnceWhileEachManagerRestarts() {
    stage.standbys().forEach(node -> stage.agent(node).freezeHost(true));
    for (SimulatedManager manager : world.managers()) {
      manager.crash();
      pass(3);
      restart(manager);
      pass(7);
    }
    stage.standbys().forEach(node -> stage.agent(node).freezeHost(false));
    assertOutageIsPartlyUnobserved();
  }

  @Test
  void anOutageWithoutALeaderIsUnobserved() {
    List<SimulatedManager> lost = List.of(leader, listFollowers().getFirst());
    lost.forEach(SimulatedManager::crash);
    primary.power(false);
    pass(40);
    lost.forEach(this::restart);
    world.raft().elect(leader);
    assertOutageIsPartlyUnobserved();
  }

  @Test
  void aPrimaryThatStallsInAPauseCounts() {
    new SimulatedOperator(world)
        .inject(
            new ReplicatedCommand.BeginPause(
                Optional.empty(), new Pauses.Pause("an operator", "", 0, OptionalLong.empty())));
    pass(5);
    primary.freezeHost(true);
    pass(8);
    primary.freezeHost(false);
    assertAgreesWithClients();
  }

  @Test
  void theTimeWithoutAnyManagerIsUnobserved() {
    stage.crashManagers();
    pass(20);
    world.managers().forEach(this::restart);
    assertUnobserved(20, 25); // with the election
  }

  @Test
  void soIsTheTimeWithoutThePrimarysAgent() {
    primary.freeze();
    pass(20);
    primary.thaw();
    assertUnobserved(20, 20);
  }

  @Test
  void aStalledLeaderDoesNotCountTheTimeOfItsSuccessor() {
    leader.freeze();
    pass(12);
    leader.thaw();
    assertUnobserved(0, 3);
  }

  private void assertAgreesWithClients() {
    pass(12);
    assertThat(unavailable.toMillis()).isPositive().isCloseTo(longestGap, TWO_REPORTS);
    assertThat(computeUnobservedMillis()).isBetween(0L, TWO_REPORTS.value);
  }

  private void assertOutageIsPartlyUnobserved() {
    pass(12);
    assertThat(unavailable.toMillis()).isPositive().isLessThan(longestGap + TWO_REPORTS.value);
    assertThat(unavailable.toMillis() + computeUnobservedMillis())
        .isCloseTo(longestGap, Offset.offset(3 * TWO_REPORTS.value / 2));
  }

  private void assertUnobserved(long leastSeconds, long mostSeconds) {
    pass(12);
    assertThat(unavailable).isZero();
    assertThat(Math.floorDiv(computeUnobservedMillis() + STEP_MILLIS, 1000))
        .isBetween(leastSeconds, mostSeconds);
  }

  /** Does what the rule for Prometheus does. A second that is counted twice makes it negative. */
  private long computeUnobservedMillis() {
    return millis - available.plus(unavailable).toMillis();
  }

  private void pass(int seconds) {
    for (long end = millis + seconds * 1000L; millis < end; ) {
      long before = world.clients().acknowledged();
      stage.pass(STEP_MILLIS);
      millis += STEP_MILLIS;
      if (world.clients().acknowledged() > before) {
        longestGap = Math.max(longestGap, millis - lastCommitAt);
        lastCommitAt = millis;
      }
      world.managers().stream().filter(SimulatedManager::runs).forEach(this::observe);
    }
  }

  private void observe(SimulatedManager manager) {
    Objects.requireNonNull(meters.get(manager))
        .observe(
            manager.controller().buildView(manager.now()),
            world.raft().leader().equals(Optional.of(manager)));
  }

  private void restart(SimulatedManager manager) {
    manager.restart();
    startMeter(manager);
  }

  private void startMeter(SimulatedManager manager) {
    meters.put(manager, new AvailabilityMeter(this::count, manager.now()));
    observe(manager);
  }

  private void count(Availability kind, Duration time) {
    if (kind == Availability.AVAILABLE) {
      available = available.plus(time);
    } else {
      unavailable = unavailable.plus(time);
    }
  }

  private List<SimulatedManager> listFollowers() {
    return world.managers().stream().filter(m -> !m.equals(leader)).toList();
  }
}
