package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.agent.SimulatedAgent;
import dev.primacy.simulation.invariant.InvariantViolation;
import dev.primacy.simulation.manager.SimulatedManager;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests safeguards that matter only after two others have failed. Their schedules are too long for
 * random scenarios, so each is scripted. It must pass with all safeguards and break an invariant
 * without the tested one.
 */
public final class ScriptedCanaryTest {

  public static final List<Safeguard> SAFEGUARDS =
      List.of(
          Safeguard.REBUILD_VOIDS_GRANTS,
          Safeguard.CHECK_HISTORY_BEFORE_ATTACH,
          Safeguard.HOST_OFF_IS_CONFIRMED,
          Safeguard.LEASE_COUNTS_FROM_DETACH, // these five are in LeaseWithoutManagersTest
          Safeguard.NEW_LEADER_ASSUMES_LEASE,
          Safeguard.LEASE_NEEDS_PROVEN_LEADER,
          Safeguard.COMMAND_BOUND_TO_TERM,
          Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY,
          Safeguard.REBUILD_NEEDS_GROUND, // in SecondSiteAheadTest
          Safeguard.REPLACED_SITE_STEPS_DOWN, // these two are in TwoSitesTest
          Safeguard.ASK_OTHER_SITE_FIRST,
          Safeguard.FIRST_LEASE_IS_FRESH, // these four are in LeaseOutageTest
          Safeguard.AGENT_CONFIRMS_PRIMARY,
          Safeguard.LEASE_OUTLASTS_ELECTION,
          Safeguard.FENCE_COMMAND_BEFORE_LEASE,
          Safeguard.RULE_NAMES_OTHER_ZONES,
          Safeguard.ADOPTION_BEGINS_IN_DOUBT,
          Safeguard.DISCARD_VOIDS_DATA);

  private static Stage three(Safeguards safeguards) {
    return new Stage(safeguards, 3, 2);
  }

  /** A copied node is evidence for no commit that it acknowledged with its former data. */
  @Test
  void copiedNodeIsNoProof() {
    Stage holds = three(Safeguards.ALL);
    copiedFromASourceThatWasSetBack(holds);
    assertThat(holds.state().epoch()).as("it waits for an operator").isEqualTo(new Epoch(2));
    Stage breaks = three(Safeguards.allBut(Safeguard.REBUILD_VOIDS_GRANTS));
    assertThatThrownBy(() -> copiedFromASourceThatWasSetBack(breaks))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("lacks the acknowledged commits");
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
    Stage breaks = new Stage(Safeguards.allBut(Safeguard.STANDBY_HOLDS_ACKNOWLEDGED), 3, 1);
    assertThatThrownBy(() -> acknowledgedByAStranger(breaks))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("lacks the acknowledged commits");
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
    stage.pass(stage.state().policy().times().rebootTimeout().toMillis());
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
  void aDivergedStandbyWithAGrantDoesNotAttach() {
    restoredToDivergedWal(Safeguards.ALL);
    assertThatThrownBy(
            () -> restoredToDivergedWal(Safeguards.allBut(Safeguard.CHECK_HISTORY_BEFORE_ATTACH)))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("that it has");
  }

  /**
   * An old primary is rewound, and gets a grant. Then its host is restored from an image with the
   * diverged WAL, and no manager remembers how far it had come.
   */
  private static void restoredToDivergedWal(Safeguards safeguards) {
    Stage stage = new Stage(safeguards, 3, 1);
    NodeId old = stage.primary();
    List<NodeId> others = stage.standbys();
    others.forEach(other -> stage.world().network().cut(old.name(), other.name()));
    // PostgreSQL itself refuses a standby whose surplus reaches into the next segment.
    long sent = stage.agent(old).host().wal().orElseThrow().end();
    stage.until(
        "it has a little more WAL", () -> stage.agent(old).host().wal().orElseThrow().end() > sent);
    stage.agent(old).host().killServer();
    stage.agent(old).crash();
    stage.backUp(old);
    stage.until("it is replaced", () -> !stage.primary().equals(old));
    others.forEach(other -> stage.world().network().heal(old.name(), other.name()));
    stage.agent(old).start();
    stage.until("it is rewound", () -> stage.logged(old).rebuild().isPresent());
    stage.until("it is a standby", stage::isWell);
    stage.crashManagers();
    stage.world().managers().forEach(SimulatedManager::forget);
    stage.agent(stage.primary()).crash(); // so the managers order no new rule and no rewind
    stage.restore(old);
    stage.agent(old).start();
    stage.restartManagers();
    stage.pass(1000);
  }

  @Test
  void theOwnZoneAcknowledgesNothing() {
    otherZonesFreeze(Safeguards.ALL);
    assertThatThrownBy(() -> otherZonesFreeze(Safeguards.allBut(Safeguard.RULE_NAMES_OTHER_ZONES)))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("which only z");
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
    Stage breaks = new Stage(Safeguards.allBut(Safeguard.ADOPTION_BEGINS_IN_DOUBT), 3, 1);
    assertThatThrownBy(() -> lostBeforeItsFirstRule(breaks))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("lacks the acknowledged commits");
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
    holds.until("they are cloned", holds::isWell);
    Stage breaks = new Stage(Safeguards.allBut(Safeguard.DISCARD_VOIDS_DATA), 3, 1);
    assertThatThrownBy(() -> discardedNodesReturnInAFailover(breaks))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("brings discarded commits back");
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

    assertThatThrownBy(() ->
            cutOffWithAFenceCommandThatFails(Safeguards.allBut(Safeguard.HOST_OFF_IS_CONFIRMED)))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("its host counts as off");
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
