package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.output.Answers;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RestartCommandTest extends CommandFixture {

  @Test
  void restartsTheStandbysFirstAndThePrimaryByASwitchover() {
    assertThat(run("restart", "--rolling", "--yes")).as(err()).isZero();
    assertThat(out()).isEqualTo("n1: restarted\nn3: restarted\nn2: restarted\n");
    assertThat(manager.restarted()).containsExactly("n1", "n3");
    assertThat(manager.acceptedRequests()).isEqualTo(1);
  }

  @Test
  void restartsThePrimaryInPlaceWithoutASwitchover() {
    assertThat(run("restart", "--rolling", "--in-place", "--yes")).as(err()).isZero();
    assertThat(manager.restarted()).containsExactly("n1", "n3", "n2");
    assertThat(manager.acceptedRequests()).isZero();
    assertThat(err()).contains("on n3 (2 of 3, about ");
  }

  @Test
  void restartsOneStandbyAlone() {
    assertThat(run("restart", "--node", "n3", "--yes")).isZero();
    assertThat(manager.restarted()).containsExactly("n3");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void waitsForAsLongAsTheReplayAdvances() {
    manager.replay("n1", 1, Duration.ofSeconds(2));
    assertThat(run("restart", "--rolling", "--yes", "--wait", "1")).as(this::err).isZero();
    assertThat(manager.restarted()).containsExactly("n1", "n3");
  }

  @Test
  void timesOutIfOnlyAnotherNodeAdvances() {
    manager.stall("n1", 1);
    manager.replay("n3", 0, Duration.ofSeconds(20));
    assertThat(run("restart", "--node", "n1", "--yes", "--wait", "1")).isEqualTo(4);
    assertThat(err()).contains("n1: it does not stream again yet after 1 s without progress");
    assertThat(manager.hasReplayed("n3")).isFalse();
  }

  @Test
  void doesNothingUnlessItIsClearWhatToRestart() {
    assertThat(run("restart", "--yes")).isEqualTo(2);
    assertThat(run("restart", "--rolling", "--node", "n1", "--yes")).isEqualTo(2);
    assertThat(run("restart", "--node", "n9", "--yes")).isEqualTo(1);
    assertThat(err()).contains("no node 'n9' in orders; known: n1 n2 n3");
    assertThat(manager.restarted()).isEmpty();
  }

  @Test
  void warnsIfCommitsNeedTheStandby() {
    manager.answerRestartOf(
        "n1", RestartServerResponse.newBuilder().setWarning("commits wait while n1 restarts"));
    assertThat(run("restart", "--rolling", "--yes")).isZero();
    assertThat(err()).contains("commits wait while n1 restarts").doesNotContain("while n3");
  }

  @Test
  void asksAgainBeforeTheLastStep() {
    manager.answerRestartOf(
        "n2", RestartServerResponse.newBuilder().addObstacles("commits need n2"));
    assertThat(run("restart", "--rolling", "--yes", "--wait", "1")).isEqualTo(1);
    assertThat(err()).contains("n2 was not restarted: commits need n2");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void restartsNoNodeIfALaterOneIsPaused() {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status.getClustersBuilder(0).addPausesBuilder().setNode("n3");
    manager.reportStatus(status.build());
    assertThat(run("restart", "--rolling", "--yes")).isEqualTo(1);
    assertThat(err()).contains("first: primacy resume orders --node n3");
    assertThat(manager.restarted()).isEmpty();
  }

  @Test
  void doesNotRestartThePrimaryIfItsSwitchoverFails() {
    manager.endWith(Outcome.OUTCOME_ABORTED);
    assertThat(run("restart", "--node", "n2", "--yes")).isEqualTo(1);
    assertThat(err()).contains("n2 was not restarted: the switchover failed");
    assertThat(manager.restarted()).isEmpty();
  }

  @Test
  void lowersALimitOnThePrimaryInPlaceAndThenOnTheStandbys() {
    reportFindings("RESTART_PENDING RESTART_PENDING RESTART_PENDING", "max_connections");
    assertThat(run("restart", "--rolling", "--yes")).as(err()).isZero();
    assertThat(manager.restarted()).containsExactly("n1", "n3", "n2", "n1", "n3");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "- RESTART_PENDING RESTART_PENDING,                 wal_level,       n3 n2",
    "- OTHER_VERSION_INSTALLED -,                       '',              n2",
    "- - IN_FORMER_UNIT,                                '',              n3",
    "RAISED_TO_START RESTART_PENDING RESTART_PENDING,   max_connections, n3 n2 n1 n3",
    "- - RAISED_TO_START,                               max_connections, n1 n3 n2"
  })
  void aRepetitionGoesOnWithTheNodesThatNeedIt(String findings, String setting, String nodes) {
    reportFindings(findings, setting);
    assertThat(run("restart", "--rolling", "--yes")).as(this::err).isZero();
    assertThat(out().replace(": restarted\n", " ").strip()).isEqualTo(nodes);
  }

  @Test
  void aRepetitionWaitsForTheNodeThatStillReplays() {
    reportFindings("- RESTART_PENDING RESTART_PENDING", "wal_level");
    manager.stall("n1", 0);
    assertThat(run("restart", "--rolling", "--yes", "--wait", "0")).isEqualTo(4);
    assertThat(manager.restarted()).isEmpty();
  }

  @Test
  void failsIfANodeThatWasLeftOutReportsItsReasonLate() {
    reportFindings("- - RESTART_PENDING", "wal_level");
    manager.reportAfterARestart("n1", ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING);
    assertThat(run("restart", "--rolling", "--yes")).isEqualTo(1);
    assertThat(err()).contains("n1 was left out, but needs a restart now");
    assertThat(manager.restarted()).containsExactly("n3");
  }

  /** Takes the kind of a finding, or a dash, for each of n1, the primary n2 and n3. */
  private void reportFindings(String kinds, String setting) {
    StatusResponse.Builder status = Answers.status().toBuilder();
    String[] ofNodes = kinds.split(" ", -1);
    for (int i = 0; i < ofNodes.length; i++) {
      if (!ofNodes[i].equals("-")) {
        status
            .getClustersBuilder(0)
            .getNodesBuilder(i)
            .getDetailsBuilder()
            .addFindingsBuilder()
            .setKind(ServerFindingKind.valueOf("SERVER_FINDING_KIND_" + ofNodes[i]))
            .setName(setting)
            .setValue("200")
            .setOther("100");
      }
    }
    status.getClustersBuilder(0).getNodesBuilder(2).setState(NodeState.NODE_STATE_STREAMING);
    manager.reportStatus(status.build());
  }
}
