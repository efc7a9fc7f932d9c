package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Fencing;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.Loss;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Timeline;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.NoActionText;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TextTest {

  @Test
  void explainShowsWhatIsMissingForTheBestThatIsLeft() {
    ExplainResponse.Builder answer =
        ExplainResponse.newBuilder()
            .setCluster("orders")
            .setWaiting(NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT);
    answer
        .getBestLeftBuilder()
        .setFrom("n1")
        .setTo("n2")
        .setFencing(Fencing.FENCING_PROVABLE)
        .setLacksBytes(96)
        .setLossLimit("32 bytes")
        .setUnseenBytes(2048)
        .setSeen(
            Position.newBuilder()
                .setTimeline(Timeline.newBuilder().setNumber(1))
                .setLsn("0/5000090"))
        .setHeld(
            Position.newBuilder()
                .setTimeline(Timeline.newBuilder().setNumber(1))
                .setLsn("0/5000030"))
        .addGapsBuilder()
        .setEpoch(1)
        .setNumber(7)
        .setAsynchronous(true);
    assertThat(String.join("\n", ExplainText.format(answer.build(), TerminalCapabilities.PLAIN)))
        .contains(
            "commits may have waited for no standby; an automatic failover may lose 32 bytes",
            "possibly 2.0 kB more")
        .contains("up to 96 bytes of the WAL of n1 would be lost");
  }

  @Test
  void explainGivesTheCauseOfACrashAndCallsNoShutdownACrash() {
    ExplainResponse.Builder answer = ExplainResponse.newBuilder().setOperation(Answers.failover());
    var evidence = answer.getOperationBuilder().getCauseBuilder().getEvidenceBuilder(0);
    evidence.setDetail("the WAL disk is full");
    assertThat(ExplainText.format(answer.build(), TerminalCapabilities.PLAIN))
        .containsSequence("  why         n1: crashed", "    the WAL disk is full");
    evidence.clearDetail().setSeen(Seen.SEEN_CLEAN_STOP_REPORTED);
    assertThat(ExplainText.format(answer.build(), TerminalCapabilities.PLAIN))
        .contains("  why         n1: shut down");
  }

  @Test
  void explainGivesEvidenceProofsRankingAndTimes() {
    ExplainResponse answer =
        ExplainResponse.newBuilder()
            .setCluster("orders")
            .setOperation(Answers.failover())
            .setVerdict(Verdict.VERDICT_HEALTHY)
            .build();
    assertThat(ExplainText.format(answer, TerminalCapabilities.PLAIN))
        .isEqualTo(
            lines(
                """
                orders, epoch 2: n2 became primary
                  when        %s
                  why         n1: crashed
                    agent n1: the server has exited, 3 ms before the decision
                  chosen      n2, promoted, with WAL up to timeline 1, 0/5000060
                  fenced      no earlier primary can acknowledge a commit that the chosen node lacks
                    epoch 1, n1: enough synchronous standbys have disconnected from it: 2 needed, 2 found (n2 n3) in version 7 of the synchronous standby list
                  complete    the chosen node holds every commit that waited for a standby
                    epoch 1: enough synchronous standbys still hold what they acknowledged: 2 needed, 2 found (n2 n3) in version 7 of the synchronous standby list
                  ranking     best node first
                    n2  timeline 1, 0/5000060  chosen
                    n3  timeline 1, 0/5000028  holds less WAL
                  durability  at first, each commit is on n2 and 1 of (n3)
                  phases      time since the first suspicion
                    suspected       0 ms    +0 ms
                    begun          12 ms   +12 ms
                    chosen         95 ms   +83 ms
                    first commit  310 ms  +215 ms
                  now         nothing to do
                """
                    .formatted(
                        HistoryText.formatStartTime(Answers.failover(), ZoneId.systemDefault()))));
  }

  @Test
  void explainPutsAnOutageBeforeAFailoverThatHasEnded() {
    ExplainResponse.Builder answer =
        ExplainResponse.newBuilder().setCluster("orders").setOperation(Answers.failover());
    StatusResponse status =
        StatusResponse.newBuilder()
            .addDiagnostics(DiagnosticCode.NO_PRIMARY.create("writes fail", "end the pause"))
            .build();
    assertThat(ExplainText.format(answer.build(), status, false, TerminalCapabilities.PLAIN))
        .startsWith("orders: current state")
        .containsSequence(
            "  problem     writes fail; end the pause", "", "orders, epoch 2: n2 became primary");

    answer.getOperationBuilder().setOutcome(Outcome.OUTCOME_UNDER_WAY);
    assertThat(ExplainText.format(answer.build(), status, false, TerminalCapabilities.PLAIN))
        .startsWith("orders, epoch 2: n2 is chosen, but not confirmed yet by a first commit");
  }

  @Test
  void explainDoesNotAdviseItself() {
    StatusResponse status =
        StatusResponse.newBuilder()
            .addDiagnostics(
                DiagnosticCode.NO_PRIMARY.create(
                    "writes fail", "if this lasts, see: primacy explain orders; bring n1 back"))
            .build();

    assertThat(
            ExplainText.format(
                ExplainResponse.getDefaultInstance(), status, false, TerminalCapabilities.PLAIN))
        .contains("  problem     writes fail; bring n1 back");
  }

  @Test
  void explainTellsWhoAcceptedWhatAndWhatWasLost() {
    OperationRecord.Builder forced = Answers.failover().toBuilder();
    forced
        .getForcedBuilder()
        .setFrom("n1")
        .setTo("n2")
        .setRequestedBy("ada")
        .setFromIsDown(true)
        .setAcceptedBytes(100)
        .setSeen(
            Position.newBuilder()
                .setTimeline(Timeline.newBuilder().setNumber(1))
                .setLsn("0/5000090"));
    forced
        .getChoiceBuilder()
        .getFencesBuilder(0)
        .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE)
        .setRequestedBy("ada");
    forced
        .getChoiceBuilder()
        .getCompletenessBuilder(0)
        .setKind(CompletenessKind.COMPLETENESS_KIND_LOSS_ACCEPTED)
        .setCandidate("n2")
        .setDistanceBytes(48)
        .setAcceptedBytes(100)
        .setRequestedBy("ada");
    forced.addLosses(
        Loss.newBuilder()
            .setPrimary("n1")
            .setKept(
                Position.newBuilder()
                    .setTimeline(Timeline.newBuilder().setNumber(1))
                    .setLsn("0/5000060"))
            .setBytes(72));
    ExplainResponse answer =
        ExplainResponse.newBuilder().setCluster("orders").setOperation(forced).build();
    assertThat(ExplainText.format(answer, TerminalCapabilities.PLAIN))
        .contains(
            "  requested   by ada: failover to n2",
            "    ada confirmed that n1 is down",
            "    ada accepted a loss of 100 bytes of the WAL of n1 up to timeline 1, 0/5000090",
            "    epoch 1, n1: ada confirmed that it is down",
            "    epoch 1: not proven; n2 lacks 48 bytes of the last known WAL, and ada accepted a"
                + " loss of 100 bytes",
            "    n1 came back with 72 bytes of WAL after timeline 1, 0/5000060 that no other node"
                + " has");
    HistoryResponse history =
        HistoryResponse.newBuilder().setCluster("orders").addOperations(forced).build();
    assertThat(HistoryText.format(history, TerminalCapabilities.PLAIN, ZoneOffset.UTC))
        .anyMatch(line -> line.endsWith("failover to n2 by ada  confirmed -> n2, 72 bytes lost"));
  }

  @Test
  void explainSaysWhyNothingHappens() {
    ExplainResponse answer =
        ExplainResponse.newBuilder()
            .setCluster("orders")
            .setWaiting(NoActionReason.NO_ACTION_REASON_STANDBY_HEARS_PRIMARY)
            .build();
    assertThat(ExplainText.format(answer, TerminalCapabilities.PLAIN))
        .containsExactly(
            "orders: no change of primary is recorded",
            "  now         no failover: no manager reaches the primary, but a standby does; check the"
                + " managers' network");
  }

  @Test
  void historyCallsNoCleanStopACrash() {
    var failover = Answers.failover().toBuilder();
    failover.getCauseBuilder().addEvidenceBuilder().setSeen(Seen.SEEN_CLEAN_STOP_REPORTED);
    HistoryResponse history = HistoryResponse.newBuilder().addOperations(failover).build();

    assertThat(HistoryText.format(history, TerminalCapabilities.PLAIN, ZoneOffset.UTC).getLast())
        .contains("n1 shut down");
  }

  @Test
  void historyIsOneLineForEachEpoch() {
    HistoryResponse history =
        HistoryResponse.newBuilder().setCluster("orders").addOperations(Answers.failover()).build();
    assertThat(HistoryText.format(history, TerminalCapabilities.PLAIN, ZoneOffset.UTC))
        .containsExactly(
            "OPERATION  EPOCH  BEGUN                       WHY         OUTCOME",
            "       40      2  2026-11-22 20:40:00 +00:00  n1 crashed  confirmed -> n2");
  }

  @Test
  void topologySaysWhereWritesAndReadsGo() {
    assertThat(TopologyText.format(List.of(Answers.topology()), TerminalCapabilities.PLAIN))
        .isEqualTo(
            lines(
                """
                CLUSTER  EPOCH  REVISION  NODE  ADDRESS          ROLE     READS    LAG
                orders       2        44  n1    n1.example:5432  standby  yes    176 B
                orders       2        44  n2    n2.example:5432  primary  yes        -
                orders       2        44  n3    n3.example:5432  standby  no         -
                """));
    assertThat(TopologyText.formatLine(Answers.topology(), TerminalCapabilities.PLAIN))
        .isEqualTo(
            "orders  epoch 2  revision 44  steady  primary n2 at n2.example:5432  reads (n1)");
  }

  @ParameterizedTest
  @EnumSource(NoActionReason.class)
  void everyReasonToWaitHasASentenceOfItsOwn(NoActionReason reason) {
    boolean isNoWait =
        switch (reason) {
          case NO_ACTION_REASON_NOTHING_TO_DO,
              NO_ACTION_REASON_PRIMARY_HEALTHY,
              NO_ACTION_REASON_UNSPECIFIED,
              UNRECOGNIZED ->
              true;
          default -> false;
        };
    assertThat(NoActionText.describe(reason, "orders").isEmpty()).isEqualTo(isNoWait);
  }

  private static List<String> lines(String text) {
    return text.lines().toList();
  }

  @Test
  void aLossWithinTheLimitIsShownAsKnownAndPossible() {
    FailoverResponse.Builder plan = FailoverResponse.newBuilder();
    plan.getAllowedLossBuilder().setDistanceBytes(1024).setUnseenBytes(2048);
    assertThat(String.join("\n", ForcedFailoverText.format("orders", plan.build())))
        .contains("known loss: 1.0 kB", "possible loss: about 3.0 kB", "slot would be dropped");
  }
}
