package dev.primacy.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class FailureTextTest {

  @Test
  void aLongMessageIsTruncatedAndOverflowsNoStack() {
    assertThat(FailureText.describe(new IOException("a.".repeat(100_000))))
        .hasSizeLessThan(5000)
        .endsWith("more characters)");
  }
}
