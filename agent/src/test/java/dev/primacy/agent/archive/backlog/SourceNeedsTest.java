package dev.primacy.agent.archive.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceNeedsTest {

  private static final long SEGMENT = 1 << 20;
  private static final SegmentChain CHAIN =
      new SegmentChain(
          Lineage.FIRST.forkAt(new Lsn(5 * SEGMENT + 40), new Timeline(2, 4711)), SEGMENT);

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "archived,                1, 2, 9, false",
    "lacking,                 1, 3, 9, true",
    "waiting there too,       1, 4, 9, false",
    "with the fork,           1, 5, 9, false",
    "beyond the fork,         1, 6, 9, false",
    "of the present timeline, 2, 6, 9, true",
    "of a twin timeline,      2, 6, 2, false",
    "beyond the source's end, 2, 8, 9, false"
  })
  void includesOnlyWhatTheSourceLacksOfItsOwnHistory(
      String what, int timeline, long number, int twin, boolean expected) {
    Backlog backlog = new Backlog(name(2, 5), new TreeSet<>(List.of(3L, 4L)), 2, Optional.empty());
    SourceNeeds needs =
        new SourceNeeds(1, CHAIN, 8, twin, Optional.of(backlog), Set.of(name(1, 4)));

    assertThat(needs.includes(name(timeline, number))).as(what).isEqualTo(expected);
  }

  private static String name(int timeline, long number) {
    return WalFileNames.formatSegmentName(timeline, number, SEGMENT);
  }
}
