package dev.primacy.agent.rebuild;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;

/** Converts between WAL positions and segment names, by the history files of a data directory. */
record SegmentNames(DataDirectory data, long segmentBytes) {
  Lsn computeStart(String name) {
    return new Lsn(WalFileNames.parseSegmentNumber(name, segmentBytes) * segmentBytes);
  }

  /**
   * Names the segment with this position in the history of a timeline. The segment of a fork is
   * that of the newer timeline: the older one may go on with WAL of a fenced primary.
   */
  String computeName(Lsn position, int timeline) throws IOException {
    long number = position.value() / segmentBytes;
    int owner =
        data.historyFiles().readForks(timeline).stream()
            .filter(fork -> number < fork.lsn().value() / segmentBytes)
            .map(HistoryFiles.Fork::timeline)
            .findFirst()
            .orElse(timeline);
    return WalFileNames.formatSegmentName(owner, number, segmentBytes);
  }

  /** Names the segment in which the timeline that ends at this fork leaves the history. */
  String computeLastName(HistoryFiles.Fork fork) {
    return WalFileNames.formatSegmentName(
        fork.timeline(), fork.lsn().value() / segmentBytes, segmentBytes);
  }
}
