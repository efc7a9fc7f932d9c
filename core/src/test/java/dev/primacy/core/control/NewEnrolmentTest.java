package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.node.Goal;
import dev.primacy.core.time.MonoTime;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An agent has promised more to other managers than these can order, and loses its state file. */
final class NewEnrolmentTest {
  private static final MonoTime NOW = new MonoTime(0);

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
  private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private final long revision = cluster.state().revision();

  @BeforeEach
  void promiseToOtherManagers() {
    cluster.memory("b", m -> m.generation(1));
    report();
    cluster.memory("b", m -> m.generation(0).goal(new Goal.Enrol(9)));
  }

  @Test
  void itsNodeDoesNotCountAsRestoredOnceItHasEnrolled() {
    cluster.memory("b", m -> m.accepted(1, 1, revision).birth(revision));
    report();
    assertThat(isRestored()).isFalse();

    cluster.memory("b", m -> m.accepted(1, 1, revision + 1).goal(new Goal.Detached()));
    report();
    assertThat(isRestored()).isFalse();
  }

  @Test
  void aCopyFromAnEarlierEnrolmentStillDoes() {
    cluster.memory("b", m -> m.accepted(1, 1, revision - 1).birth(revision - 1));
    report();
    assertThat(isRestored()).isTrue();
  }

  @Test
  void soDoesAnEnrolmentInAnotherEpoch() {
    cluster.memory("b", m -> m.accepted(0, 1, revision).birth(revision));
    report();
    assertThat(isRestored()).isTrue();
  }

  private void report() {
    var _ = controller.on(new ControllerInput.Reported(cluster.sights().report("b")), NOW);
  }

  private boolean isRestored() {
    return controller.view(NOW).sight(new NodeId("b")).isRestored();
  }
}
