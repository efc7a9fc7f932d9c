package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.Policy;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.simulation.cluster.SimulatedSpeed.Condition;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which slow hosts lose the primary role. All invariants are checked meanwhile. */
@Tag("full")
final class DegradedHostTest {
  // Twice the time in which a degraded primary is replaced.
  private static final long LONG_MILLIS = 10_000;

  private static Stage start(ScenarioDraft draft) {
    Stage stage =
        new Stage(
            draft
                .budget(Policy.Budget.DEFAULT)
                .reportsEveryMillis(50)
                .commitsEveryMillis(40)
                .build(),
            Integer.getInteger("trace", 0));
    stage.nodes().forEach(node -> set(stage, node, Condition.HEALTHY));
    stage.pass(2_000);
    return stage;
  }

  private static Stage start(int nodes, int required) {
    return start(ScenarioDraft.tight(1).nodes(nodes).required(required).maxLagLastSeen(1 << 20));
  }

  private static void set(Stage stage, NodeId node, Condition condition) {
    stage.agent(node).speed().set(condition);
  }

  private static void awaitMove(Stage stage) {
    stage.until("a move begins", () -> !(stage.state().operation() instanceof Operation.Steady));
  }

  private static void awaitCommits(Stage stage) {
    stage.until(
        "a primary is confirmed", () -> stage.state().operation() instanceof Operation.Steady);
    stage.commits(5);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # W, primary,  standbys,                moves
          1, DEGRADED_DISK,        HEALTHY HEALTHY,               true
          1, PACKET_LOSS,          HEALTHY HEALTHY,               true
          1, DEGRADED_DISK,        DEGRADED_DISK HEALTHY HEALTHY, true
          1, BUSY_DISK,            HEALTHY HEALTHY,               false
          1, HEALTHY,              DEGRADED_DISK PACKET_LOSS,     false
          1, HEALTHY,              PACKET_LOSS PACKET_LOSS,       false
          1, DEGRADED_DISK,        DEGRADED_DISK DEGRADED_DISK,   false
          1, DEGRADED_DISK,        HEALTHY BUSY_DISK,             false
          1, DEGRADED_DISK,        HEALTHY PACKET_LOSS,           false
          1, DEGRADED_DISK,        HEALTHY,                       false
          2, DEGRADED_DISK,        HEALTHY HEALTHY,               false
          0, DEGRADED_DISK,        HEALTHY HEALTHY,               true
          1, DEGRADED_UNUSED_DISK, HEALTHY HEALTHY,               false
          1, DROPS_HANDSHAKES,     HEALTHY HEALTHY,               false
          1, TOO_MANY_CLIENTS,     HEALTHY HEALTHY,               false
          1, PROBE_BLOCKED,        HEALTHY HEALTHY,               false
          1, CANNOT_FORK,          HEALTHY HEALTHY,               true
          1, CANNOT_FORK,          CANNOT_FORK HEALTHY,           true
          1, CANNOT_FORK,          HEALTHY,                       false
          0, CANNOT_FORK,          HEALTHY HEALTHY,               true
          1, CANNOT_FORK,          CANNOT_FORK CANNOT_FORK,       false
          """)
  void onlyADegradedPrimaryMovesAndOnlyToHealthyNodes(
      int required, Condition primary, String standbys, boolean moves) {
    List<Condition> conditions =
        Stream.of(standbys.split(" ", -1)).map(Condition::valueOf).toList();
    Stage stage = start(conditions.size() + 1, required);
    List<NodeId> others = stage.standbys();
    set(stage, stage.primary(), primary);
    others.forEach(node -> set(stage, node, conditions.get(others.indexOf(node))));

    stage.pass(LONG_MILLIS);
    stage.commits(5);

    assertThat(stage.state().history())
        .map(past -> past.cause().verdict())
        .isEqualTo(
            moves
                ? List.of(
                    primary == Condition.CANNOT_FORK ? Verdict.REFUSES_CLIENTS : Verdict.DEGRADED)
                : List.of());
    if (moves) {
      assertThat(stage.primary()).isIn(others);
      assertThat(conditions.get(others.indexOf(stage.primary()))).isEqualTo(Condition.HEALTHY);
    }
  }

  @Test
  void aPrimaryWhosePortIsShutForEverybodyMoves() {
    Stage stage = start(3, 1);
    NodeId first = stage.primary();
    set(stage, first, Condition.PROBE_BLOCKED);
    stage.pass(LONG_MILLIS);
    stage.shutPort(first, true);
    stage.pass(stage.state().policy().times().progressTimeout().toMillis());
    assertThat(stage.state().history()).as("the second witness is too new").isEmpty();

    stage.pass(LONG_MILLIS);
    awaitCommits(stage);

    assertThat(stage.primary()).isNotEqualTo(first);
  }

  @Test
  void aPrimaryMovesIfAFirewallShutsItsPortForTheOtherHosts() {
    Stage stage = start(3, 1);
    NodeId first = stage.primary();
    stage.pass(LONG_MILLIS);

    stage.shutPort(first, true);

    awaitMove(stage);
    awaitCommits(stage);
    assertThat(stage.primary()).isNotEqualTo(first);
  }

  @ParameterizedTest
  @CsvSource({"ADMITS_APPLICATIONS", "LOGIN_STORM"})
  void aPrimaryThatShutsOutTheOtherHostsStaysAsLongAsSomeClientsGetIn(Condition condition) {
    Stage stage = start(3, 1);
    set(stage, stage.primary(), condition);
    stage.shutPort(stage.primary(), true);

    stage.pass(LONG_MILLIS);

    assertThat(stage.state().history()).isEmpty();
    set(stage, stage.primary(), Condition.HEALTHY);
    awaitMove(stage);
  }

  @Test
  void thePrimaryStaysIfItIsTheLastToAcceptLoginsAgain() {
    Stage stage = start(3, 1);
    stage.nodes().forEach(node -> set(stage, node, Condition.CANNOT_FORK));
    stage.pass(LONG_MILLIS);
    stage.standbys().forEach(node -> set(stage, node, Condition.HEALTHY));
    stage.pass(stage.state().policy().times().progressTimeout().toMillis());

    assertThat(stage.state().history()).isEmpty();
    awaitMove(stage);
  }

  @ParameterizedTest
  @CsvSource({"DEGRADED_DISK", "CANNOT_FORK"})
  void aMoveThatDidNotHelpIsNotRepeated(Condition fault) {
    Stage stage = start(3, 1);
    NodeId first = stage.primary();
    set(stage, first, fault);
    awaitMove(stage);
    awaitCommits(stage);

    set(stage, first, Condition.HEALTHY);
    set(stage, stage.primary(), fault);
    stage.until("the cluster is whole", stage::isHealthy);
    stage.pass(LONG_MILLIS);

    assertThat(stage.state().history()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"DEGRADED_DISK", "CANNOT_FORK"})
  void aMoveLosesNoAsynchronousCommit(Condition fault) {
    Stage stage = start(ScenarioDraft.tight(1).nodes(3).required(0).maxLagLastSeen(1 << 20));
    NodeId first = stage.primary();
    set(stage, first, fault);

    awaitMove(stage);
    awaitCommits(stage);

    assertThat(stage.primary()).isNotEqualTo(first);
    assertThat(stage.state().history().getLast().choice().orElseThrow().completeness())
        .hasOnlyElementsOfType(Completeness.FinalPosition.class);
  }

  @Test
  void commitsGoOnIfTheTargetFailsMeanwhile() {
    Stage stage = start(3, 1);
    set(stage, stage.primary(), Condition.DEGRADED_DISK);
    awaitMove(stage);
    NodeId target = stage.state().history().getLast().planned().orElseThrow().to();

    stage.inject(SimulatedFault.POWER_OFF, target);

    awaitCommits(stage);
    assertThat(stage.primary()).isNotEqualTo(target);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("seeds.degraded", 20));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomFaultsDuringTheMoveLoseNothing(long seed) {
    Stage stage =
        start(
            ScenarioDraft.tight(
                seed,
                SimulatedFault.KILL_SERVER,
                SimulatedFault.POWER_OFF,
                SimulatedFault.FREEZE_HOST,
                SimulatedFault.CRASH_AGENT,
                SimulatedFault.CUT_ONE_WAY,
                SimulatedFault.CRASH_MANAGER));
    set(stage, stage.primary(), seed % 2 == 0 ? Condition.DEGRADED_DISK : Condition.CANNOT_FORK);
    awaitMove(stage);

    stage.world().faultScheduler().startFaults();
    stage.pass(500);
    stage.world().faultScheduler().calm();

    awaitCommits(stage);
  }
}
