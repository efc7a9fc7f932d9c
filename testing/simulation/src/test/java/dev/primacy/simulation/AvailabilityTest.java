package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.availability.AvailabilityMeter;
import dev.primacy.core.availability.AvailabilityTotals;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the managers' totals with what the simulated clients see. */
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
  private final Set<SimulatedManager> cutOff = new HashSet<>();
  private final SimulatedAgent primary = stage.agent(stage.primary());
  private final SimulatedManager leader = world.raft().leader().orElseThrow();
  private long millis;
  private long lastCommitAt;
  private long longestGap;

  @BeforeEach
  void beginCounting() {
    stage.pass(1000);
    world.managers().forEach(m -> meters.put(m, new AvailabilityMeter(Optional.empty(), m.now())));
    world.managers().forEach(m -> meter(m).observe(m.controller().buildView(m.now())));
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
    long stuck = stage.state().policy().times().stuck().toMillis();
    primary.hangVolume(true); // the simulated clients do not notice it
    assertThat(awaitTotals())
        .allSatisfy(totals ->
            assertThat(totals.unavailable().toMillis()).isCloseTo(stuck + longestGap, TWO_REPORTS));
  }

  @Test
  void aSwitchoverCounts() {
    stage.orderSwitchover();
    assertAgreesWithClients();
  }

  @Test
  void theLeaderMayDieWithThePrimary() {
    primary.power(false);
    leader.crash();
    pass(12);
    restart(leader);
    assertAgreesWithClients();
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
    cutOff.add(beside);
    pass(20);
    cutOff.clear();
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
    assertAgreesWithClients();
  }

  @Test
  void whatALoneManagerHasSeenCountsWhenTheOthersReturn() {
    List<SimulatedManager> lost = List.of(leader, listFollowers().getFirst());
    lost.forEach(SimulatedManager::crash);
    primary.power(false);
    pass(40);
    lost.forEach(this::restart);
    world.raft().elect(leader);
    assertAgreesWithClients();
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
    assertUnobserved(20, 25); // with what they had seen since their last round
  }

  @Test
  void soIsTheTimeWithoutThePrimarysAgent() {
    primary.freeze();
    pass(20);
    primary.thaw();
    assertUnobserved(20, 20);
  }

  @Test
  void aStalledLeaderCostsNothing() {
    leader.freeze();
    pass(12);
    leader.thaw();
    assertUnobserved(0, 0);
  }

  private void assertAgreesWithClients() {
    assertThat(awaitTotals())
        .allSatisfy(totals -> {
          assertThat(totals.unavailable().toMillis())
              .isPositive()
              .isCloseTo(longestGap, TWO_REPORTS);
          assertThat(totals.unobserved()).isZero();
        });
  }

  private void assertUnobserved(long leastSeconds, long mostSeconds) {
    assertThat(awaitTotals())
        .allSatisfy(totals -> {
          assertThat(totals.unavailable()).isZero();
          assertThat(totals.unobserved().plusMillis(STEP_MILLIS).toSeconds())
              .isBetween(leastSeconds, mostSeconds);
        });
  }

  private List<AvailabilityTotals> awaitTotals() {
    pass(12);
    for (int i = 0; i < 40 && !world.managers().stream().allMatch(this::hasCaughtUp); i++) {
      pass(1);
    }
    List<AvailabilityTotals> all =
        world.managers().stream().map(m -> meter(m).totals().orElseThrow()).toList();
    assertThat(all)
        .as("every second is counted once, but for the last rounds")
        .allSatisfy(totals ->
            assertThat(
                    totals
                        .available()
                        .plus(totals.unavailable())
                        .plus(totals.unobserved())
                        .toMillis())
                .isBetween(millis - 7000, millis));
    return all;
  }

  private boolean hasCaughtUp(SimulatedManager manager) {
    return manager.now().millisSince(meter(manager).totals().orElseThrow().countedUntil()) < 6500;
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
      List<SimulatedManager> running =
          world.managers().stream().filter(SimulatedManager::runs).toList();
      running.forEach(m -> meter(m).observe(m.controller().buildView(m.now())));
      List<SimulatedManager> connected = running.stream().filter(m -> !cutOff.contains(m)).toList();
      if (millis % AvailabilityMeter.ROUND.toMillis() == 0 && connected.size() > 1) {
        connected.forEach(m -> runRound(m, connected));
      }
    }
  }

  private void runRound(SimulatedManager own, List<SimulatedManager> connected) {
    List<AvailabilityTotals> answers =
        connected.stream()
            .flatMap(other ->
                meter(other).totals().stream()
                    .map(t ->
                        new AvailabilityTotals(
                            t.available(),
                            t.unavailable(),
                            t.unobserved(),
                            t.countedUntil().plus(own.now().since(other.now())))))
            .toList();
    var _ =
        meter(own).finishRound(answers, world.raft().leader().equals(Optional.of(own)), own.now());
  }

  private void restart(SimulatedManager manager) {
    manager.restart();
    meters.put(manager, new AvailabilityMeter(meter(manager).totals(), manager.now()));
  }

  private List<SimulatedManager> listFollowers() {
    return world.managers().stream().filter(m -> !m.equals(leader)).toList();
  }

  private AvailabilityMeter meter(SimulatedManager manager) {
    return Objects.requireNonNull(meters.get(manager));
  }
}
