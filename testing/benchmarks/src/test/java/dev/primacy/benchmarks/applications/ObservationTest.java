package dev.primacy.benchmarks.applications;

import static dev.primacy.benchmarks.applications.Attempt.Outcome.COMMITTED;
import static dev.primacy.benchmarks.applications.Attempt.Outcome.FIRST_STATEMENT_FAILED;
import static dev.primacy.benchmarks.applications.Attempt.Outcome.LOGIN_FAILED;
import static dev.primacy.benchmarks.applications.Attempt.Outcome.OPEN_TRANSACTION_FAILED;
import static dev.primacy.benchmarks.applications.Attempt.Outcome.UNANSWERED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.benchmarks.applications.Attempt.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks how the attempts of clients become figures. The fault is at second 20. */
final class ObservationTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Attempt BEFORE = attempt(1, 18, 19, COMMITTED);

  @Test
  void aWriterThatGoesOnDoesNotHideTheGapOfAnother() {
    List<Attempt> lucky = List.of(BEFORE, attempt(1, 20, 21, COMMITTED));
    List<Attempt> unlucky =
        List.of(
            BEFORE,
            attempt(2, 19, 24, OPEN_TRANSACTION_FAILED),
            attempt(3, 24, 26, LOGIN_FAILED),
            attempt(4, 26, 28, LOGIN_FAILED),
            attempt(1, 28, 31, COMMITTED),
            attempt(1, 31, 32, COMMITTED));

    Losses losses = count(List.of(lucky, unlucky), List.of());

    assertThat(losses).isEqualTo(new Losses(Duration.ofSeconds(12), true, 1, 0, 2, 0, 0, 0, 0, 0));
    assertThat(losses.isUnacceptable()).isFalse();
  }

  @Test
  void gapsAndErrorsBeforeTheFaultDoNotCount() {
    List<Attempt> client =
        List.of(attempt(2, 0, 9, LOGIN_FAILED), BEFORE, attempt(1, 20, 21, COMMITTED));

    assertThat(count(List.of(client), List.of(client)))
        .isEqualTo(new Losses(Duration.ofSeconds(2), true, 0, 0, 0, 0, 1, 0, 0, 0));
  }

  @Test
  void aWriterWithoutAnAnswerHangsAlthoughItHasNoError() {
    Losses losses = count(List.of(List.of(BEFORE, attempt(2, 19, 80, UNANSWERED))), List.of());

    assertThat(losses).isEqualTo(new Losses(Duration.ofSeconds(61), false, 0, 0, 0, 0, 0, 1, 0, 0));
    assertThat(losses.isUnacceptable()).isTrue();
  }

  @Test
  void anIdleConnectionIsCutIfItsNextUseFailsOrHangs() {
    List<List<Attempt>> idle =
        List.of(
            List.of(BEFORE, attempt(1, 50, 51, COMMITTED)),
            List.of(BEFORE, attempt(2, 50, 51, FIRST_STATEMENT_FAILED)),
            List.of(BEFORE, attempt(3, 50, 81, UNANSWERED)));

    assertThat(count(List.of(List.of(BEFORE)), idle))
        .isEqualTo(new Losses(Duration.ZERO, true, 0, 0, 0, 2, 3, 1, 0, 0));
  }

  @Test
  void aWriteThatAStandbyRefusesIsUnacceptable() {
    Attempt refused = new Attempt(2, 21 * SECOND, 22 * SECOND, FIRST_STATEMENT_FAILED, "25006", "");

    Losses losses =
        count(List.of(List.of(BEFORE, refused, attempt(1, 22, 23, COMMITTED))), List.of());

    assertThat(losses).isEqualTo(new Losses(Duration.ofSeconds(4), true, 0, 1, 0, 0, 0, 0, 1, 0));
    assertThat(losses.isUnacceptable()).isTrue();
  }

  @Test
  void aRowFromBeforeTheFaultCanBeMissingToo() {
    List<Attempt> client = List.of(attempt(7, 1, 2, COMMITTED), BEFORE);

    Losses losses = count(List.of(client), List.of(client));

    assertThat(losses.missingRows()).isEqualTo(2);
    assertThat(losses.isUnacceptable()).isTrue();
  }

  /** The primary has only row 1. */
  private static Losses count(List<List<Attempt>> writers, List<List<Attempt>> idle) {
    return new Observation(20 * SECOND, writers, idle).countLosses(Set.of(1L));
  }

  private static Attempt attempt(long row, int began, int ended, Outcome outcome) {
    return new Attempt(row, began * SECOND, ended * SECOND, outcome, "", "");
  }
}
