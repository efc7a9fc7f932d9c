package dev.primacy.agent.clients.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.id.Epoch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PrimaryEvidenceTest {
  private final PrimaryEvidence evidence = new PrimaryEvidence();

  @ParameterizedTest
  @CsvSource({"3, true, true", "3, false, false", "4, true, false"})
  void withoutACommitOnlyTheConfirmedPrimaryOfTheEpochPasses(
      long epoch, boolean confirmed, boolean passes) {
    NodeStanding reported =
        NodeStanding.newBuilder().setEpoch(epoch).setConfirmedPrimary(confirmed).build();
    try (ScheduledExecutorService manager = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          manager.scheduleAtFixedRate(
              () -> evidence.onConfirmation(reported), 0, 50, TimeUnit.MILLISECONDS);

      assertThat(evidence.isCurrent(new Epoch(3), () -> {})).isEqualTo(passes);
    }
  }

  @Test
  void onlyACommitThatBeganAfterTheQuestionCounts() {
    long before = System.nanoTime() - 1;

    assertThat(evidence.isCurrent(new Epoch(3), () -> evidence.onCommit(before))).isFalse();
    assertThat(evidence.isCurrent(new Epoch(3), () -> evidence.onCommit(System.nanoTime())))
        .isTrue();
  }
}
