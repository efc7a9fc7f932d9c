package dev.primacy.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.OperatorStatement;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OperatorStatementsTest {

  /** An empty column is a number of bytes that is unknown, or was not stated. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          everything is proven                        | true  | true  |    | false |    | true
          nobody states that the primary is down      | false | true  |    | false |    | false
          an operator states that it is down          | false | true  |    | true  |    | true
          no loss is accepted                         | true  | false | 56 | false |    | false
          less than would be lost is accepted         | true  | false | 56 | false | 55 | false
          exactly what would be lost is accepted      | true  | false | 56 | false | 56 | true
          a loss of unknown size needs an acceptance  | true  | false |    | false |    | false
          any acceptance covers one of unknown size   | true  | false |    | false | 0  | true
          one of two statements is missing            | false | false | 56 | false | 56 | false
          the other one is missing                    | false | false | 56 | true  |    | false
          both are given                              | false | false | 56 | true  | 56 | true
          """)
  void sufficeOnlyForWhatTheyCover(
      String situation,
      boolean isFenceable,
      boolean losesNothing,
      @Nullable Long lacks,
      boolean primaryIsDown,
      @Nullable Long accepted,
      boolean suffice) {
    assertThat(
            new OperatorStatement(primaryIsDown, Optional.ofNullable(accepted))
                .isSufficient(isFenceable, losesNothing, Optional.ofNullable(lacks)))
        .as(situation)
        .isEqualTo(suffice);
  }
}
