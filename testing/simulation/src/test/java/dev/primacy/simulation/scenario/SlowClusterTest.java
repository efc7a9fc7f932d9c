package dev.primacy.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.simulation.LowestPriority;
import dev.primacy.simulation.Stage;
import dev.primacy.simulation.engine.SeededRandom;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A slow cluster without a fault settles: each switchover reaches its target, and nothing else
 * happens.
 */
@ExtendWith(LowestPriority.class)
@Tag("full")
final class SlowClusterTest {

  private static final List<Class<? extends Operation>> PHASES =
      List.of(
          Operation.StoppingPrimary.class,
          Operation.ChoosingPrimary.class,
          Operation.Promoting.class);

  @Test
  void switchoversNeedNoFailoverAndNoRebuild() {
    for (long seed = 1; seed <= Long.getLong("seeds.slow", 50); seed++) {
      run(seed);
    }
  }

  @Test
  void aTargetThatLoadsItsRuleSlowlyIsPromoted() {
    run(1780);
  }

  private static void run(long seed) {
    Stage stage =
        new Stage(ScenarioDraft.slowWithoutFaults(seed).build(), Integer.getInteger("trace", 0));
    SeededRandom random = new SeededRandom(seed);
    for (Class<? extends Operation> phase : PHASES) {
      switchOver(stage, phase, random, seed);
    }
  }

  /** The target stalls in the given phase, for longer than the limits for silence. */
  private static void switchOver(
      Stage stage, Class<? extends Operation> phase, SeededRandom random, long seed) {
    stage.orderSwitchover();
    stage.until(
        "seed %d reaches %s".formatted(seed, phase),
        () -> phase.isInstance(stage.state().operation()));
    OperationRecord ordered = stage.state().history().getLast();
    NodeId target = ordered.planned().orElseThrow().to();

    stage.stall(
        target,
        phase == Operation.Promoting.class
            ? random.between(1000, 5000)
            : random.between(800, 1000));

    stage.until("seed %d settles".formatted(seed), () -> stage.isHealthy() || isRebuilding(stage));
    assertThat(isRebuilding(stage)).as("a rebuild in seed %d", seed).isFalse();
    assertThat(List.of(stage.primary(), stage.state().history().getLast().id()))
        .as(() ->
            "seed %d, %s%n%s%n%s"
                .formatted(seed, phase, stage.state().history().getLast(), stage.trace()))
        .containsExactly(target, ordered.id());
    stage.commits(3);
  }

  private static boolean isRebuilding(Stage stage) {
    return stage.nodes().stream().anyMatch(node -> stage.logged(node).rebuild().isPresent());
  }
}
