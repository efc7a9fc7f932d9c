package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.UnprovenRule;
import org.junit.jupiter.api.Test;

/** Tests what the dry run of a forced failover says if it has no figure for the loss. */
final class UnknownLossTextTest {
  private final FailoverResponse.Builder plan =
      FailoverResponse.newBuilder()
          .setFrom("a")
          .setTo("b")
          .addGaps(UnprovenRule.getDefaultInstance());

  @Test
  void aStoppedTargetIsNamedAsTheReason() {
    plan.setSeen(Position.newBuilder().setLsn("0/90"));
    assertThat(format()).contains("b is stopped").doesNotContain("no manager knows");
  }

  @Test
  void theKnownPartIsShown() {
    plan.setLacksAtLeastBytes(40);
    assertThat(format()).contains("no manager knows", "at least 40: --accept-data-loss");
  }

  private String format() {
    return String.join("\n", ForcedFailoverText.format("orders", plan.build()));
  }
}
