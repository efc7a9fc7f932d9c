package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.output.Answers;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A script stops PostgreSQL as soon as this command succeeds, so it must not succeed too early. */
final class PauseCommandTest extends CommandFixture {

  @Test
  void doesNotSucceedWhileCommitsNeedTheNode() {
    assertThat(run("pause", "--node", "n1", "--wait", "0")).isEqualTo(4);
    assertThat(err()).contains("do not stop n1 yet: commits still need it");
  }

  @Test
  void waitsWhileAnotherStandbyAdvances() {
    manager.replay("n3", 0, Duration.ofSeconds(2));
    assertThat(run("pause", "--node", "n1", "--wait", "1")).isEqualTo(4);
    assertThat(manager.hasReplayed("n3")).isTrue();
  }

  @Test
  void doesNotSucceedBeforeAllAgentsHaveConfirmed() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status.getClustersBuilder(0).getNodesBuilder(1).setAgentPaused(true);
    manager.reportStatus(status.build());
    assertThat(run("pause", "--wait", "0")).isEqualTo(4);
    assertThat(err()).contains("not confirmed by: n1 n3.");
  }

  @Test
  void doesNotSucceedWhileAnAgentChangesItsServer() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status
        .getClustersBuilder(0)
        .getNodesBuilder(2)
        .getDetailsBuilder()
        .setUnfinishedChange("rewinds");
    manager.reportStatus(status.build());
    assertThat(run("pause", "--wait", "0")).isEqualTo(4);
    assertThat(err()).contains("do not work on n3 yet: its agent still rewinds");
  }

  @Test
  void doesNotPauseThePrimaryIfItsSwitchoverFails() {
    manager.endWith(Outcome.OUTCOME_ABORTED);
    assertThat(run("pause", "--node", "n2")).isEqualTo(1);
    assertThat(err()).contains("nothing was paused, because the switchover from n2 failed");
  }
}
