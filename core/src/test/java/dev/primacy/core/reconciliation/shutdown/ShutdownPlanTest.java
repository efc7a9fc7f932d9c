package dev.primacy.core.reconciliation.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each shutdown waits for one process, whatever the agent does. It is watched for 100 s. */
class ShutdownPlanTest {

  private static final MonoTime START = new MonoTime(0);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | stage | process | circumstances | the first time of each action, in ms
          deaf session | SESSIONS | app orders idle | - | TERMINATE=3000, STOP_IMMEDIATELY=10000
          smart shutdown | SESSIONS | app orders idle | smart | MAKE_FAST=3000, TERMINATE=6000, STOP_IMMEDIATELY=13000
          host that stalls for 9 s at a time | SESSIONS | app orders idle | stalls | TERMINATE=27000, STOP_IMMEDIATELY=90000
          frozen | FROZEN | postmaster | - | RESUME=3000, STOP_IMMEDIATELY=10000
          logical consumer | WALSENDERS | walsender cdc START_REPLICATION | works | TERMINATE=400, STOP_IMMEDIATELY=69800
          long checkpoint | CHECKPOINT | checkpointer | works | ''
          hung checkpoint | CHECKPOINT | checkpointer | smart | STOP_IMMEDIATELY=10000
          silent standby | STANDBYS_AND_ARCHIVER | walsender r streaming | - | TERMINATE=3000, STOP_IMMEDIATELY=10000
          standby that was gone before | STANDBYS_AND_ARCHIVER | walsender r streaming | dispensable | TERMINATE=0, STOP_IMMEDIATELY=10000
          slow standby | STANDBYS_AND_ARCHIVER | walsender r streaming | works | TERMINATE=62800, STOP_IMMEDIATELY=69800
          hung archiver | STANDBYS_AND_ARCHIVER | archiver | - | STOP_IMMEDIATELY=10000
          """)
  void takesItsStepsInTime(
      String name, ShutdownWait.Stage stage, String title, String given, String expected) {
    ShutdownProgress progress =
        new ShutdownProgress(1, !given.equals("smart"), _ -> given.equals("dispensable"), START);
    SortedMap<ShutdownPlan.Action, Long> first = new TreeMap<>();
    for (long millis = 0; millis < 100_000; millis += given.equals("stalls") ? 9000 : 200) {
      Turn turn =
          new Turn(facts(1), new Goal.Enrol(0), START.plus(Duration.ofMillis(millis)), false);
      ShutdownWait wait =
          new ShutdownWait(
              stage,
              List.of(new ShutdownWait.Child(7, title)),
              List.of(given.equals("works") ? "at " + millis : ""));
      for (ShutdownPlan.Step step :
          new ShutdownPlan(Safeguards.ALL).decide(progress.measure(wait, turn.now()), turn)) {
        Optional<String> _ = progress.recordStep(step);
        first.putIfAbsent(step.action(), millis);
      }
    }
    assertThat(first).hasToString("{" + expected + "}");
    assertThat(progress.addTo(facts(0)).stopHeldUpBy()).startsWith("'" + title + "' (PID 7)");
  }

  @Test
  void managersWaitOnlyForAShutdownThatCanStillEnd() {
    ShutdownProgress progress = new ShutdownProgress(1, true, _ -> false, START);
    assertThat(progress.addTo(facts(1)).isStopping()).isTrue();
    assertThat(progress.addTo(facts(0)).isStopping()).isFalse();
    assertThat(progress.belongsTo(facts(2))).isFalse();
    progress.setFailed(true);
    assertThat(progress.addTo(facts(1)).isStopping()).isFalse();
  }

  private static LocalFacts facts(long incarnation) {
    return new LocalFacts(
        OptionalLong.of(1),
        OptionalLong.of(1),
        incarnation,
        true,
        incarnation == 0
            ? new ObservedServer.Down(false)
            : new ObservedServer.Unresponsive("stopping"),
        Optional.empty());
  }
}
