package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.OperationProblem;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationProblem.Kind;
import dev.primacy.core.operation.OperationRecord;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class OperationMapperTest {

  private static final NodeId NODE = new NodeId("a");

  @ParameterizedTest
  @EnumSource
  void everyProblemOfTheLogReachesOperatorsWithItsValues(Kind kind) {
    OperationProblem shown =
        OperationMapper.write(
                with(
                    new dev.primacy.core.operation.OperationProblem(
                        kind, Optional.of(Verdict.NO_LOCAL_ANSWER), 17, List.of(NODE))))
            .getProblem();
    assertThat(shown.getKind().name()).endsWith("_KIND_" + kind.name());
    assertThat(shown.getVerdict()).isEqualTo(dev.primacy.api.v1.Verdict.VERDICT_NO_LOCAL_ANSWER);
    assertThat(shown.getBytes()).isEqualTo(17);
    assertThat(shown.getNodesList()).containsExactly("a");
  }

  private static OperationRecord with(dev.primacy.core.operation.OperationProblem problem) {
    return new OperationRecord(
        1,
        new Epoch(2),
        new EpochCause(NODE, Verdict.REPLACED_ON_REQUEST, List.of()),
        Optional.empty(),
        0,
        Optional.empty(),
        OperationRecord.Outcome.ABORTED,
        0,
        List.of(),
        Optional.of(problem),
        Optional.empty(),
        List.of());
  }
}
