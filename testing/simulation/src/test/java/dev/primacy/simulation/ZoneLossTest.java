package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.id.NodeId;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.fault.FaultInjector;
import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests {@code synchronous.other_zone} at the loss of a zone. */
@ExtendWith(LowestPriority.class)
final class ZoneLossTest {

  /** Six nodes and three managers. The invariants check that no commit is lost. */
  @ParameterizedTest
  @MethodSource("seeds")
  void writesContinueAfterTheLossOfAnyZone(long seed) {
    Scenario scenario = ScenarioDraft.tight(seed).nodes(6).managers(3).promisesZones(3).build();
    Stage stage = new Stage(scenario, 200);
    stage.commits(5);
    String zone = "z" + seed % 3;
    List<NodeId> lost =
        stage.nodes().stream().filter(node -> scenario.zoneOf(node.name()).equals(zone)).toList();

    stage.world().managers().stream()
        .filter(manager -> scenario.zoneOf(manager.name()).equals(zone))
        .forEach(SimulatedManager::lose);
    FaultInjector faults = new FaultInjector(stage.world());
    lost.forEach(node -> faults.power(stage.agent(node), false));

    stage.until("the primary is in another zone", () -> !lost.contains(stage.primary()));
    stage.commits(20);
    assertThat(new ZonePromise(stage.state()).isBroken()).isFalse();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 9);
  }
}
