package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Verdict;
import org.junit.jupiter.api.Test;

final class ApiEnumsTest {

  /** To load the class is the check, because it compares the constants of every pair of enums. */
  @Test
  void everyEnumHasTheSameConstantsInTheApi() {
    assertThat(ApiEnums.VERDICT.write(Verdict.CUT_OFF))
        .isEqualTo(dev.primacy.api.v1.Verdict.VERDICT_CUT_OFF);
  }
}
