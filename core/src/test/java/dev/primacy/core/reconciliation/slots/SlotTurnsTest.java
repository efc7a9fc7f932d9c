package dev.primacy.core.reconciliation.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decisions that depend on the turn. The server's WAL ends at 2,000,000. */
class SlotTurnsTest {

  private static final Lsn END = new Lsn(2_000_000);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | server | setting | slot on the upstream | new setting
          usable | standby | '' | usable | own
          already used | standby | own | usable |
          much to replay | behind | '' | usable |
          no news | waiting | own | unknown |
          refused | waiting | own | refused | ''
          refused without a slot | waiting | '' | refused |
          promoted | primary | own | usable | ''
          """)
  void choosesTheSlotToStreamThrough(
      String name, String server, String used, String seen, @Nullable String next) {
    var facts =
        new StreamingSlotPlan.Facts(
            used, Optional.of("own").filter(_ -> seen.equals("usable")), seen.equals("refused"), 0);
    assertThat(new StreamingSlotPlan().decide(facts, turn(server)))
        .map(StreamingSlotPlan.UseSlot::name)
        .isEqualTo(Stream.ofNullable(next).toList());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # server | its wait is known | first round after | then every
          primary | false | 0 | 1000
          standby | false | 400 | 1000
          waiting | false | 50 | 0
          waiting | true | 50 | 1000
          """)
  void hurriesOnlyForAStandbyThatHasBegunToWait(
      String server, boolean known, long delay, long interval) {
    SlotSituation situation = SlotSituation.NONE.withTurn(turn(server));
    assertThat(situation.schedule(turn(server), known))
        .isEqualTo(
            Schedule.every(Duration.ofMillis(interval))
                .rerunOnChange(situation, Duration.ofMillis(delay)));
  }

  @Test
  void aServerThatDoesNotAnswerStaysInItsSituationWithoutRounds() {
    SlotSituation before = SlotSituation.NONE.withTurn(turn("standby"));
    assertThat(before.withTurn(turn("silent"))).isEqualTo(before);
    assertThat(before.schedule(turn("silent"), false).wanted()).isFalse();
    assertThat(before.withTurn(turn("down"))).isEqualTo(SlotSituation.NONE);
  }

  @ParameterizedTest
  @CsvSource({"1999999, 0", "2000000, 1"})
  void aBacklogThatHasJustArrivedDoesNotKeepAStandbyFromItsSlot(long inFlightBytes, int changes) {
    var facts = new StreamingSlotPlan.Facts("", Optional.of("own"), false, inFlightBytes);
    assertThat(new StreamingSlotPlan().decide(facts, turn("behind"))).hasSize(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "it has what the source had a round ago, 2000000, 1, 1",
    "it is further behind,                   3000000, 1, 0",
    "its data may have been replaced since,  2000000, 2, 0"
  })
  void aCloneOfABusySourceCatchesUpToo(String name, long earlier, long incarnation, int released) {
    CloneSlotPlan.Facts facts =
        CloneSlotPlan.Facts.NONE
            .withRound(1, new TreeMap<>(Map.of("slot", new Lsn(earlier))))
            .withRound(incarnation, new TreeMap<>(Map.of("slot", new Lsn(1_000_000_000))));
    assertThat(new CloneSlotPlan(16).decide(facts, turn("standby"))).hasSize(released);
  }

  @Test
  void aCloneKeepsItsSlotUntilItHasCaughtUp() {
    var sourceEnds =
        new TreeMap<>(
            Map.of("behind", Lsn.ZERO, "near", new Lsn(2_000_016), "far", new Lsn(2_000_017)));
    assertThat(
            new CloneSlotPlan(16)
                .decide(CloneSlotPlan.Facts.NONE.withRound(1, sourceEnds), turn("standby")))
        .map(CloneSlotPlan.Release::slot)
        .containsExactly("behind", "near");
  }

  private static Turn turn(String state) {
    ObservedServer server =
        switch (state) {
          case "down" -> new ObservedServer.Down(false);
          case "silent" -> new ObservedServer.Unresponsive("no answer");
          case "primary" ->
              new ObservedServer.Primary(
                  Lineage.FIRST,
                  END,
                  "",
                  Optional.empty(),
                  Epoch.NONE,
                  List.of(),
                  0,
                  0,
                  Lsn.ZERO,
                  false);
          default ->
              new ObservedServer.Standby(
                  new Position(Timeline.FIRST, END),
                  Lineage.FIRST,
                  false,
                  Optional.of(new ObservedServer.Upstream("b:5432", "a_1")),
                  true,
                  Optional.empty(),
                  state.equals("behind") ? Lsn.ZERO : END,
                  Epoch.NONE,
                  state.equals("waiting"),
                  false);
        };
    return new Turn(
        new LocalFacts(OptionalLong.of(1), OptionalLong.of(1), 1, true, server, Optional.empty()),
        new Goal.Enrol(0),
        new MonoTime(0),
        false);
  }
}
