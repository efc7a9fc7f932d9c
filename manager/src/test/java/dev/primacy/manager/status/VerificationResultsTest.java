package dev.primacy.manager.status;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_CANCELLED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_FAILED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.BackupStatus;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.VerificationPhase;
import dev.primacy.api.v1.Verifications;
import dev.primacy.monitor.NewestVerifications;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class VerificationResultsTest {

  private static final Optional<Duration> MAX_AGE = Optional.of(Duration.ofMillis(100));

  @Test
  void aFailureCountsUntilALaterSuccessOnAnyNode() {
    Verifications failure = own(2, VERIFICATION_PHASE_FAILED);
    assertThat(status(0, failure, own(1, VERIFICATION_PHASE_SUCCEEDED)).getFailed()).isTrue();
    assertThat(status(0, failure, own(3, VERIFICATION_PHASE_CANCELLED)).getFailed()).isTrue();
    assertThat(status(0, own(3, VERIFICATION_PHASE_SUCCEEDED), failure).getFailed()).isFalse();
  }

  @Test
  void aMissingOrOldSuccessIsOverdue() {
    Verifications newer = own(50, VERIFICATION_PHASE_SUCCEEDED);
    assertThat(status(0).getOverdue()).isTrue();
    assertThat(status(150, newer, own(1, VERIFICATION_PHASE_SUCCEEDED)).getOverdue()).isFalse();
    assertThat(status(151, newer).getOverdue()).isTrue();
  }

  private static BackupStatus status(long now, Verifications... agents) {
    return VerificationResults.buildStatus(
            NewestVerifications.find(List.of(agents), _ -> true), MAX_AGE, now)
        .build();
  }

  private static Verifications own(long at, VerificationPhase phase) {
    return Verifications.newBuilder()
        .setOwn(Verification.newBuilder().setId(at).setEndedAtMillis(at).setPhase(phase))
        .build();
  }
}
