package dev.primacy.agent.replication.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.Releases;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.core.reconciliation.slots.SlotPlanTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link SlotPlanTest} explains the notation. */
class SlotFindingsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | slots | on the primary | circumstances | findings
          new standby | - | _a@99 __archive@70 barman@60 t@60:temporary | - |
          no room for all | x y z | barman@60 | full | SLOTS_NOT_KEPT
          made by hand | _b@90 mine@70 other@70 | mine@80 | - |
          dropped on the primary | _b@90 barman@70 | - | dropped |
          the primary never had it | _b@90 barman@70 | - | - | SLOT_NOT_ON_PRIMARY
          archive slot not there yet | _b@90 __archive@70 | - | archives |
          beyond the limit | _b@90 barman:lost | barman@30 | - | SLOTS_NOT_KEPT
          beyond the disk | _b@90 | barman@10 | - | SLOTS_NOT_KEPT
          """)
  void checksAStandby(
      String name, String slots, String originals, String given, @Nullable String finding) {
    SlotFindings findings =
        new SlotFindings(
            SlotPlanTest.facts(true, slots, given),
            given.equals("full") ? List.of("barman") : List.of(),
            Optional.of(SlotPlanTest.originals(originals, given)),
            false);
    assertThat(findings.findAll())
        .map(found -> found.getKind().name().replace("SERVER_FINDING_KIND_", ""))
        .isEqualTo(Stream.ofNullable(finding).toList());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # slot | it says | may be dropped | is a warning
          mine@1 | no reader is connected | true | false
          mine@1:active | let the reader catch up | false | false
          _b@1 | let that node catch up | false | false
          __archive@1 | repair the archiver | false | false
          __clone_1@1 | for a rewind or clone | false | true
          """)
  void onlyAnAbandonedSlotNearItsLimitMayBeDropped(
      String slot, String words, boolean mayBeDropped, boolean isWarning) {
    SlotFacts facts = SlotPlanTest.facts(false, slot + ":tight", "");

    assertThat(new SlotFindings(facts, List.of(), Optional.empty(), false).findAll())
        .singleElement()
        .satisfies(found -> {
          assertThat(found.getCause() + found.getRemedy()).contains(words);
          assertThat(found.getRemedy().matches(".*loses.*pg_drop_replication_slot.*"))
              .isEqualTo(mayBeDropped);
          assertThat(found.getWarning()).isEqualTo(isWarning);
        });
  }

  @Test
  void theListOfSlotsOfEachReleaseIsRead() throws IOException {
    for (Path sample : Releases.list("agent")) {
      assertThat(new ForeignSlotsFile(sample).listKept()).containsExactly("barman");
    }
  }
}
