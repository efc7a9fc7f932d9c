package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.ServerState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class IncarnationObservationsTest {

  private final IncarnationObservations observations = new IncarnationObservations();

  @Test
  void nothingIsSettledWhileAReceiverRuns() {
    observations.observe(streaming(100, 100));
    assertThat(observations.findFinalWalEnd(streaming(100, 100))).isEmpty();
  }

  @Test
  void aServerThatWasRestartedIsSettledOnlyWhenAllIsReplayed() {
    ServerState replaying = detached(Optional.empty(), 80, Optional.empty());
    assertThat(observations.findFinalWalEnd(replaying)).isEmpty();
    assertThat(observations.findFinalWalEnd(replaying)).isEmpty();
    ServerState parked = detached(Optional.empty(), 100, Optional.of(100L));
    assertThat(observations.findFinalWalEnd(parked)).hasValue(new Lsn(100));
  }

  @Test
  void whatWasReceivedCountsWhateverIsReplayedOfIt() {
    observations.observe(streaming(103, 90));
    ServerState replaying = detached(Optional.of(103L), 90, Optional.empty());
    assertThat(observations.findFinalWalEnd(replaying)).hasValue(new Lsn(103));
    assertThat(observations.findFinalWalEnd(detached(Optional.of(103L), 100, Optional.of(100L))))
        .hasValue(new Lsn(103));
  }

  @Test
  void aReceiverThatComesBackUnsettlesIt() {
    observations.observe(streaming(100, 100));
    assertThat(observations.findFinalWalEnd(detached(Optional.of(100L), 100, Optional.of(100L))))
        .isPresent();
    assertThat(observations.findFinalWalEnd(streaming(100, 100))).isEmpty();
    assertThat(observations.findFinalWalEnd(detached(Optional.of(120L), 120, Optional.of(120L))))
        .hasValue(new Lsn(120));
  }

  @Test
  void anArchiveMayStillBringMore() {
    assertThat(observations.findFinalWalEnd(restoring(90, 100))).isEmpty();
  }

  @Test
  void aNewIncarnationDiscardsEarlierObservations() {
    observations.resetIfNew(1);
    observations.observe(streaming(103, 90));
    assertThat(observations.heardMillisAgo()).isPresent();
    assertThat(observations.resetIfNew(2)).isTrue();
    assertThat(observations.heardMillisAgo()).isEmpty();
    neverSettles(detached(Optional.empty(), 90, Optional.empty()));
  }

  @Test
  void theReceivedPositionFallsBackAfterAnAttach() {
    observations.observe(streaming(103, 90));
    observations.forgetWalEnd();
    neverSettles(detached(Optional.of(64L), 90, Optional.empty()));
  }

  @Test
  void whatWasReceivedCountsAlsoWhereNobodyLookedMeanwhile() {
    ServerState paused = detached(Optional.of(103L), 90, Optional.empty());
    assertThat(observations.findFinalWalEnd(paused)).hasValue(new Lsn(103));
  }

  @Test
  void walReceivedBetweenObservationsCountsWhileReplayIsPaused() {
    ServerState before = detached(Optional.of(100L), 100, Optional.of(100L));
    assertThat(observations.findFinalWalEnd(before)).hasValue(new Lsn(100));
    ServerState paused = detached(Optional.of(120L), 100, Optional.empty());
    assertThat(observations.findFinalWalEnd(paused)).hasValue(new Lsn(120));
  }

  @Test
  void whatAnArchiveBroughtIsKnownOnlyWhenItIsReplayed() {
    observations.observe(restoring(100, 100));
    neverSettles(detached(Optional.of(100L), 100, Optional.empty()));
    // At the first observation that finds it parked, the startup process may still be about to use
    // the
    // archive.
    ServerState parked = detached(Optional.of(100L), 160, Optional.of(160L));
    assertThat(new IncarnationObservations().findFinalWalEnd(parked)).isPresent();
    observations.forgetWalEnd();
    assertThat(observations.findFinalWalEnd(parked)).isEmpty();
    Awaitility.await().until(() -> observations.findFinalWalEnd(parked).isPresent());
    assertThat(observations.findFinalWalEnd(parked)).hasValue(new Lsn(160));
  }

  @Test
  void tellsWhatItWaitsForOnlyWhereItWaits() {
    ServerState delayed = heldUp(Optional.empty());
    assertThat(observations.findFinalWalEnd(delayed)).isEmpty();
    assertThat(observations.explainUnknownWalEnd(delayed))
        .hasValueSatisfying(t -> assertThat(t).contains("recovery_min_apply_delay"));
    ServerState received = heldUp(Optional.of(new Lsn(120)));
    assertThat(observations.findFinalWalEnd(received)).hasValue(new Lsn(120));
    assertThat(observations.explainUnknownWalEnd(received)).isEmpty();
  }

  private void neverSettles(ServerState state) {
    Awaitility.await()
        .during(Duration.ofMillis(80))
        .atMost(Duration.ofSeconds(5))
        .until(() -> observations.findFinalWalEnd(state).isEmpty());
  }

  private static ServerState heldUp(Optional<Lsn> received) {
    return state(received, 90, Optional.empty(), Optional.of(ReplayBlockReason.DELAYED), false, "");
  }

  private static ServerState restoring(long received, long replayed) {
    return state(
        Optional.of(new Lsn(received)),
        replayed,
        Optional.of(replayed),
        Optional.empty(),
        false,
        "cp /archive/%f %p");
  }

  private static ServerState streaming(long received, long replayed) {
    return state(
        Optional.of(new Lsn(received)), replayed, Optional.empty(), Optional.empty(), true, "");
  }

  private static ServerState detached(
      Optional<Long> received, long replayed, Optional<Long> parkedAt) {
    return state(received.map(Lsn::new), replayed, parkedAt, Optional.empty(), false, "");
  }

  private static ServerState state(
      Optional<Lsn> received,
      long replayed,
      Optional<Long> parkedAt,
      Optional<ReplayBlockReason> heldUp,
      boolean streaming,
      String restoreCommand) {
    return new ServerState(
        true,
        OptionalInt.empty(),
        Lsn.ZERO,
        received,
        new Lsn(replayed),
        streaming,
        streaming ? OptionalInt.of(1) : OptionalInt.empty(),
        streaming ? Optional.of(5L) : Optional.empty(),
        parkedAt.map(Lsn::new),
        heldUp,
        new ServerState.Settings("", "", restoreCommand, true, 16 << 20, 0, true, "15.8"),
        "",
        List.of());
  }
}
