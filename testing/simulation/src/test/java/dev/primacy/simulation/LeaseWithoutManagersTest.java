package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests I7 and I9 for a primary whose lease no manager renews, or whose agent restarts. */
@Tag("full")
final class LeaseWithoutManagersTest {
  private static final long LEASE = 1000;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 8);
  }

  private static Stage leased(long seed, int nodes, Safeguards safeguards) {
    Stage stage =
        new Stage(
            ScenarioDraft.tight(seed)
                .nodes(nodes)
                .required(0)
                .maxDataLoss(1 << 30)
                .leaseMillis(LEASE)
                .safeguards(safeguards)
                .build(),
            200);
    stage.pass(LEASE);
    return stage;
  }

  private static Stage leased(long seed) {
    return leased(seed, 1 + (int) (seed % 4), Safeguards.ALL);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void writesContinueWhileAllOtherNodesFollow(long seed) {
    Stage stage = leased(seed);
    Epoch epoch = stage.state().epoch();
    stage.crashManagers();
    stage.pass(5 * LEASE);
    stage.commits(5);

    restartAgentSlowly(stage);
    stage.commits(5);

    stage.restartManagers();
    stage.pass(2 * LEASE);
    assertThat(stage.state().epoch()).isEqualTo(epoch);
  }

  @Test
  void oneMissingNodeEndsTheLease() {
    Stage stage = leased(1, 3, Safeguards.ALL);
    stage.crashManagers();
    stage.pass(2 * LEASE);
    cut(stage, stage.standbys().getLast().name());
    stage.pass(LEASE * 11 / 10);
    assertThat(stage.agent(stage.primary()).host().takesWrites()).isFalse();
  }

  @Test
  void theManagersRenewTheLeaseOfAnAgentThatStartsLate() {
    Stage stage = leased(1, 3, Safeguards.ALL);
    Epoch epoch = stage.state().epoch();
    stage.agent(stage.standbys().getLast()).power(false);
    restartAgentSlowly(stage);
    stage.commits(5);
    assertThat(stage.state().epoch()).isEqualTo(epoch);
  }

  @Test
  void anAgentThatFailsAgainAndAgainGetsTimeToStartOnce() {
    Stage stage = leased(1, 3, Safeguards.ALL);
    SimulatedAgent agent = stage.agent(stage.primary());
    stage.crashManagers();
    cut(stage, stage.standbys().getLast().name());
    for (int i = 0; i < 3; i++) {
      agent.crash();
      agent.start();
      stage.pass(LEASE / 2);
    }
    assertThat(agent.host().takesWrites()).isFalse();
  }

  @Test
  void aFailoverWaitsForTheLastExtension() {
    Stage holds = leased(1, 3, Safeguards.ALL);
    NodeId old = holds.primary();
    loseManagersAndThenStandbys(holds);
    assertThat(holds.primary()).isNotEqualTo(old);

    Canary.of(Safeguard.LEASE_COUNTS_FROM_DETACH)
        .assertBreaks(without -> loseManagersAndThenStandbys(leased(1, 3, without)));
  }

  private static void loseManagersAndThenStandbys(Stage stage) {
    stage.world().managers().forEach(manager -> cut(stage, manager.name()));
    stage.pass(3 * LEASE);
    stage.commits(5);
    stage.standbys().forEach(standby -> cut(stage, standby.name()));
    stage.pass(3 * LEASE);
  }

  @Test
  void aNodeOfWhichThePrimaryHasNotHeardEndsNoLease() {
    Stage holds = leased(1, 2, Safeguards.ALL);
    NodeId old = holds.primary();
    addNodeUnheard(holds);
    assertThat(holds.state().primary()).contains(old);

    Canary.of(Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY)
        .assertBreaks(without -> addNodeUnheard(leased(1, 2, without)));
  }

  /** The only standby is removed. It joins again while the primary takes itself for alone. */
  private static void addNodeUnheard(Stage stage) {
    NodeId standby = stage.standbys().getFirst();
    stage.agent(standby).crash();
    stage.pass(LEASE);
    new SimulatedOperator(stage.world()).remove(standby);
    stage.pass(LEASE);
    stage.world().managers().forEach(manager -> cut(stage, manager.name()));
    cut(stage, standby.name());
    stage.pass(LEASE);
    stage.agent(standby).start();
    stage.pass(4 * LEASE);
  }

  static List<SafeguardSwitch> safeguardsOfALeaderChange() {
    return List.of(
        Safeguard.NEW_LEADER_ASSUMES_LEASE,
        Safeguard.LEASE_NEEDS_PROVEN_LEADER,
        SimulatedSafeguard.COMMAND_BOUND_TO_TERM);
  }

  /** The wait for an extension hides these safeguards, unless the lease is much longer. */
  @ParameterizedTest
  @MethodSource("safeguardsOfALeaderChange")
  void aChangeOfLeaderEndsNoLongLeaseEarly(SafeguardSwitch safeguard) {
    // Only with some seeds does the old leader not notice that it was replaced.
    for (long seed = 1; seed <= 50; seed++) {
      try {
        changeLeaderAndCutOff(safeguard, seed, Safeguards.allBut(safeguard));
      } catch (InvariantViolation e) {
        assertThat(e.invariant()).isEqualTo(Canary.of(safeguard).invariant());
        changeLeaderAndCutOff(safeguard, seed, Safeguards.ALL);
        return;
      }
    }
    throw new AssertionError("nothing broke without " + safeguard);
  }

  private static void changeLeaderAndCutOff(
      SafeguardSwitch tested, long seed, Safeguards safeguards) {
    long lease = 30_000;
    Stage stage =
        new Stage(
            ScenarioDraft.tight(seed)
                .nodes(2)
                .managers(3)
                .required(0)
                .maxDataLoss(1 << 30)
                .leaseMillis(lease)
                .commitsEveryMillis(300)
                .reportsEveryMillis(100)
                .lateProposals(1)
                .unawareForMillis(100 * lease)
                .safeguards(safeguards)
                .build(),
            200);
    stage.pass(lease * 6 / 10);
    World world = stage.world();
    SimulatedManager old = world.raft().leader().orElseThrow();
    List<SimulatedManager> others = world.managers().stream().filter(m -> m != old).toList();
    if (tested == Safeguard.LEASE_NEEDS_PROVEN_LEADER) {
      others.forEach(manager -> cut(stage, manager.name()));
    }
    if (tested != Safeguard.NEW_LEADER_ASSUMES_LEASE) {
      world.raft().elect(others.getFirst());
      stage.pass(lease / 2); // one leader grants leases of which the other knows nothing
    }
    world.managers().forEach(manager -> cut(stage, manager.name()));
    cut(stage, stage.standbys().getFirst().name());
    if (tested == Safeguard.NEW_LEADER_ASSUMES_LEASE) {
      stage.until("an epoch begins", () -> stage.state().primary().isEmpty());
      world.raft().elect(others.getFirst());
    }
    stage.pass(lease * 12 / 10);
  }

  private static void restartAgentSlowly(Stage stage) {
    SimulatedAgent agent = stage.agent(stage.primary());
    agent.crash();
    stage.pass(2 * LEASE);
    agent.start();
    stage.pass(2 * LEASE);
  }

  private static void cut(Stage stage, String fromPrimary) {
    stage.world().network().cut(stage.primary().name(), fromPrimary);
    stage.world().network().cut(fromPrimary, stage.primary().name());
  }
}
