package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file in the data directory which says that the server gets its WAL from another node, until it
 * is promoted by order.
 *
 * <p>If somebody starts a standby without {@code standby.signal}, it writes WAL of its own on the
 * timeline of its primary. No position or history tells that WAL from the primary's. Only the
 * control file shows it, until the next start as a standby. So the marker file keeps this fact.
 */
public record StandbyMarkerFile(DataDirectory directory) {

  private static final String FOLLOWS = "follows\n";
  private static final String DIVERGED = "diverged\n";

  public Path file() {
    return AgentFile.STANDBY.pathIn(directory.path());
  }

  /** Must be called before the server gets WAL from another node. */
  public void write() throws IOException {
    if (Files.notExists(file())) {
      DurableFiles.write(file(), FOLLOWS);
    }
  }

  /**
   * Also notes the primary's timeline if it was begun by hand, and so could pass for the server's
   * own.
   */
  public void write(Timeline followed) throws IOException {
    write();
    if (isByHand(followed) && !saysDiverged()) {
      DurableFiles.writeIfChanged(file(), formatFollowsLine(followed));
    }
  }

  /** Must be called before the server is promoted by order, or is kept as primary. */
  public void delete() throws IOException {
    DurableFiles.delete(file());
  }

  /** Returns whether the server has ever written WAL on another node's timeline. */
  public boolean hasDiverged() throws IOException {
    return Files.exists(file())
        && (saysDiverged() || (directory.hasRunAsPrimary() && !isPromotedByHand()));
  }

  /**
   * Saves the evidence that this standby has run as a primary, because the next start as a standby
   * may remove that evidence.
   */
  public void saveDivergence() throws IOException {
    if (hasDiverged()) {
      DurableFiles.writeIfChanged(file(), DIVERGED);
    } else if (Files.exists(file()) && directory.hasRunAsPrimary()) {
      directory.historyFiles().saveIds(findNewestTimeline());
    }
  }

  private int findNewestTimeline() throws IOException {
    return directory
        .segments()
        .findNewestTimelineAfter(new Fork(Timeline.FIRST.number(), Lsn.ZERO))
        .timeline();
  }

  /**
   * Whether the server was promoted by hand. Such a server writes on a timeline of its own, which a
   * rewind can undo.
   */
  private boolean isPromotedByHand() throws IOException {

    Timeline timeline = directory.historyFiles().readTimeline(findNewestTimeline());
    return isByHand(timeline) && !hasContent(formatFollowsLine(timeline));
  }

  private static boolean isByHand(Timeline timeline) {
    return !timeline.equals(Timeline.FIRST) && !timeline.isOrdered();
  }

  private static String formatFollowsLine(Timeline timeline) {
    return "follows " + timeline.number() + " " + timeline.id() + "\n";
  }

  /** A damaged file may have said so. */
  private boolean saysDiverged() throws IOException {
    return DurableFiles.read(file())
        .filter(text -> !text.matches("follows( \\d+ \\d+)?\n"))
        .isPresent();
  }

  private boolean hasContent(String text) throws IOException {
    return DurableFiles.read(file()).filter(text::equals).isPresent();
  }
}
