package dev.primacy.agent.archive;

import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.wal.HistoryFiles;
import java.util.ArrayList;
import java.util.List;

/**
 * The files that the archive should have. If one of them can be fetched, the archive answers.
 *
 * @param names any of them may have expired, or may not have arrived yet
 * @param mayBeEmpty whether a working archive may have none of them
 */
public record ExpectedFiles(List<String> names, boolean mayBeEmpty) {

  public static final ExpectedFiles UNKNOWN = new ExpectedFiles(List.of(), true);

  // In segments. The archiver may be far behind, and a new archive has only the newest ones.
  private static final List<Integer> DISTANCES = List.of(1, 0, 3, 8, 64, 512, 4096);

  public ExpectedFiles {
    names = List.copyOf(names);
  }

  /** Returns the files to expect of a cluster whose WAL reaches {@code end}. */
  public static ExpectedFiles upTo(SegmentChain chain, Lsn end, boolean mayBeEmpty) {
    List<String> names = new ArrayList<>();
    if (chain.timeline() > 1) {
      names.add(HistoryFiles.fileName(chain.timeline()));
    }

    for (int distance : DISTANCES) {
      names.add(chain.toFileName(Math.max(1, chain.toSegmentNumber(end) - distance)));
    }
    return new ExpectedFiles(names, mayBeEmpty);
  }
}
