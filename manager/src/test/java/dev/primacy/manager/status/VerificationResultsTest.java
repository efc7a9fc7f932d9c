package dev.primacy.manager.status;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_CANCELLED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_FAILED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.BackupStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.VerificationPhase;
import dev.primacy.api.v1.Verifications;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.monitor.NewestVerifications;
import dev.primacy.os.WallClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

  @Test
  void aSiteThatTakesTheWritesGetsTheWholeTime() {
    Duration sincePromotion = Duration.ofMillis(WallClock.millis()); // the builder's clock is at 0

    assertThat(isOverdueAfterPromotion(sincePromotion.plusDays(1))).isFalse();
    assertThat(isOverdueAfterPromotion(sincePromotion.minusDays(1))).isTrue();
  }

  private static boolean isOverdueAfterPromotion(Duration maxAge) {
    ClusterBuilder site = Sites.withSource(Sites.aStandbyCluster(), "nobody");
    PostgresConfiguration before = site.state().configuration().postgres();
    var backup =
        new BackupSettings(
            Optional.empty(), Duration.ofMinutes(5), Optional.empty(), Optional.of(maxAge));
    var promotion =
        (SitePreflight.Result.Passed) new SitePreflight(site.view()).checkPromotion(true);
    site.apply(
            new ReplicatedCommand.ChangeConfiguration(
                site.state().policy(), before.with(backup, before.cloning())))
        .apply(promotion.command());
    return VerificationResults.buildStatus(
            site.view(), Map.of(new NodeId("a"), ServerDetails.getDefaultInstance()))
        .orElseThrow()
        .getOverdue();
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
