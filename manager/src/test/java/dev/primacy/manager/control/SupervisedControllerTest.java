package dev.primacy.manager.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SupervisedControllerTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").promised("a b c");
  private final SupervisedController controller =
      new SupervisedController(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);

  @BeforeEach
  void lead() {
    controller.acceptInput(new ControllerInput.LeadershipGained(7), now);
    var _ = reportAll();
  }

  @Test
  void pausesAfterAFaultAndThenFailsOver() {
    cluster.sees("a", new ObservedServer.Down(false));
    fail();
    assertThat(reportAll()).isEmpty();

    now = now.plus(SupervisedController.BACKOFF);

    assertThat(reportAll())
        .anyMatch(output ->
            output instanceof ControllerOutput.Propose propose
                && propose.term() == 7
                && propose.command() instanceof ReplicatedCommand.BeginEpoch);
  }

  @Test
  void showsAFaultForFiveMinutes() {
    assertThat(snapshot().fault()).isEmpty();
    fail();
    now = now.plus(SupervisedController.FAULT_TTL.minusSeconds(1));
    assertThat(snapshot().fault()).contains("a bug");
    now = now.plus(SupervisedController.FAULT_TTL);
    assertThat(snapshot().fault()).isEmpty();
  }

  @Test
  void forgetsAllObservationsButHowFarEachNodeHadCome() {
    var marks = snapshot().view().highWaterMarks();
    fail();
    assertThat(snapshot().view().highWaterMarks()).hasSize(3).isEqualTo(marks);
    assertThat(snapshot().view().observationsByNode().values())
        .allMatch(node -> node.report().isEmpty());
  }

  private void fail() {
    controller.runGuarded(
        () -> {
          throw new IllegalStateException("a\nbug");
        },
        now);
  }

  private Snapshot snapshot() {
    return controller.snapshot(now).orElseThrow();
  }

  private List<ControllerOutput> reportAll() {
    for (String node : List.of("a", "b", "c")) {
      controller.acceptInput(
          new ControllerInput.Reported(cluster.observationsByNode().report(node)), now);
    }
    List<ControllerOutput> outputs = new ArrayList<>();
    controller.emitOutputs(outputs::add, now);
    return outputs;
  }
}
