package dev.primacy.postgres.wal;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds twins: two timelines with the same number, of which at least one was begun by hand.
 * PostgreSQL and {@code pg_rewind} take them for one.
 *
 * <p>A standby that has replayed one twin can continue with WAL of the other, if a record ends at
 * the same position in both. The history file of the next timeline then names the twin that the
 * standby has not replayed. But the twin's own file still tells, because PostgreSQL never fetches a
 * history file twice.
 */
public final class DuplicateTimelines {
  private final HistoryFiles history;
  // The files of all timelines below this one have been compared.
  private int checked;

  /** The object remembers what it has compared, so it is valid for one start of the server. */
  public DuplicateTimelines(HistoryFiles history) {
    this.history = history;
  }

  /**
   * Corrects the history of a standby's timeline, if the standby has reached it through a twin. The
   * timeline then has an ID of its own, so the standby counts as diverged. Returns whether it has
   * changed the file.
   */
  public boolean correctHistory(int timeline, Consumer<Path> beforeChange) throws IOException {
    history.saveIds(timeline);
    List<Timeline> twins = findAmongAncestors(timeline);
    if (twins.isEmpty()) {
      return false;
    }
    int twin = twins.getFirst().number();
    history.saveIds(twin);
    // The timeline takes the twin's ID. A hash of the timeline's own first record would give the
    // same ID as on the other nodes.
    Timeline own = new Timeline(timeline, history.readTimeline(twin).id());
    StringBuilder text =
        new StringBuilder(HistoryFileTimelineIds.removeIdsAbove(twin, history.readText(twin)));
    for (HistoryFiles.Fork fork : history.readForks(timeline)) {
      if (fork.timeline() >= twin) {
        text.append(
            "%d\t%s\tcontinued with WAL of another history\n"
                .formatted(fork.timeline(), fork.lsn()));
      }
    }
    String corrected = text + HistoryFileTimelineIds.formatLine(own);
    if (!corrected.equals(history.readText(timeline))) {
      beforeChange.accept(history.file(timeline));
      DurableFiles.write(history.file(timeline), corrected);
      return true;
    }
    return false;
  }

  /**
   * Makes the older history files of a primary agree with its timeline. A restore from an archive
   * can leave the file of a twin there, and every clone would then count as diverged.
   */
  public void forget(int timeline) throws IOException {
    history.saveIds(timeline);
    for (Timeline ancestor : findAmongAncestors(timeline)) {
      int number = ancestor.number();
      DurableFiles.write(
          history.file(number),
          history.readText(number) + HistoryFileTimelineIds.formatLine(ancestor));
    }
  }

  /**
   * Returns the history files of timelines that a detached standby has heard of but not reached, if
   * they were begun by hand or are no part of the history {@code wanted}. The standby would ask its
   * next upstream for them, and would not fetch the files of their twins.
   *
   * <p>The list also has the files of all later timelines, newest first, because PostgreSQL looks
   * for the latest timeline only up to the first missing file. If a neutral file came last, the
   * server would not start. The standby fetches the later files again.
   */
  public List<Path> listUnreachedHistoryFiles(int reached, Lineage wanted) throws IOException {
    List<Path> files = new ArrayList<>();
    int newest = history.findNewestNumber();
    for (int number = reached + 1; number <= newest; number++) {
      if (history.wasUsed(number)
          && (!files.isEmpty() || !isPartOf(history.readTimeline(number), wanted))) {
        files.add(history.file(number));
      }
    }
    return files.reversed();
  }

  private static boolean isPartOf(Timeline own, Lineage wanted) {
    return own.isOrdered()
        && (wanted.current().equals(own)
            || wanted.branches().stream().map(Position::timeline).anyMatch(own::equals));
  }

  /** Returns the ancestors whose own history file belongs to a twin, oldest first. */
  private List<Timeline> findAmongAncestors(int timeline) throws IOException {
    if (timeline == checked) {
      return List.of();
    }
    List<Timeline> twins = new ArrayList<>();
    for (Position branch : history.readLineage(timeline).branches()) {
      Timeline ancestor = branch.timeline();
      if (ancestor.number() >= checked && hasFileOfTwin(ancestor)) {
        twins.add(ancestor);
      }
    }
    if (twins.isEmpty()) {
      checked = timeline;
    }
    return List.copyOf(twins);
  }

  /**
   * Whether the history file with this ancestor's number belongs to a twin. The file of a timeline
   * that Primacy ordered has its ID from the start. The file of any other timeline gets its ID
   * later. So a copy of such a file without an ID, as an archive holds it, proves nothing.
   */
  private boolean hasFileOfTwin(Timeline ancestor) throws IOException {
    int number = ancestor.number();
    String text = history.readText(number);
    return !text.contains(HistoryFileTimelineIds.formatLine(ancestor))
        && (ancestor.isOrdered() || HistoryFileTimelineIds.parse(text).containsKey(number))
        && history.wasUsed(number);
  }

  /** Returns whether another node's history file for this number belongs to a twin of ours. */
  public boolean isTwin(int timeline, String otherFile) throws IOException {
    Long other = HistoryFileTimelineIds.parse(otherFile).get(timeline);
    return other != null
        && history.wasUsed(timeline)
        && other != history.readTimeline(timeline).id();
  }
}
