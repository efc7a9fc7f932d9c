package dev.primacy.agent.local;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Rejoin;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class RejoinWatchTest {
  private static final ObservedServer STARTING = new ObservedServer.Unresponsive("starting");
  private static final ObservedServer OPEN = aStandby().at("1:100").replayed(100).build();

  private final RejoinWatch watch = new RejoinWatch();
  private final ServerDetails.Builder details = ServerDetails.newBuilder();
  private MonoTime now = new MonoTime(0);
  private long incarnation = 1;

  @BeforeEach
  void streamSteadily() {
    var _ = stream(1, 0);
    assertThat(stream(10, 0)).isEmpty();
  }

  @Test
  void estimatesAReplayAndCallsItStalledAfterAMinuteWithoutProgress() {
    incarnation++;
    replay(1, 64);

    Rejoin advancing = replay(50, 48);
    assertThat(advancing.getStep()).isEqualTo(RejoinStep.REJOIN_STEP_REPLAYING);
    assertThat(advancing.getProgress().getMillisLeft()).isEqualTo(150_000);
    assertThat(replay(59, 48).getStalled()).isFalse();
    assertThat(replay(2, 48).getStalled()).isTrue();
    assertThat(replay(1, 32).getStalled()).isFalse();
  }

  @Test
  void aReplayThatBeginsAgainAndAgainIsNoProgress() {
    for (int crash = 0; crash < 20; crash++) {
      incarnation++;
      replay(5, 64);
      replay(5, 48);
    }

    assertThat(replay(1, 48).getStalled()).isTrue();
  }

  @Test
  void aStandbyThatOnlyLosesItsStreamOrFallsBehindDoesNotRejoin() {
    assertThat(stream(1, 500)).isEmpty();

    details.clearReplayPace();
    assertThat(observe(1, OPEN, 0)).isEmpty();
  }

  @Test
  void aStandbyThatIsBehindAfterAPauseRejoins() {
    watch.recordGoal(new Goal.Paused(Goal.Paused.Serving.NOTHING));
    assertThat(stream(600, 900)).isEmpty();

    watch.recordGoal(new Goal.Detached());
    assertThat(stream(1, 900).orElseThrow().getStalled()).isFalse();
    assertThat(stream(50, 800).orElseThrow().getStalled()).isFalse();
  }

  @Test
  void aStandbyThatHasKeptUpDuringAPauseDoesNotRejoin() {
    watch.recordGoal(new Goal.Paused(Goal.Paused.Serving.READS));
    assertThat(stream(600, 0)).isEmpty();

    watch.recordGoal(new Goal.Detached());
    assertThat(stream(1, 0)).isEmpty();
    assertThat(observe(1, new ObservedServer.Unresponsive("frozen"), 0)).isEmpty();
  }

  @Test
  void aRestartedStandbyHasOnlySecondsToConnect() {
    incarnation++;
    details.clearReplayPace();

    assertThat(observe(1, OPEN, 0).orElseThrow().getStalled()).isFalse();
    assertThat(observe(16, OPEN, 0).orElseThrow().getStalled()).isTrue();
  }

  @Test
  void aStandbyCatchesUpOnlyWhileItsLagShrinks() {
    incarnation++;
    var _ = stream(1, 900);
    assertThat(stream(50, 800).orElseThrow().getStalled()).isFalse();
    for (long megabytes = 810; megabytes < 880; megabytes += 10) {
      var _ = stream(10, megabytes);
    }
    assertThat(stream(1, 890).orElseThrow().getStalled()).isTrue();

    assertThat(stream(10, 0)).isEmpty();
  }

  @Test
  void aLagThatHasGrownAtFirstAndNowFallsIsProgress() {
    incarnation++;
    for (long megabytes = 100; megabytes <= 5000; megabytes += 100) {
      var _ = stream(1, megabytes);
    }
    var _ = stream(60, 4900);

    for (long megabytes = 4800; megabytes > 300; megabytes -= 100) {
      assertThat(stream(10, megabytes).orElseThrow().getStalled())
          .as("at %d MB", megabytes)
          .isFalse();
    }
  }

  @Test
  void aLagThatTheManagersDoNotKnowYetIsNoMarkToBeat() {
    incarnation++;
    details.clearReplayPace();
    var _ = observe(1, OPEN, 0);
    details.getReplayPaceBuilder().setStreaming(true);
    for (int replayed : new int[] {50, 90, 50, 90, 50, 90}) {
      var _ = observe(0, aStandby().at("1:100").replayed(replayed).build(), 0);
    }

    var _ = stream(1, 900);
    var _ = stream(50, 800);
    assertThat(stream(50, 700).orElseThrow().getStalled()).isFalse();
  }

  @Test
  void aRewindIsNamedAndAdvancesWithItsBytes() {
    watch.recordEffect(new LocalEffect.Rewind("a:5432", 7));
    for (int megabytes = 1; megabytes < 5; megabytes++) {
      details.getCopyingBuilder().setDoneBytes(megabytes).setTotalBytes(9);
      details.putProgress("rebuild", megabytes);

      Rejoin rejoin = observe(50, new ObservedServer.Absent(), 0).orElseThrow();

      assertThat(rejoin.getStep()).isEqualTo(RejoinStep.REJOIN_STEP_REWINDING);
      assertThat(rejoin.getProgress()).isEqualTo(details.getCopying());
      assertThat(rejoin.getStalled()).isFalse();
    }
    assertThat(observe(61, new ObservedServer.Absent(), 0).orElseThrow().getStalled()).isTrue();
  }

  private Rejoin replay(int afterSeconds, long megabytesLeft) {
    details.clearReplayPace();
    return observe(afterSeconds, STARTING, megabytesLeft << 20).orElseThrow();
  }

  private Optional<Rejoin> stream(int afterSeconds, long megabytesBehind) {
    details.getReplayPaceBuilder().setStreaming(true);
    watch.setWriteLag(megabytesBehind << 20);
    return observe(afterSeconds, OPEN, 0);
  }

  private Optional<Rejoin> observe(int afterSeconds, ObservedServer server, long bytesLeft) {
    now = now.plus(Duration.ofSeconds(afterSeconds));
    return watch.observe(
        FactsBuilder.facts(server).incarnation(incarnation).build(), details, bytesLeft, now);
  }
}
