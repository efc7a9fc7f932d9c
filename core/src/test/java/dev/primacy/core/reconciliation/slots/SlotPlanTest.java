package dev.primacy.core.reconciliation.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A slot is written as {@code name@position:flags}. {@code _b} is the slot of node b, and this node
 * is a. Its WAL ends at 100, its limit is 50, its disk holds 80, and it may have 5 slots. The
 * primary's checkpoint is at 90.
 */
public class SlotPlanTest {

  private static final MonoTime NOW = new MonoTime(0);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # case | slots | circumstances | changes
          a node's slot gets no position | - | - | Create _b
          nothing to do | _b@90 barman@1 | - | -
          removed node | _b _c@90 | - | Drop _c
          removed node that still streams | _b _c@90:active | - | -
          nodes not named yet | _c@90 | unnamed | -
          lost slots | _b:lost __clone_1:lost barman:lost | - | Drop __clone_1, Drop _b
          just given up | - | postponed | -
          archive begins with the oldest WAL | _b | archives | Create __archive 40
          archive without position | _b __archive | archives | Drop __archive
          archive switched off | _b __archive@90 | - | Drop __archive
          the last slot stays free | x y z | archives | Create __archive 40
          briefly absent standby | _b@90:rows | - | -
          long absent standby | _b@90:rows | abandoned | Reset _b 90
          standby that was back meanwhile | _b@90:rows | abandoned returned | -
          standby without its slot | _b@90 | slotless | Advance _b 95
          dead connection on the slot | _b@90:active | holder slotless | TerminateWalsender 1
          live connection on the slot | _b@90:active | holder | -
          successor not in use | _b@90 old@80 | adopted | -
          successor in use | _b@90:active old@80 | adopted | Drop old
          replaced slot is gone | _b@90:active | adopted | ForgetReplaced old
          long absent site | _b site@90:rows | abandoned | Reset site 90
          new standby leader | _a@90 | leads | Drop _a, Create _b, Create site 100
          leader of a source without Primacy | _b | leads plain | -
          leader at a demoted site | _b site@40 barman@60 | leads | Advance site 100
          leader with slots that stand still | _b barman@40 mine@40 | leads plain | Drop barman
          """)
  void plansAPrimary(String name, String slots, String given, String changes) {
    SlotPlan plan =
        new SlotPlan(
            facts(given.contains("leads"), slots, given),
            Optional.empty(),
            goal(given),
            NOW,
            Safeguards.ALL);
    assertThat(format(plan.changes())).isEqualTo(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # case | slots | on the primary | circumstances | changes
          new standby | - | _a@99 __archive@70 barman@60 t@60:temporary | - | Create __archive 70, Create _b 90, Create barman 60
          no room for all | x y z | barman@60 | - | Create _b 90
          never beyond its own WAL | _b@90 | _b@120 barman@120 | - | Advance _b 100, Create barman 100
          original is behind | _b@90 | _b@70 | - | Reset _b 70
          original has no position | _b@90 | _b | - | Discard _b
          former primary holds rows | _b@80:rows | - | - | Advance _b 90, Reset _b 90
          read by a cascading standby | _b@80:active | - | - | -
          made by hand | _b@90 mine@70 other@70 | mine@80 | - | -
          advances even if the drop is refused | _b@90 _c@80 | - | - | Advance _c 90, Drop _c
          dropped on the primary | _b@90 barman@70 | - | dropped | Drop barman
          the primary never had it | _b@90 barman@70 | - | - | -
          archive slot not there yet | _b@90 __archive@70 | - | archives | -
          archive switched off | _b@90 __archive@70 | - | - | Drop __archive
          beyond the limit | _b@90 barman:lost | barman@30 | - | -
          within the limit again | _b@90 barman:lost | barman@60 | - | Discard barman
          beyond the disk | _b@90 | barman@10 | - | -
          replaced, still on the primary | _b@90 old@80 | old@80 | adopted | -
          replaced, gone on the primary | _b@90 old@80 | - | adopted | Drop old
          """)
  void plansAStandby(String name, String slots, String originals, String given, String changes) {
    SlotFacts facts = facts(true, slots, given);
    Optional<OriginalSlots> primary = Optional.of(originals(originals, given));
    SlotPlan plan = new SlotPlan(facts, primary, goal(given), NOW, Safeguards.ALL);
    assertThat(format(plan.changes())).isEqualTo(changes);
    assertThat(plan.withoutRoom())
        .isEqualTo(name.startsWith("no room") ? List.of("barman") : List.of());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # slots there | direct, on the primary | cascading, on the primary | cascading, on the upstream
          _a old@70 | - | Reset _a 90 | -
          _a:lost old@70 | - | - | -
          _a@80 old@70 | - | Advance _a 100, Drop old | -
          _a@80:active old@70 | Drop old | Drop old | Drop old
          _a@80:active | - | Drop old | ForgetUsed
          """)
  void plansChangesOnOtherServers(
      String slots, String direct, String onPrimary, String onUpstream) {
    OriginalSlots there = originals(slots, "");
    Map<String, String> successors = Map.of("old", "primacy_a");
    assertThat(format(SlotPlan.planOnPrimary(there, successors))).isEqualTo(direct);
    assertThat(format(SlotPlan.planCascadeOnPrimary(there, successors, "primacy_a", new Lsn(100))))
        .isEqualTo(onPrimary);
    assertThat(format(SlotPlan.planCascadeOnUpstream(there, Optional.of("old"), "primacy_a")))
        .isEqualTo(onUpstream);
  }

  @Test
  void dropsOnlyWhatPrimacyHasMade() {
    String slots = "_b@10:active _c@20 barman@10 mine@10";
    assertThat(format(SlotPlan.planDiskProtection(facts(false, slots, ""), SourceSettings.NONE)))
        .isEqualTo("DropForDiskSpace _b 90");
    assertThat(format(SlotPlan.planDiskProtection(facts(true, slots, ""), SourceSettings.NONE)))
        .isEqualTo("DropForDiskSpace _b 90, DropForDiskSpace barman 90");
    SourceSettings otherSite = new SourceSettings(List.of("x:1"), false, "mine");
    assertThat(format(SlotPlan.planDiskProtection(facts(false, slots, ""), otherSite)))
        .isEqualTo("DropForDiskSpace _b 90, DropForDiskSpace mine 90");
  }

  @Test
  void aPauseAllowsOnlyWhatProtectsTheDisk() {
    SlotFacts facts = facts(true, "_c@10:rows", "");
    List<SlotChange> all = new ArrayList<>(SlotPlan.planDiskProtection(facts, SourceSettings.NONE));
    all.addAll(
        new SlotPlan(facts, Optional.of(originals("-", "")), goal(""), NOW, Safeguards.ALL)
            .changes());
    assertThat(all).hasSize(5);
    all.removeIf(change -> !change.kind().isAllowedIn(AgentMode.PAUSED));
    assertThat(format(all)).isEqualTo("DropForDiskSpace _c 90, Advance _c 90");
  }

  public static SlotFacts facts(boolean isStandby, String slots, String given) {
    List<SlotFacts.Sender> senders = new ArrayList<>();
    if (given.contains("holder")) {
      senders.add(new SlotFacts.Sender(1, "primacy_b", Optional.of(new Lsn(90)), "primacy_b"));
    }
    if (given.contains("slotless")) {
      senders.add(new SlotFacts.Sender(2, "primacy_b", Optional.of(new Lsn(95)), ""));
    }
    var server =
        new SlotFacts.ServerValues(
            isStandby, new Lsn(100), "postgres", given.contains("archives"), 5, 1, 50, 50, 80);
    return new SlotFacts(server, parse(slots), List.of("barman", "site"), senders, new Lsn(40));
  }

  public static OriginalSlots originals(String slots, String given) {
    List<String> known = given.contains("dropped") ? List.of("barman") : List.of();
    return new OriginalSlots(parse(slots), new Lsn(90), given.contains("archives"), known);
  }

  private static SlotGoal goal(String given) {
    String b = "primacy_b";
    SlotFacts unread = facts(false, "_b@90:rows site@90:rows", "");
    SlotTimers timers =
        SlotTimers.NONE
            .withDropped(
                List.of(new SlotChange.DropForDiskSpace(b, 1)),
                NOW.minusMillis(given.contains("postponed") ? 59_999 : 60_000))
            .withReading(unread, NOW.minusMillis(given.contains("abandoned") ? 60_000 : 59_999))
            .withReading(
                given.contains("returned") ? facts(false, "_b@90:rows:active", "") : unread, NOW);
    return new SlotGoal(
        "primacy_a",
        given.contains("unnamed") ? Optional.empty() : Optional.of(List.of(b)),
        given.contains("adopted") ? Map.of("old", b) : Map.of(),
        timers,
        given.contains("leads"),
        Optional.of("site").filter(_ -> !given.contains("plain")));
  }

  private static List<Slot> parse(String slots) {
    List<Slot> all = new ArrayList<>();
    for (String slot : split(slots)) {
      String[] parts = slot.replaceFirst("^_", "primacy_").split("[@:]", -1);
      Optional<Long> at =
          slot.contains("@") ? Optional.of(Long.valueOf(parts[1])) : Optional.empty();
      all.add(
          new Slot(
              parts[0],
              true,
              slot.contains(":temporary"),
              slot.contains(":active"),
              at.map(Lsn::new),
              slot.contains(":lost"),
              slot.contains(":rows"),
              false,
              100 - at.orElse(100L),
              Optional.of(1L).filter(_ -> slot.contains(":tight"))));
    }
    return all;
  }

  private static String format(List<? extends SlotChange> changes) {
    return changes.isEmpty()
        ? "-"
        : changes.stream()
            .map(c ->
                (c.getClass().getSimpleName() + " " + formatValues(c))
                    .strip()
                    .replace("primacy", ""))
            .collect(Collectors.joining(", "));
  }

  private static String formatValues(SlotChange change) {
    return switch (change) {
      case SlotChange.Create c -> c.name() + c.position().map(at -> " " + at.value()).orElse("");
      case SlotChange.Advance c -> c.name() + " " + c.position().value();
      case SlotChange.Reset c -> c.name() + " " + c.position().value();
      case SlotChange.Drop c -> c.name();
      case SlotChange.Discard c -> c.name();
      case SlotChange.DropForDiskSpace c -> c.name() + " " + c.keptBytes();
      case SlotChange.TerminateWalsender c -> Integer.toString(c.pid());
      case SlotChange.ForgetReplaced c -> c.name();
      case SlotChange.ForgetUsed _ -> "";
    };
  }

  private static List<String> split(String cell) {
    return cell.equals("-") ? List.of() : List.of(cell.split(" "));
  }
}
