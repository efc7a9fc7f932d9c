package dev.primacy.agent.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.QueryActivity;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.monitor.ActivityInspector;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests queries about the agent's own server, which run in their own threads. */
final class ActivityResponderTest {

  private final BlockingQueue<ActivityFound> answers = new ArrayBlockingQueue<>(10);

  private static QueryActivity question(long number) {
    return QueryActivity.newBuilder().setQuestion(number).build();
  }

  private ActivityFound next() throws InterruptedException {
    ActivityFound answer = answers.poll(10, TimeUnit.SECONDS);
    assertThat(answer).isNotNull();
    return answer;
  }

  @Test
  void theAnswerCarriesTheQuestion() throws InterruptedException {
    new ActivityResponder(
            () -> new ActivityInspector.Result.Found(ServerActivity.getDefaultInstance()),
            answers::add)
        .handle(question(7));
    ActivityFound answer = next();
    assertThat(answer.getQuestion()).isEqualTo(7);
    assertThat(answer.hasFound()).isTrue();
  }

  @Test
  void whatCouldNotBeFoundOutIsAnsweredToo() throws InterruptedException {
    new ActivityResponder(() -> new ActivityInspector.Result.Failed("full"), answers::add)
        .handle(question(7));
    assertThat(next())
        .isEqualTo(ActivityFound.newBuilder().setQuestion(7).setError("full").build());
  }

  @Test
  void whoAsksDoesNotWaitAndFewAreUnderWayAtOnce() throws InterruptedException {
    CountDownLatch hung = new CountDownLatch(1);
    ActivityResponder inspections =
        new ActivityResponder(
            () -> {
              awaitQuietly(hung);
              return new ActivityInspector.Result.Found(ServerActivity.getDefaultInstance());
            },
            answers::add);
    for (int i = 1; i <= 5; i++) {
      inspections.handle(question(i));
    }
    assertThat(answers).isEmpty();
    hung.countDown();
    assertThat(next().getQuestion() + next().getQuestion()).isEqualTo(3);
    assertThat(answers).isEmpty();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
