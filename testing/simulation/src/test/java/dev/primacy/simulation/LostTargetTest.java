package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The target of a switchover is cut off while writes wait for it. */
final class LostTargetTest {
  @ParameterizedTest
  @ValueSource(
      classes = {
        Operation.StoppingPrimary.class,
        Operation.ChoosingPrimary.class,
        Operation.Promoting.class
      })
  void writesDoNotWaitForTheLimitOfASlowNode(Class<? extends Operation> phase) {
    Stage stage = new Stage(Safeguards.ALL, 3, 1);
    stage.orderSwitchover();
    stage.until("it reaches " + phase, () -> phase.isInstance(stage.state().operation()));
    NodeId target = stage.state().history().getLast().planned().orElseThrow().to();
    long began = stage.world().clock().micros();

    stage.inject(SimulatedFault.CUT_NODE, target);

    stage.until("a primary serves", () -> stage.state().operation() instanceof Operation.Steady);
    stage.commits(3);
    assertThat(stage.primary()).isNotEqualTo(target);
    assertThat(Duration.ofNanos(1000 * (stage.world().clock().micros() - began)))
        .isLessThan(stage.state().policy().times().progressTimeout());
  }
}
