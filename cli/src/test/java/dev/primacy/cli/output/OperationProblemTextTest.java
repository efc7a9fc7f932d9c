package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.OperationProblemKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.Verdict;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OperationProblemTextTest {

  @Test
  void everyProblemOfAnOperationHasASentenceWithItsValues() {
    OperationRecord.Builder operation =
        OperationRecord.newBuilder().setOutcome(Outcome.OUTCOME_ABORTED);
    operation.getPlannedBuilder().setFrom("n1").setTo("n2");
    Set<String> sentences = new HashSet<>(Set.of(OperationProblemText.describe(operation.build())));
    operation
        .getProblemBuilder()
        .setVerdict(Verdict.VERDICT_NO_LOCAL_ANSWER)
        .setBytes(4711)
        .addNodes("n3")
        .addNodes("n4");
    for (OperationProblemKind kind : OperationProblemKind.values()) {
      if (kind != OperationProblemKind.UNRECOGNIZED) {
        operation.getProblemBuilder().setKind(kind);
        sentences.add(OperationProblemText.describe(operation.build()));
      }
    }
    assertThat(sentences)
        .hasSize(OperationProblemKind.values().length)
        .contains(
            "n2 could not take over",
            "n1 was not healthy: no local answer",
            "n2 still had 4711 bytes to replay",
            "n2 did not receive all that n1 wrote",
            "the managers were lost, and were recovered without n3 n4");
  }

  @ParameterizedTest
  @CsvSource({
    "REBUILD_REASON_NO_DATA,         no data",
    "REBUILD_REASON_DIVERGED,        diverged",
    "REBUILD_REASON_MISSED_RECOVERY, it missed a recovery of the managers or was removed during a clone",
    "REBUILD_REASON_WAL_REMOVED,     the primary has removed WAL that it needs",
    "REBUILD_REASON_REQUESTED,         an operator requested it"
  })
  void everyReasonForARebuildHasItsWords(RebuildReason reason, String words) {
    assertThat(OperationProblemText.describe(reason)).isEqualTo(words);
  }
}
