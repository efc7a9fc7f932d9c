package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests safeguards that matter only after two others have failed. Their schedules are too long for
 * random scenarios, so each is scripted. It must pass with all safeguards and break the invariant
 * of its {@link Canary} without the tested one.
 */
public final class ScriptedCanaryTest {

  private static final List<SafeguardSwitch> SAFEGUARDS =
      List.of(
          Safeguard.REBUILD_VOIDS_GRANTS,
          Safeguard.STANDBY_HOLDS_ACKNOWLEDGED,
          Safeguard.HOST_OFF_IS_CONFIRMED,
          Safeguard.LEASE_COUNTS_FROM_DETACH, // these five are in LeaseWithoutManagersTest
          Safeguard.NEW_LEADER_ASSUMES_LEASE,
          Safeguard.LEASE_NEEDS_PROVEN_LEADER,
          SimulatedSafeguard.COMMAND_BOUND_TO_TERM,
          Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY,
          Safeguard.REBUILD_NEEDS_JUSTIFICATION, // in SecondSiteAheadTest
          Safeguard.REPLACED_SITE_STEPS_DOWN, // these two are in TwoSitesTest
          Safeguard.ASK_OTHER_SITE_FIRST,
          Safeguard.FIRST_LEASE_IS_FRESH, // these four are in LeaseOutageTest
          SimulatedSafeguard.AGENT_CONFIRMS_PRIMARY,
          Safeguard.LEASE_OUTLASTS_ELECTION,
          Safeguard.FENCE_COMMAND_BEFORE_LEASE,
          Safeguard.OWNED_SETTINGS_ARE_REVERTED, // these two are in ReconciliationCanaryTest
          Safeguard.PAUSED_REPLAY_IS_RESUMED,
          Safeguard.NEEDED_PRIMARY_IS_NOT_DRAINED, // in SwitchoverGapTest
          SimulatedSafeguard.CONSUMERS_WAIT_FOR_STANDBYS, // these three are in ConsumerTest
          SimulatedSafeguard.LOSSY_PROMOTION_DROPS_SLOTS,
          Safeguard.PROVEN_PROMOTION_LOSES_NOTHING,
          Safeguard.RULE_NAMES_OTHER_ZONES,
          Safeguard.ADOPTION_BEGINS_IN_DOUBT,
          Safeguard.DISCARD_VOIDS_DATA);

  /** Returns the safeguards that have a test of their own, and those of {@link CanaryScripts}. */
  public static List<SafeguardSwitch> listSafeguards() {
    return Stream.concat(SAFEGUARDS.stream(), scripts()).toList();
  }

  static Stream<SafeguardSwitch> scripts() {
    return CanaryScripts.ALL.keySet().stream();
  }

  /** Some scripts leave a race to the seed. With all safeguards, no seed may do damage. */
  @ParameterizedTest
  @MethodSource("scripts")
  void isMissedWhenItIsTakenOut(SafeguardSwitch safeguard) {
    CanaryScripts.Script script = Objects.requireNonNull(CanaryScripts.ALL.get(safeguard));
    Canary.of(safeguard)
        .assertBreaks(without -> {
          for (long seed = 1; seed <= 50; seed++) {
            long played = seed;
            assertThatCode(() -> script.play(played, Safeguards.ALL))
                .as("with all safeguards, seed %d", seed)
                .doesNotThrowAnyException();
            script.play(seed, without);
          }
        });
  }

  private static Stage three(Safeguards safeguards) {
    return new Stage(safeguards, 3, 2);
  }

  /** A copied node is evidence for no commit that it acknowledged with its former data. */
  @Test
  void copiedNodeIsNoProof() {
    Stage holds = three(Safeguards.ALL);
    copiedFromASourceThatWasSetBack(holds);
    assertThat(holds.state().epoch()).as("it waits for an operator").isEqualTo(new Epoch(2));
    Canary.of(Safeguard.REBUILD_VOIDS_GRANTS)
        .assertBreaks(without -> copiedFromASourceThatWasSetBack(three(without)));
  }

  /**
   * A node is evidence for a grant only if it holds all that was acknowledged under the grant's
   * name.
   */
  @Test
  void strangerIsNoProof() {
    Stage holds = new Stage(Safeguards.ALL, 3, 1);
    acknowledgedByAStranger(holds);
    assertThat(holds.state().operation())
        .as("it waits for an operator")
        .isInstanceOf(Operation.ChoosingPrimary.class);
    Canary.of(Safeguard.STANDBY_HOLDS_ACKNOWLEDGED)
        .assertBreaks(without -> acknowledgedByAStranger(new Stage(without, 3, 1)));
  }

  /**
   * Both standbys are frozen, while another program acknowledges commits under the name of one of
   * them.
   */
  private static void acknowledgedByAStranger(Stage stage) {
    NodeId old = stage.primary();
    String name =
        stage.primaryEpoch().newestRule().rule().syncStandbys().getFirst().applicationName();
    stage.standbys().forEach(standby -> stage.agent(standby).freezeHost(true));
    stage.agent(old).host().byHand().streamAs(name);
    stage.commits(5);
    stage.pass(50); // longer than a heartbeat, so that the manager sees these commits
    stage.agent(old).power(false);
    stage.standbys().forEach(standby -> stage.agent(standby).freezeHost(false));
    stage.pass(3000);
  }

  /**
   * The standby with less WAL is the only candidate and becomes primary. The other one has to be
   * copied from it before commits can be acknowledged. The source is restored from a backup during
   * the copy, and lost after it. No manager remembers how far the copied node once was.
   */
  private static void copiedFromASourceThatWasSetBack(Stage stage) {
    NodeId old = stage.primary();
    NodeId less = stage.standbys().getFirst();
    NodeId more = stage.standbys().getLast();
    stage.backUp(less);
    stage.commits(5);
    stage.agent(less).host().freeze();
    stage.pass(40);
    stage.agent(more).crash();
    stage.agent(old).host().killServer();
    stage.until(
        "an epoch begins", () -> stage.state().operation() instanceof Operation.ChoosingPrimary);
    stage.agent(old).crash();
    stage.agent(less).host().thaw();
    stage.pass(500);
    // Frozen processes make this long wait cheap.
    stage.agent(less).freeze();
    stage.world().managers().forEach(SimulatedManager::freeze);
    stage.pass(stage.state().policy().times().rebootTimeout().toMillis());
    stage.world().managers().forEach(SimulatedManager::thaw);
    stage.agent(less).thaw();
    stage.until("the one with less is promoted", () -> stage.agent(less).host().isPrimary());
    stage.agent(more).start();
    stage.until("the other is to be copied", () -> stage.logged(more).rebuild().isPresent());
    long order = stage.logged(more).rebuild().orElseThrow().order();
    stage.until("it copies", () -> stage.isDownAndAtWork(more));
    stage.agent(more).freeze();
    stage.crashManagers();
    stage.restore(less);
    stage.agent(less).host().byHand().start();
    stage.until("the source is back", () -> stage.agent(less).host().answers());
    stage.agent(more).thaw();
    stage.until("it is copied", () -> stage.agent(more).stateFile().rebuilt() == order);
    stage.agent(less).host().wipe();
    stage.restartManagers();
    stage.pass(3000);
  }

  @Test
  void theOwnZoneAcknowledgesNothing() {
    otherZonesFreeze(Safeguards.ALL);
    Canary.of(Safeguard.RULE_NAMES_OTHER_ZONES).assertBreaks(ScriptedCanaryTest::otherZonesFreeze);
  }

  private static void otherZonesFreeze(Safeguards safeguards) {
    Scenario scenario =
        ScenarioDraft.tight(1).nodes(6).promisesZones(3).safeguards(safeguards).build();
    Stage stage = new Stage(scenario, 200);
    String own = scenario.zoneOf(stage.primary().name());
    stage.standbys().stream()
        .filter(standby -> !scenario.zoneOf(standby.name()).equals(own))
        .forEach(standby -> stage.agent(standby).freezeHost(true));
    stage.pass(1000);
  }

  @Test
  void anAdoptedPrimaryMayHaveCommittedAlone() {
    Stage holds = new Stage(Safeguards.ALL, 3, 1);
    lostBeforeItsFirstRule(holds);
    assertThat(holds.state().epoch()).as("it waits for an operator").isEqualTo(new Epoch(2));
    Canary.of(Safeguard.ADOPTION_BEGINS_IN_DOUBT)
        .assertBreaks(without -> lostBeforeItsFirstRule(new Stage(without, 3, 1)));
  }

  /** The primary's agent never hears of the adoption, and another tool lets it commit alone. */
  private static void lostBeforeItsFirstRule(Stage stage) {
    SimulatedAgent primary = stage.agent(stage.primary());
    stage.release(false);
    stage.adopt(List.of());
    primary.crash();
    stage.standbys().forEach(standby -> stage.agent(standby).power(false));
    primary.host().byHand().clearStandbyNames();
    stage.commits(20);
    primary.power(false);
    stage.standbys().forEach(standby -> stage.agent(standby).power(true));
    stage.pass(3000);
  }

  @Test
  void discardedDataWinNoFailover() {
    Stage holds = new Stage(Safeguards.ALL, 3, 1);
    discardedNodesReturnInAFailover(holds);
    holds.until("they are cloned", holds::isHealthy);
    Canary.of(Safeguard.DISCARD_VOIDS_DATA)
        .assertBreaks(without -> discardedNodesReturnInAFailover(new Stage(without, 3, 1)));
  }

  /** The standbys miss a restore that keeps the timeline, so they seem to hold more of it. */
  private static void discardedNodesReturnInAFailover(Stage stage) {
    NodeId primary = stage.primary();
    stage.backUp(primary);
    stage.commits(300);
    stage.standbys().forEach(standby -> stage.agent(standby).power(false));
    stage.release(true);
    stage.until("it has let go", () -> stage.hasLetGo(primary));
    stage.agent(primary).host().byHand().restoreAsPrimary(false);
    stage.goOnFrom(primary);
    stage.adopt(stage.standbys());
    stage.until("its rule is proven", () -> stage.state().provenRule().isPresent());
    stage.commits(3);
    stage.agent(primary).host().killServer();
    stage.until(
        "an epoch begins", () -> stage.state().operation() instanceof Operation.ChoosingPrimary);
    stage.agent(primary).crash();
    stage.standbys().forEach(standby -> stage.agent(standby).power(true));
    stage.pass(1000);
    stage.agent(primary).start();
    stage.pass(1000);
  }

  @Test
  void aFenceCommandThatFailsIsNoFence() {
    Stage holds = cutOffWithAFenceCommandThatFails(Safeguards.ALL);
    assertThat(holds.state().operation()).isInstanceOf(Operation.ChoosingPrimary.class);
    holds.world().fenceCommands().alwaysFail(false);
    holds.until("a standby is chosen", () -> holds.state().primary().isPresent());

    Canary.of(Safeguard.HOST_OFF_IS_CONFIRMED)
        .assertBreaks(ScriptedCanaryTest::cutOffWithAFenceCommandThatFails);
  }

  private static Stage cutOffWithAFenceCommandThatFails(Safeguards safeguards) {
    Stage stage =
        new Stage(
            ScenarioDraft.tight(1)
                .nodes(2)
                .required(0)
                .withoutLease()
                .withFenceCommands()
                .safeguards(safeguards)
                .build(),
            200);
    stage.world().fenceCommands().alwaysFail(true);
    stage.pass(1000); // the managers learn how fast it writes
    String primary = stage.primary().name();
    Stream.concat(
            stage.world().managers().stream().map(SimulatedManager::name),
            stage.standbys().stream().map(NodeId::name))
        .forEach(other -> {
          stage.world().network().cut(primary, other);
          stage.world().network().cut(other, primary);
        });
    stage.pass(3000);
    return stage;
  }
}
