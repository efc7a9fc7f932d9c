package dev.primacy.agent.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.report.ObservedSource.Archive;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import org.junit.jupiter.api.Test;

final class NewerWalWatchTest {

  @Test
  void onlyAFailoverCountsIfItsTimelineBeginsBeforeTheEndOfTheWal() {
    Position end = new Position(Timeline.FIRST, new Lsn(200));
    Timeline failover = Timeline.ofPromotion(2, 4711, PossibleLoss.NONE);
    Timeline restore = new Timeline(2, 0);

    assertThat(NewerWalWatch.judge(Lineage.FIRST.forkAt(new Lsn(100), failover), end))
        .hasValue(Archive.DIVERGED);
    assertThat(NewerWalWatch.judge(Lineage.FIRST.forkAt(new Lsn(100), restore), end)).isEmpty();
    assertThat(NewerWalWatch.judge(Lineage.FIRST.forkAt(new Lsn(200), restore), end))
        .hasValue(Archive.LATER_TIMELINE);
  }

  @Test
  void onlyASecondFailureEndsAReplay() {
    var outage = new NewerWalWatch.Outage();
    outage.record(Archive.NEWER_WAL);

    outage.record(Archive.NO_ANSWER);
    assertThat(outage.found).isEqualTo(Archive.NEWER_WAL);
    outage.record(Archive.NO_ANSWER);
    assertThat(outage.found).isEqualTo(Archive.NO_ANSWER);
  }
}
