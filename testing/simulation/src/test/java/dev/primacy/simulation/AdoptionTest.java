package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Releases, restores and adopts simulated clusters. Faults come after log entries and in the middle
 * of the agents' steps.
 */
@ExtendWith(LowestPriority.class)
final class AdoptionTest {
  private static final List<SimulatedFault> OF_PRIMACY =
      List.of(
          SimulatedFault.CRASH_AGENT,
          SimulatedFault.FREEZE_AGENT,
          SimulatedFault.BREAK_STATE_DISK,
          SimulatedFault.HANG_STATE_DISK,
          SimulatedFault.STRAY_ORDER,
          SimulatedFault.CRASH_MANAGER,
          SimulatedFault.FREEZE_MANAGER,
          SimulatedFault.CHANGE_LEADER);
  private static final List<SimulatedFault> OF_HOSTS =
      List.of(
          SimulatedFault.KILL_SERVER,
          SimulatedFault.POWER_OFF,
          SimulatedFault.FREEZE_HOST,
          SimulatedFault.CUT_NODE,
          SimulatedFault.LOSE_MANAGERS);

  static LongStream seeds() {
    return LongStream.rangeClosed(
        1, Long.getLong("adoption.seeds", 3 + Long.getLong("seeds", 0) / 1000));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void noFaultOfPrimacyMakesItRestartAServer(long seed) {
    Stage stage = stage(draft(seed, OF_PRIMACY).required((int) (seed % 3)).withoutLease());
    List<Long> starts = starts(stage);
    stage.release(false);
    stage.world().faultScheduler().startFaults();
    stage.pass(seed % 2 * 200);
    adoptAmongFaults(stage, List.of());
    assertThat(starts(stage)).as(stage::trace).isEqualTo(starts);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void neitherALeaseNorALostStateFileStopsAnObservedPrimary(long seed) {
    Stage stage =
        stage(draft(seed, List.of()).nodes(1 + (int) (seed % 3)).required(0).leaseMillis(500));
    List<Long> starts = starts(stage);
    stage.release(false);
    stage.until("all have let go", () -> stage.nodes().stream().allMatch(stage::hasLetGo));
    stage.crashManagers();
    stage.pass(600);
    SimulatedAgent agent = stage.agent(stage.primary());
    agent.crash();
    agent.stateFile(AgentMemory.UNENROLLED);
    agent.start();
    stage.restartManagers();
    adoptAmongFaults(stage, List.of());
    stage.pass(600);
    assertThat(starts(stage)).as(stage::trace).isEqualTo(starts);
  }

  /**
   * The backup is from before a failover. So the new primary has a twin timeline, a lower one, or
   * another system identifier.
   */
  @ParameterizedTest
  @MethodSource("seeds")
  void otherDataReplaceThoseOfAllNodes(long seed) {
    Stage stage =
        stage(draft(seed, Stream.concat(OF_PRIMACY.stream(), OF_HOSTS.stream()).toList()));
    NodeId node = stage.nodes().getFirst();
    SimulatedHost host = stage.agent(node).host();
    stage.backUp(node);
    failOver(stage);
    stage.world().managers().getLast().crash(); // it remembers the old positions
    stage.release(false);
    stage.until("all have let go", () -> stage.nodes().stream().allMatch(stage::hasLetGo));
    stage.nodes().forEach(each -> stage.agent(each).host().killServer());
    if (seed % 3 == 0) {
      host.byHand().createOtherDatabase();
    } else {
      host.byHand().restoreAsPrimary(seed % 3 == 1);
    }
    stage.goOnFrom(node);
    stage.world().faultScheduler().startFaults();
    adoptAmongFaults(stage, stage.nodes().subList(1, 3));
    stage.restartManagers();
    stage.pass(200);
    for (SimulatedManager manager : stage.world().managers()) {
      assertThat(manager.controller().buildView(manager.now()).observationsByNode().values())
          .noneMatch(NodeObservations::isRestored);
    }
    failOver(stage);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void failingHostsCostNoCommit(long seed) {
    Stage stage = stage(draft(seed, OF_HOSTS));
    stage.release(false);
    stage.until("all have let go", () -> stage.nodes().stream().allMatch(stage::hasLetGo));
    stage.world().faultScheduler().startFaults();
    adoptAmongFaults(stage, List.of());
    failOver(stage);
  }

  @Test
  void aPrimaryTakesWritesUntilItsFirstCloneAlsoAfterACrash() {
    Stage stage = stage(draft(1, List.of()));
    stage.standbys().forEach(node -> stage.agent(node).power(false));
    stage.release(true);
    stage.adopt(stage.standbys());
    stage.commits(3);
    stage.agent(stage.primary()).host().killServer();
    stage.commits(3);
    stage.standbys().forEach(node -> stage.agent(node).power(true));
    stage.until("commits wait for the clones", stage::isHealthy);
  }

  /** Each seed has only two kinds of faults, because no check would pass among all. */
  private static ScenarioDraft draft(long seed, List<SimulatedFault> faults) {
    SimulatedFault[] some =
        LongStream.of(seed * 3, seed * 3 + 1)
            .limit(faults.size())
            .mapToObj(n -> faults.get((int) (n % faults.size())))
            .toArray(SimulatedFault[]::new);
    return ScenarioDraft.tight(seed, some).managers(3).targetedFaults(0.2).faultsLastMillis(150);
  }

  private static Stage stage(ScenarioDraft draft) {
    return new Stage(draft.build(), 80);
  }

  private static void adoptAmongFaults(Stage stage, List<NodeId> discarded) {
    BooleanSupplier isManaged = () -> !stage.state().isObserved() && !stage.world().raft().isLost();
    operate(stage, discarded, 100, isManaged);
    operate(stage, discarded, 10, () -> false);
    stage.world().faultScheduler().calm();
    operate(stage, discarded, 2000, () -> isManaged.getAsBoolean() && stage.isHealthy());
    assertThat(stage.isHealthy()).as(stage::trace).isTrue();
    stage.commits(3);
  }

  /** The operator starts servers that are down, and repeats the request. */
  private static void operate(
      Stage stage, List<NodeId> discarded, int rounds, BooleanSupplier done) {
    for (int round = 0; round < rounds && !done.getAsBoolean(); round++) {
      if (stage.state().isObserved()) {
        stage.world().present().stream()
            .filter(node -> !discarded.contains(node))
            .forEach(node -> stage.agent(node).host().byHand().start());
        new SimulatedOperator(stage.world()).adopt(discarded);
      }
      stage.pass(10);
    }
  }

  private static void failOver(Stage stage) {
    stage.commits(3);
    Epoch epoch = stage.state().epoch();
    stage.agent(stage.primary()).host().killServer();
    stage.until(
        "it has failed over", () -> epoch.isBefore(stage.state().epoch()) && stage.isHealthy());
    stage.commits(3);
  }

  private static List<Long> starts(Stage stage) {
    return stage.nodes().stream().map(node -> stage.agent(node).host().starts()).toList();
  }
}
