package dev.primacy.core.reconciliation.backlog;

import dev.primacy.core.reconciliation.backlog.BacklogChange.CompletePadding;
import dev.primacy.core.reconciliation.backlog.BacklogChange.DeleteKept;
import dev.primacy.core.reconciliation.backlog.BacklogChange.ForgetBacklog;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Offer;
import dev.primacy.core.reconciliation.backlog.BacklogChange.SetStatus;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Status;
import dev.primacy.core.reconciliation.backlog.BacklogChange.WakeArchiver;
import dev.primacy.core.wal.WalFileNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Decides how WAL files and their archive status must change, without any I/O. */
public final class BacklogPlan {

  /**
   * The names of a node's files at one moment.
   *
   * @param kept the copies of segments that the agent keeps for the archive
   */
  public record WalFiles(Set<String> inWal, StatusFiles status, Set<String> kept) {}

  private BacklogPlan() {}

  /**
   * Keeps a standby's status files current, so that a promotion has few left to change.
   *
   * @param end the number of its first segment that is not complete
   */
  public static List<BacklogChange> planStandby(
      SegmentChain chain, long end, Backlog backlog, WalFiles files) {
    List<BacklogChange> changes = new ArrayList<>();
    for (String name : files.inWal()) {
      if (!WalFileNames.isArchivable(name)) {
        continue;
      }
      boolean isAhead =
          WalFileNames.isHistory(name)
              ? WalFileNames.parseTimeline(name) > chain.timeline()
              : chain.toSegmentNumber(name) >= end;
      boolean isWanted = !isAhead && backlog.needsArchiving(chain, name);
      boolean isReady = files.status().ready().contains(name);
      if (isWanted && !isReady && WalFileNames.isSegment(name)) {
        changes.add(new CompletePadding(name));
      }
      if (!isAhead || isReady) {
        planStatus(name, isWanted, files.status()).ifPresent(changes::add);
      }
    }
    changes.addAll(planDeletions(files.kept(), name -> backlog.needsArchiving(chain, name)));
    return changes;
  }

  /**
   * Returns the waiting segments that a standby must copy: it lacks them, or its slot does not keep
   * them.
   *
   * @param slot the first segment that the archive's slot keeps
   * @param onPrimary the late segments that the primary has; it reports the others itself
   */
  public static List<Long> planCopies(
      SegmentChain chain,
      long end,
      Backlog backlog,
      WalFiles files,
      long slot,
      Set<String> onPrimary) {
    List<Long> copies = new ArrayList<>();
    for (long segment : backlog.listWanted(chain, end)) {
      String name = chain.toFileName(segment);
      boolean canFetch = !backlog.late().contains(segment) || onPrimary.contains(name);
      if (!files.kept().contains(name)
          && (files.inWal().contains(name) ? segment < slot : canFetch)) {
        copies.add(segment);
      }
    }
    return copies;
  }

  /**
   * Sets the status of the files of earlier timelines on a new primary. Files that a restore does
   * not read are marked as done, because PostgreSQL would archive any old segment without a status,
   * even half of one.
   */
  public static List<SetStatus> planTakeover(
      SegmentChain chain, Backlog backlog, Collection<String> files, StatusFiles status) {
    List<SetStatus> changes = new ArrayList<>();
    for (String name : files) {
      if (WalFileNames.isArchivable(name) && chain.isInherited(name)) {
        boolean isWanted = backlog.needsArchiving(chain, name);
        // A segment without a status file is usually left alone: it may lack its padding, or may
        // only be kept for reuse.
        if (!WalFileNames.isSegment(name)
            || status.has(name)
            || (!isWanted && chain.toSegmentNumber(name) <= chain.findFirstOfNewestTimeline())) {
          planStatus(name, isWanted, status).ifPresent(changes::add);
        }
      }
    }

    for (long segment : backlog.listWanted(chain, chain.findFirstOfNewestTimeline())) {
      String name = chain.toFileName(segment);
      if (status.has(name) && !files.contains(name)) {
        changes.add(new SetStatus(name, Status.NONE));
      }
    }
    return changes;
  }

  /**
   * Offers a primary's archiver the late segments that have arrived.
   *
   * @param awaited the late segments that the archiver has not been offered yet
   */
  public static List<BacklogChange> planPrimary(
      SegmentChain chain, Backlog backlog, List<String> awaited, WalFiles files) {
    List<BacklogChange> changes = new ArrayList<>();
    awaited.stream()
        .filter(name -> files.inWal().contains(name) || files.kept().contains(name))
        .forEach(name -> changes.add(new Offer(name)));
    if (!changes.isEmpty()) {
      changes.add(new WakeArchiver());
    }
    changes.addAll(
        planDeletions(
            files.kept(),
            name -> backlog.needsArchiving(chain, name) && !files.status().has(name)));
    return changes;
  }

  /**
   * Returns the oldest segment that the archive's slot must keep on a primary.
   *
   * @param hole the late segments that the primary lacks, in ascending order
   */
  public static long findOldestToKeep(SegmentChain chain, Backlog backlog, List<Long> hole) {
    long next = chain.findFirstNotBefore(backlog.next());
    return backlog.late().stream()
        .filter(segment -> segment < next && Collections.binarySearch(hole, segment) < 0)
        .findFirst()
        .orElse(next);
  }

  /**
   * Updates a standby leader's backlog from its replay. A replayed segment that it neither had at
   * its start nor has streamed must have come from the archive.
   *
   * @param replayed the segment that it replays
   * @param present the last segment that it has streamed, or had at its start
   */
  public static Backlog planLeader(
      SegmentChain chain, Backlog backlog, long replayed, long present) {
    return replayed > present + 1
            && backlog.needsArchiving(chain, replayed)
            && !backlog.late().contains(replayed)
        ? backlog.withNext(chain.toFileName(replayed))
        : backlog;
  }

  /** Withdraws the inherited files that another node knows to be archived. */
  public static List<BacklogChange> planWithdrawal(
      SegmentChain chain, Backlog own, Backlog other, StatusFiles status) {
    List<BacklogChange> changes = new ArrayList<>();
    for (String name : new TreeSet<>(status.ready())) {
      if (own.needsArchiving(chain, name)
          && !other.needsArchiving(chain, name)
          && chain.isInherited(name)) {
        changes.add(new SetStatus(name, Status.DONE));
      }
    }
    if (!changes.isEmpty()) {
      changes.add(new WakeArchiver());
    }
    return changes;
  }

  /** Deletes all that was kept for the archive, because {@code archive_mode} is not on. */
  public static List<BacklogChange> planWithoutArchive(Set<String> kept) {
    List<BacklogChange> changes = new ArrayList<>(planDeletions(kept, _ -> false));
    changes.addFirst(new ForgetBacklog());
    return changes;
  }

  /**
   * Deletes the kept files that are not wanted. Only the first 24 characters of a name count,
   * because a draft's name begins with the name of its segment.
   */
  private static List<DeleteKept> planDeletions(Set<String> kept, Predicate<String> isWanted) {
    return kept.stream()
        .filter(file -> !isWanted.test(file.substring(0, Math.min(24, file.length()))))
        .sorted()
        .map(DeleteKept::new)
        .toList();
  }

  private static Optional<SetStatus> planStatus(String name, boolean isWanted, StatusFiles status) {
    return status.ready().contains(name) == isWanted && status.done().contains(name) != isWanted
        ? Optional.empty()
        : Optional.of(new SetStatus(name, isWanted ? Status.READY : Status.DONE));
  }
}
