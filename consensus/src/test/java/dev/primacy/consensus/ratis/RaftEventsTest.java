package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.Recorder;
import dev.primacy.consensus.ReplicatedLog.Published;
import dev.primacy.consensus.storage.TestGroup;
import dev.primacy.core.id.ManagerId;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RaftEventsTest {

  private static final Optional<ManagerId> M1 = Optional.of(new ManagerId("m1"));

  private final RaftEvents<Long> events = new RaftEvents<>("m1");
  private final Recorder<Long> heard = new Recorder<>();

  @AfterEach
  void close() {
    events.close();
  }

  @Test
  void tellsInOrderAndOnlyWhatIsNew() throws InterruptedException {
    events.addListener(heard);

    events.postLeaderChanged(M1);
    events.postLeadershipGained(3);
    events.postLeadershipGained(3);
    events.postLeaderChanged(M1);
    events.postLeadershipLost();
    events.postLeadershipLost();
    events.postLeaderChanged(Optional.empty());
    awaitDelivery();

    assertThat(heard.heard)
        .containsExactly("leader nobody", "leader m1", "leads 3", "follows", "leader nobody");
  }

  @Test
  void aNewTermOfTheSameLeaderEndsTheOldOneFirst() throws InterruptedException {
    events.addListener(heard);

    events.postLeadershipGained(3);
    events.postLeadershipGained(5);
    awaitDelivery();

    assertThat(heard.heard).containsExactly("leader nobody", "leads 3", "follows", "leads 5");
  }

  /**
   * Ratis calls from several threads: a late word of an old leadership may come after the new one.
   */
  @Test
  void aWronglyReportedLeadershipIsCorrected() throws InterruptedException {
    events.addListener(heard);

    events.postLeadershipGained(3);
    events.postLeadershipLost();
    events.correctLeadership(() -> OptionalLong.of(3));
    events.correctLeadership(() -> OptionalLong.of(3));
    events.correctLeadership(OptionalLong::empty);
    awaitDelivery();

    assertThat(heard.heard)
        .containsExactly("leader nobody", "leads 3", "follows", "leads 3", "follows");
  }

  @Test
  void ofManyStatesInARowTheLastIsDelivered() throws InterruptedException {
    events.addListener(heard);

    for (long i = 1; i <= 100_000; i++) {
      events.postApplied(new Published<>(i, i, 1));
    }
    awaitDelivery();

    assertThat(heard.state).isEqualTo(100_000);
    assertThat(heard.failure).isEmpty();
  }

  @Test
  void theFirstFailureIsDeliveredOnceAlsoToLateListeners() {
    events.addListener(heard);
    events.reportFailure("one");
    events.reportFailure("two");
    Recorder<Long> late = new Recorder<>();
    events.addListener(late);

    awaitFailure(heard, "one");
    awaitFailure(late, "one");
    assertThat(heard.heard).containsOnlyOnce("failed");
  }

  @Test
  void aListenerThatHangsEndsTheLogInsteadOfFillingTheMemory() {
    CountDownLatch never = new CountDownLatch(1);
    events.addListener(heard);
    events.run(() -> awaitUnchecked(never));

    for (int i = 0; i < 5000; i++) {
      events.postLeadershipGained(i);
    }

    awaitFailure(heard, "hangs");
    never.countDown();
  }

  @Test
  void aListenerThatThrowsEndsTheLog() {
    events.addListener(heard);
    events.run(() -> {
      throw new IllegalStateException("a bug");
    });

    awaitFailure(heard, "a bug");
  }

  @Test
  void nothingIsDeliveredAfterClose() {
    events.addListener(heard);
    events.close();
    events.reportFailure("closing");

    assertThat(heard.failure).isEmpty();
  }

  private void awaitDelivery() throws InterruptedException {
    CountDownLatch delivered = new CountDownLatch(1);
    events.run(delivered::countDown);
    delivered.await();
  }

  private static void awaitUnchecked(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void awaitFailure(Recorder<Long> recorder, String reason) {
    await()
        .atMost(TestGroup.WAIT_TIMEOUT)
        .until(() -> recorder.failure.filter(f -> f.contains(reason)).isPresent());
  }
}
