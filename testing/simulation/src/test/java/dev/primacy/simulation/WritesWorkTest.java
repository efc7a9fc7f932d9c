package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.availability.WriteEvidence.Finding;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.view.StalledCommits;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.SimulatedSpeed;
import dev.primacy.simulation.invariant.WritesWorkOnlyWithCommits;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Plays the schedules in which a manager is most likely to be wrong about writes. {@link
 * WritesWorkOnlyWithCommits} checks each of them.
 */
final class WritesWorkTest {

  @Test
  void aSilentAgentHidesNoCommitsThatHang() {
    Stage stage = start(draft());
    freezeAgentAndThenStandbys(stage);
    assertThat(judge(stage)).containsOnly(Finding.NO_REPORT);

    stage.agent(stage.primary()).thaw();
    stage.pass(5000);
    assertThat(judge(stage)).containsOnly(Finding.COMMIT_WAITS);

    stage.standbys().forEach(node -> stage.agent(node).host().thaw());
    stage.commits(1);
    stage.pass(1500);
    assertWritesWorkThroughout(stage);
  }

  /** The canary: this was the rule of {@code status}. */
  @Test
  void aPrimaryThatIsUpWithoutStalledCommitsIsNoEvidence() {
    Stage stage = start(draft());
    stage
        .world()
        .alsoCheck(
            new WritesWorkOnlyWithCommits(
                view -> view.isPrimaryUp() && StalledCommits.of(view).isEmpty()));

    assertThatThrownBy(() -> freezeAgentAndThenStandbys(stage))
        .isInstanceOfSatisfying(
            InvariantViolation.class,
            broken -> assertThat(broken.invariant()).isEqualTo("WritesWorkOnlyWithCommits"));
  }

  @Test
  void aManagerThatStartsWhileCommitsHangHasSeenNone() {
    Stage stage = start(draft());
    freezeStandbys(stage);
    stage.crashManagers();
    stage.restartManagers();
    stage.pass(5000);
    assertThat(judge(stage)).containsOnly(Finding.COMMIT_WAITS);
  }

  @Test
  void reportsThatWaitedForAStalledManagerAreNoNews() {
    Stage stage = start(draft());
    SimulatedManager stalled = stage.world().managers().getLast();
    stalled.freeze();
    stage.pass(2000);
    freezeAgentAndThenStandbys(stage);
    stalled.thaw();
    stage.pass(5000);
    assertThat(judge(stage)).containsOnly(Finding.NO_REPORT);
  }

  @ParameterizedTest
  @CsvSource({
    // synchronous standbys, and milliseconds between commits, between reports, and for a step
    "1, 80, 250, 5",
    "0, 80, 250, 5",
    "2, 2, 250, 5",
    "1, 20, 600, 50"
  })
  void writesWorkInAHealthyCluster(int required, int commits, int reports, int step) {
    assertWritesWorkThroughout(
        start(
            draft()
                .required(required)
                .commitsEveryMillis(commits)
                .reportsEveryMillis(reports)
                .actsInMillis(step)));
  }

  @Test
  void writesWorkInAPause() {
    Stage stage = start(draft());
    new SimulatedOperator(stage.world())
        .inject(
            new ReplicatedCommand.BeginPause(
                Optional.empty(), new Pauses.Pause("an operator", "", 0, OptionalLong.empty())));
    assertWritesWorkThroughout(stage);
  }

  private static ScenarioDraft draft() {
    return ScenarioDraft.tight(1)
        .managers(3)
        .withoutLease()
        .reportsEveryMillis(250)
        .commitsEveryMillis(80);
  }

  private static Stage start(ScenarioDraft draft) {
    Stage stage = new Stage(draft.build(), 0);
    stage.agent(stage.primary()).speed().set(SimulatedSpeed.Condition.HEALTHY);
    stage.until("writes work", () -> judge(stage).stream().allMatch(Finding.COMMITS::equals));
    return stage;
  }

  private static void freezeAgentAndThenStandbys(Stage stage) {
    stage.agent(stage.primary()).freeze();
    stage.pass(2000);
    freezeStandbys(stage);
  }

  private static void freezeStandbys(Stage stage) {
    stage.standbys().forEach(node -> stage.agent(node).host().freeze());
    stage.pass(10_000);
  }

  private static void assertWritesWorkThroughout(Stage stage) {
    for (int millis = 0; millis < 10_000; millis += 50) {
      stage.pass(50);
      assertThat(judge(stage)).as("after %d ms", millis).containsOnly(Finding.COMMITS);
    }
  }

  private static List<Finding> judge(Stage stage) {
    return stage.world().managers().stream()
        .map(m -> new WriteEvidence(m.controller().buildView(m.now()), m.now()).judge())
        .toList();
  }
}
