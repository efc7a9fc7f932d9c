package dev.primacy.core.reconciliation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ReconciliationRunnerTest {
  private static final Schedule EACH_SECOND = Schedule.every(Duration.ofSeconds(1));

  private record Step(ChangeKind kind) implements Change {}

  private final List<Long> rounds = new ArrayList<>();
  private AgentMode mode = AgentMode.MANAGED;
  private Schedule schedule = EACH_SECOND;
  private final ReconciliationRunner runner =
      new ReconciliationRunner(
          new Gate() {
            @Override
            public <E extends Exception> boolean run(ChangeKind kind, Action<E> action)
                throws IOException, E {
              boolean allowed = kind.isAllowedIn(mode);
              if (allowed) {
                action.run();
              }
              return allowed;
            }
          });

  @Test
  void runsAtOnceAndThenOnceInEachInterval() {
    runner.addCheck(_ -> schedule, this::record);
    runAt(0, 999, 1000, 5000, 5999);
    assertThat(rounds).containsExactly(0L, 1000L, 5000L);
  }

  @Test
  void aShorterIntervalCountsFromTheLastRound() {
    runner.addCheck(_ -> schedule, this::record);
    runAt(0);
    schedule = Schedule.every(Duration.ofMillis(100));
    runAt(99, 100);
    assertThat(rounds).containsExactly(0L, 100L);
  }

  @Test
  void aNewSituationWaitsOnlyForItsDelay() {
    runner.addCheck(_ -> schedule, this::record);
    runAt(0);
    schedule = EACH_SECOND.rerunOnChange("standby");
    runAt(1, 2);
    schedule = EACH_SECOND.rerunOnChange("primary", Duration.ofMillis(400));
    runAt(2000, 2399, 2400);
    assertThat(rounds).containsExactly(0L, 1L, 2400L);
  }

  @Test
  void timeGoesOnWhileNoRoundIsWanted() {
    runner.addCheck(_ -> schedule, this::record);
    runAt(0);
    schedule = EACH_SECOND.onlyIf(false);
    runAt(1000);
    schedule = EACH_SECOND;
    runAt(1001);
    assertThat(rounds).containsExactly(0L, 1001L);
  }

  @Test
  void aRoundStaysDueWhileItsWorkerIsBusy() throws Exception {
    Queue<Worker.Round> running = new ArrayDeque<>();
    runner.addCheck(
        _ -> schedule, this::record, (_, round) -> running.isEmpty() && running.add(round));
    runAt(0, 1000);
    running.remove().run();
    runAt(1001);
    running.remove().run();
    assertThat(rounds).containsExactly(0L, 1001L);
  }

  @Test
  void aFailureEndsOnlyItsOwnTurn() {
    runner.addCheck(
        _ -> schedule,
        _ -> {
          throw new IOException("disk full");
        });
    runner.addCheck(_ -> schedule, this::record);
    assertThat(runner.run(turnAt(0))).contains("disk full");
    runAt(1);
    assertThat(rounds).containsExactly(1L);
  }

  @Test
  void aBugIsNotTakenForAFailureOfTheServer() {
    runner.addCheck(_ -> {
      throw new IllegalStateException("a bug");
    });
    assertThatThrownBy(() -> runner.run(turnAt(0))).hasMessage("a bug");
  }

  @Test
  void jobsThatFailInEachTurnStarveNoOtherAndGetTheirPlacesBack() {
    List<String> broken = new ArrayList<>(List.of("a", "b"));
    StringBuilder order = new StringBuilder();
    for (String name : List.of("a", "b", "c")) {
      runner.addCheck(_ -> {
        order.append(name);
        if (broken.contains(name)) {
          throw new IOException(name);
        }
      });
    }
    for (int turn = 0; turn < 6; turn++) {
      if (turn == 4) {
        broken.clear();
      }
      assertThat(runner.run(turnAt(turn)).isPresent()).isEqualTo(turn < 4);
      order.append(' ');
    }
    assertThat(order).hasToString("a b ca cb cab abc ");
  }

  @Test
  void aPauseThatBeginsDuringARoundRefusesEachLaterChangeByItsKind() {
    List<ChangeKind> made = new ArrayList<>();
    runner.add(
        new Plan<List<ChangeKind>, Step>() {
          @Override
          public Schedule schedule(Turn turn) {
            return schedule;
          }

          @Override
          public List<Step> decide(List<ChangeKind> kinds, Turn turn) {
            return kinds.stream().map(Step::new).toList();
          }
        },
        new Resource<>() {
          @Override
          public List<ChangeKind> read(Turn turn) {
            return List.of(ChangeKind.SETTINGS, ChangeKind.SLOTS, ChangeKind.STATE_FILES);
          }

          @Override
          public void apply(Step step) {
            made.add(step.kind());
            mode = AgentMode.PAUSED;
          }
        });
    runAt(0);
    assertThat(made).containsExactly(ChangeKind.SETTINGS, ChangeKind.STATE_FILES);
  }

  @Test
  void hostSettingsAreReviewedSoonAfterAReloadAndAtOnceAfterAChange() {
    runner.add(
        turn -> RepairPlan.ofHostSettings(toMillis(turn) == 6000, rounds.isEmpty() ? 0 : 1),
        new RecordedRepair());
    runOnPrimaryAt(0, 300, 400, 699, 700, 5699, 5700, 5999, 6000);
    assertThat(rounds).containsExactly(300L, 700L, 5700L, 6000L);
  }

  @Test
  void aPlanWithAConditionKeepsItsOwnSchedule() {
    runner.addIf(
        turn -> toMillis(turn) >= 500, RepairPlan.ofHostSettings(false, 0), new RecordedRepair());
    runOnPrimaryAt(0, 300, 500, 501, 5500);
    assertThat(rounds).containsExactly(500L, 5500L);
  }

  private final class RecordedRepair implements Resource<Boolean, RepairPlan.Repair> {
    @Override
    public Boolean read(Turn turn) {
      return true;
    }

    @Override
    public void apply(RepairPlan.Repair repair) {
      record(repair.turn());
    }
  }

  private void runOnPrimaryAt(long... millis) {
    LocalFacts facts = FactsBuilder.facts(PrimaryBuilder.aPrimary().build()).build();
    for (long at : millis) {
      runner.run(new Turn(facts, new Goal.Detached(), turnAt(at).now(), false));
    }
  }

  private static long toMillis(Turn turn) {
    return turn.now().nanos() / 1_000_000;
  }

  private void record(Turn turn) {
    rounds.add(toMillis(turn));
  }

  private void runAt(long... millis) {
    for (long at : millis) {
      assertThat(runner.run(turnAt(at))).isEmpty();
    }
  }

  private static Turn turnAt(long millis) {
    var facts =
        new LocalFacts(
            OptionalLong.empty(),
            OptionalLong.empty(),
            0,
            true,
            new ObservedServer.Absent(),
            Optional.empty());
    return new Turn(facts, new Goal.Detached(), new MonoTime(millis * 1_000_000), false);
  }
}
