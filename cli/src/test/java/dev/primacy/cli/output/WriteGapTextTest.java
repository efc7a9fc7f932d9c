package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import org.junit.jupiter.api.Test;

final class WriteGapTextTest {
  private final StatusResponse.Builder status = Answers.status().toBuilder();
  private final ClusterStatus.Builder cluster =
      status.getClustersBuilder(0).setFailoverPossible(true);

  private String check() {
    return String.join("\n", Answers.printCheck(status.build()));
  }

  @Test
  void aLongGapIsAProblemThatNamesTheReplay() {
    cluster.getWriteGapBuilder().setCandidate("n3").setSlowest("n1").setMillis(92_000);
    cluster
        .getNodesBuilder(0)
        .setReplayBacklogBytes(180 << 20)
        .getDetailsBuilder()
        .getReplayPaceBuilder()
        .setBytesPerSecond(2 << 20);
    String said =
        "a failover to n3 would stop writes for about 1 min 32 s, because n1 has 180 MB of WAL to"
            + " replay at 2.0 MB/s";
    assertThat(check()).contains("problem  orders: " + said).doesNotContain("would work");
    assertThat(Answers.printStatus(cluster.build()))
        .anyMatch(line -> line.contains(said))
        .noneMatch(line -> line.contains("steady"));
  }

  @Test
  void theConfiguredDelayIsNoProblem() {
    cluster.getWriteGapBuilder().setCandidate("n3").setConfiguredMillis(20_000).setMillis(21_000);

    assertThat(Answers.printStatus(cluster.build()))
        .anyMatch(line -> line.contains("writes would stop for about 21 s"));
    cluster.getWriteGapBuilder().setMillis(36_000);
    assertThat(check()).contains("problem  orders: a failover to n3 would stop writes");
  }

  @Test
  void anUnknownGapIsAProblemOnlyIfReplayDoesNotRun() {
    cluster.getWriteGapBuilder().setCandidate("n3").setSlowest("n1").setUnknown(true);
    assertThat(check())
        .contains("warning  orders: a failover to n3 would stop writes for an unknown time");
    cluster.getNodesBuilder(0).getDetailsBuilder().getReplayPaceBuilder().setPaused(true);
    assertThat(check()).contains("problem  orders: a failover to n3", "pg_wal_replay_resume");
  }

  @Test
  void promisesNoFailoverToANodeThatCannotTakeOver() {
    assertThat(check()).doesNotContain("would work");
    cluster.getWriteGapBuilder().setCandidate("n1");
    cluster
        .getNodesBuilder(0)
        .setTakeoverObstacle(TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING);
    assertThat(check()).doesNotContain("would work");
  }

  @Test
  void waitingCommitsNameTheReplay() {
    cluster
        .getCommitWaitBuilder()
        .addMissingBuilder()
        .setNode("n1")
        .setAbsence(Absence.ABSENCE_NOT_CONNECTED);
    cluster.getNodesBuilder(0).setReplayBacklogBytes(180 << 20);
    assertThat(check()).contains("n1 must replay its WAL before it connects", "n1 has 180 MB");
  }
}
