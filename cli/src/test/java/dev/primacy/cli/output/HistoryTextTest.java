package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.PoolerIncident;
import dev.primacy.api.v1.PoolerIncidentKind;
import dev.primacy.api.v1.RebuildJustification;
import dev.primacy.api.v1.RebuildRecord;
import dev.primacy.cli.terminal.TerminalCapabilities;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HistoryTextTest {

  private static final PoolerIncident LOST_POOLER =
      PoolerIncident.newBuilder()
          .setBeganAtMillis(10_000)
          .setPooler("PgBouncer on pg1")
          .setKind(PoolerIncidentKind.POOLER_INCIDENT_KIND_VANISHED)
          .setClients(54)
          .build();
  private static final String CALLER =
      "operator alice at 10.0.0.11, serial 5C0F31A95C0F31A95C0F31A95C0F31A9";

  @Test
  void whatDoesNotFitFollowsBelowItsRow() {
    var history = HistoryResponse.newBuilder();
    history.addRequestsBuilder().setRequest("pause").setAnswer("paused").setBy(CALLER);

    assertThat(format(history))
        .endsWith(
            "REQUESTED                   REQUEST  ANSWER",
            "1970-01-01 00:00:00 +00:00  pause    paused",
            "         by  " + CALLER);
  }

  @Test
  void eachPeriodWithoutWritesHasItsLengthOrABound() {
    var history = HistoryResponse.newBuilder();
    history.addOutagesBuilder().setEndedAtMillis(7400).setMillis(7300).setCause("a freeze");
    history
        .addOutagesBuilder()
        .setBeganAtMillis(60_000)
        .setEndedAtMillis(90_000)
        .setMinMillis(28_000)
        .setCause("a crash");
    history.addOutagesBuilder().setBeganAtMillis(120_000).setCause("no standby");

    assertThat(format(history))
        .endsWith(
            "WRITES STOPPED                          FOR  CAUSE",
            "1970-01-01 00:00:00 +00:00            7.3 s  a freeze",
            "1970-01-01 00:01:00 +00:00  at least 28.0 s  a crash",
            "1970-01-01 00:02:00 +00:00          ongoing  no standby",
            "These times are the database's. Clients may have lost more, until they had reconnected.");
  }

  @Test
  void aPoolerIsNamedWithItsClients() {
    var history = HistoryResponse.newBuilder().addPoolerIncidents(LOST_POOLER);

    assertThat(String.join(" ", format(history)))
        .contains("00:00:10 +00:00", "PgBouncer on pg1 vanished with 54 clients");
  }

  @Test
  void explainGivesTheLengthOfTheHistoryAndSaysWhyItsPhasesDiffer() {
    var answer =
        ExplainResponse.newBuilder()
            .setOperation(Answers.failover())
            .addPoolerIncidents(LOST_POOLER);
    answer.getOutageBuilder().setEndedAtMillis(20_000).setMillis(10_700);

    assertThat(String.join("\n", ExplainText.format(answer.build(), TerminalCapabilities.PLAIN)))
        .contains(
            "writes stopped for 10.7 s at the database",
            "so the phases may add up to less",
            "PgBouncer on pg1 vanished with 54 clients");
  }

  @Test
  void aRebuildAfterAnInterruptedOneDoesNotClaimThatThereWereNoData() {
    var history = HistoryResponse.newBuilder();
    var empty =
        RebuildRecord.newBuilder()
            .setJustification(RebuildJustification.REBUILD_JUSTIFICATION_NO_DATA);
    history
        .addRebuildsBuilder()
        .setOrder(1)
        .setNode("n1")
        .setJustification(RebuildJustification.REBUILD_JUSTIFICATION_PRIMARY_HAS_ALL);
    history
        .addRebuilds(empty.setOrder(2).setNode("n1"))
        .addRebuilds(empty.setOrder(3).setNode("n2"));

    assertThat(String.join("\n", format(history)))
        .containsOnlyOnce("proof: it had no data")
        .containsIgnoringWhitespaces("its earlier rebuild was interrupted");
  }

  @Test
  void aRewindThatDiscardedCancelledCommitsSaysWhereTheirWalIs() {
    var history = HistoryResponse.newBuilder();
    history
        .addRebuildsBuilder()
        .setOrder(41)
        .setNode("n1")
        .setJustification(RebuildJustification.REBUILD_JUSTIFICATION_NEVER_ACKNOWLEDGED);
    history.addLostCommitsBuilder().setOrder(41).setCount(10).setWalDirectory("/srv/q/41");

    assertThat(String.join("\n", format(history)))
        .contains("LOST COMMITS: the rebuild of n1", "up to 10 commits", "on n1, in /srv/q/41")
        .doesNotContain("proof");
  }

  @Test
  void textsOfAnyLengthFit100ColumnsAndLoseNothing() {
    for (int length = 1; length < 200; length++) {
      String node = "n".repeat(length);
      String change = "+ parameters.work_mem: 64MB, ".repeat(length);
      var history = HistoryResponse.newBuilder().addOperations(Answers.failover());
      history.addOperationsBuilder().getPlannedBuilder().setTo(node).setRequestedBy("ada");
      history
          .addRebuildsBuilder()
          .setNode(node)
          .setJustification(RebuildJustification.REBUILD_JUSTIFICATION_REINIT);
      history.addRequestsBuilder().setRequest("reinit " + node).setAnswer("accepted").setBy("bob");
      history.addRequestsBuilder().setRequest("config apply").setAnswer(change).setBy(CALLER);

      List<String> lines = format(history);

      assertThat(lines).allMatch(line -> line.length() <= 100);
      assertThat(String.join("\n", lines))
          .containsIgnoringWhitespaces(
              "n1 crashed",
              "confirmed -> n2",
              "switchover to " + node + " by ada",
              "consent: primacy reinit",
              "reinit " + node,
              "accepted",
              "bob",
              change,
              CALLER);
    }
  }

  private static List<String> format(HistoryResponse.Builder history) {
    return HistoryText.format(history.build(), TerminalCapabilities.PLAIN, ZoneOffset.UTC);
  }
}
