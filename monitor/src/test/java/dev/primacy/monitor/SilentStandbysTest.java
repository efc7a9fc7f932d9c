package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.ServerState.Sender;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SilentStandbysTest {

  private final SilentStandbys standbys = new SilentStandbys();

  @Test
  void aStallOfThePrimarysOwnHostIsNoSilence() {
    standbys.observe(List.of(sender(1, 0, 100)), 0);
    standbys.observe(List.of(sender(1, 0, 100)), Duration.ofMinutes(1).toNanos());

    assertThat(standbys.listConnectedWalsenders()).hasSize(1);
  }

  @Test
  void aSilentStandbyCanCountTwiceOnlyForWalThatTooFewHold() {
    Sender ahead = sender(1, 0, 200);
    for (int observation = 0; observation <= 8; observation++) {
      assertThat(standbys.mayCountTwice(2)).isEmpty();
      standbys.observe(
          List.of(ahead, sender(2, 0, 100), sender(3, observation, 100)),
          Duration.ofMillis(250L * observation).toNanos());
    }

    assertThat(standbys.listConnectedWalsenders())
        .extracting(Walsender::applicationName)
        .containsExactly("n3");
    assertThat(standbys.mayCountTwice(1)).isEmpty();
    assertThat(standbys.mayCountTwice(2)).containsExactly(ahead);
  }

  @Test
  void aShutdownDoesNotWaitForAStandbyThatIsFarBehindAnother() {
    standbys.observe(
        List.of(sender(1, 0, 100 << 20), sender(2, 0, 90 << 20), sender(3, 0, 50 << 20)), 0);

    assertThat(standbys.listLostWalsenderPids()).containsExactly(3);
  }

  @Test
  void underHeavyWritesItWaitsForOneThatIsOnlyAMomentBehind() {
    Sender target =
        new Sender(
            2,
            "",
            true,
            sender(2, 0, 50 << 20).row(),
            LagTimes.newBuilder().setFlushMillis(500).build());
    standbys.observe(List.of(sender(1, 0, 100 << 20), target), 0);
    assertThat(standbys.listLostWalsenderPids()).isEmpty();
  }

  private static Sender sender(int pid, int reply, long flushed) {
    Lsn end = new Lsn(flushed);
    return new Sender(
        pid,
        "reply " + reply,
        true,
        new Walsender("n" + pid, true, end, end, end),
        LagTimes.getDefaultInstance());
  }
}
