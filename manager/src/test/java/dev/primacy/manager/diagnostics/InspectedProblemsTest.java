package dev.primacy.manager.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Severity;
import dev.primacy.core.id.ClusterId;
import dev.primacy.manager.diagnostics.InspectedProblems.Inspection;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class InspectedProblemsTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final ClusterId ORDERS = new ClusterId("orders");
  private static final Diagnostic PROBLEM =
      Diagnostic.newBuilder().setSeverity(Severity.SEVERITY_PROBLEM).build();

  private final InspectedProblems problems = new InspectedProblems();

  @Test
  void aClusterIsInspectedOftenOnlyWhileItHasAProblem() {
    problems.put(ORDERS, new Inspection(List.of(PROBLEM), true));
    assertThat(countInspectionsInTenRounds()).isEqualTo(10);

    Diagnostic warning = PROBLEM.toBuilder().setSeverity(Severity.SEVERITY_WARNING).build();
    problems.put(ORDERS, new Inspection(List.of(warning), true));
    assertThat(countInspectionsInTenRounds()).isEqualTo(1);
  }

  @Test
  void aNewLeaderInspectsInItsFirstRound() {
    assertThat(problems.beginRound(List.of(ORDERS))).containsExactly(ORDERS);
  }

  @Test
  void anInspectionThatEndedBeforeAFenceTestIsRepeatedInTheNextRound() {
    problems.put(ORDERS, new Inspection(List.of(), false));
    assertThat(problems.beginRound(List.of(ORDERS))).containsExactly(ORDERS);
  }

  @Test
  void aFormerLeaderForgetsWhatItNoLongerInspects() {
    problems.put(ORDERS, new Inspection(List.of(PROBLEM), true));
    assertThat(problems.beginRound(List.of())).isEmpty();
    assertThat(problems.get(ORDERS)).isEmpty();
  }

  @Test
  void theTimerFindsAProblemAndItsEndInSpiteOfABugInAnotherCluster() {
    List<Diagnostic> present = new CopyOnWriteArrayList<>(List.of(PROBLEM));
    BackgroundTask timer =
        problems.startInspecting(
            Duration.ofMillis(1),
            () -> List.of(new ClusterId("broken"), ORDERS),
            id -> {
              if (!id.equals(ORDERS)) {
                throw new IllegalStateException("a bug");
              }
              return new Inspection(present, true);
            });
    try {
      await().atMost(LIMIT).until(() -> problems.get(ORDERS).contains(PROBLEM));
      present.clear();
      await().atMost(LIMIT).until(() -> problems.get(ORDERS).isEmpty());
    } finally {
      timer.cancel();
    }
  }

  private int countInspectionsInTenRounds() {
    return Stream.generate(() -> problems.beginRound(List.of(ORDERS)))
        .limit(10)
        .mapToInt(List::size)
        .sum();
  }
}
