package dev.primacy.monitor;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.report.ObservedServer.Loaded;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ServerState;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Facts that the agent has observed since its server's last start, such as the loaded durability
 * rule and the final WAL end. A single query cannot show them. They are discarded when a new
 * incarnation begins.
 */
public final class IncarnationObservations {

  /** After the archive is switched off, the startup process may still use it for this long. */
  private static final Duration ARCHIVE_GRACE_PERIOD = Duration.ofMillis(40);

  /**
   * A durability rule that was proven to be loaded.
   *
   * @param number number of the rule in the managers' log
   */
  public record Proven(long number, DurabilityRule rule, Lsn barrier) {}

  /**
   * A WAL end that was reported as final.
   *
   * @param received end of the received WAL at that time; if it grows, the WAL end is no longer
   *     final
   */
  private record Settled(Lsn end, Lsn received) {

    boolean isStillValid(ServerState state) {
      return WalEndFinder.findReceivedEnd(state).equals(received) && !state.replayed().isAfter(end);
    }
  }

  private record Closed(long incarnation, Position end) {}

  private long incarnation;
  private boolean archiveUsed;
  private @Nullable Long heardAtNanos;
  private @Nullable Proven proven;
  private @Nullable Settled settled;
  private @Nullable Deadline grace;
  private Optional<Closed> closed = Optional.empty();
  private long lockedIncarnation;

  /** Forgets everything if {@code current} is a new incarnation. Returns whether it is. */
  public boolean resetIfNew(long current) {
    if (incarnation == current) {
      return false;
    }
    incarnation = current;
    heardAtNanos = null;
    proven = null;
    archiveUsed = false;
    forgetWalEnd();
    return true;
  }

  public long incarnation() {
    return incarnation;
  }

  public void observe(ServerState state) {
    archiveUsed |= state.mayRestoreFromArchive();
    if (state.receiver() || state.mayRestoreFromArchive()) {
      forgetWalEnd();
    }
    state
        .heardMillisAgo()
        .ifPresent(ago -> heardAtNanos = System.nanoTime() - Duration.ofMillis(ago).toNanos());
  }

  /** Forgets the final WAL end, because it may change from now on. */
  public void forgetWalEnd() {
    settled = null;
    grace = null;
  }

  /**
   * Returns the end of the server's WAL once it is final, because the server receives no more WAL.
   * The result then stays the same.
   *
   * <p>The received position is the end, even if replay has a backlog or is paused, delayed or in
   * conflict. This is correct because a receiver is started only after all local WAL was replayed.
   * So the disk holds no more than was received or replayed, whichever is further. But after a
   * restart, or if an archive supplied WAL, all local WAL must be replayed first.
   */
  public Optional<Lsn> findFinalWalEnd(ServerState state) {
    observe(state);
    if (state.receiver() || state.mayRestoreFromArchive()) {
      return Optional.empty();
    }
    if (settled != null && !settled.isStillValid(state)) {
      forgetWalEnd();
    }
    if (settled == null) {
      determineFinalWalEnd(state);
    }
    return Optional.ofNullable(settled).map(Settled::end);
  }

  private void determineFinalWalEnd(ServerState state) {
    // After an archive was in use, one observation is not enough. The startup process may be parked
    // but not yet know that the archive is switched off.
    if (knowsWhatWasReceived(state)) {
      settled =
          new Settled(WalEndFinder.findReceivedEnd(state), WalEndFinder.findReceivedEnd(state));
    } else if (state.parkedAt().isPresent() && (!archiveUsed || isGraceOver())) {
      archiveUsed = false;
      settled = new Settled(state.parkedAt().get(), WalEndFinder.findReceivedEnd(state));
    }
  }

  /**
   * Returns whether the received position is reliable. It may be missing. It may also be behind the
   * replayed position, after it fell back to the start of a segment.
   */
  private boolean knowsWhatWasReceived(ServerState state) {
    return !archiveUsed && state.received().filter(r -> !state.replayed().isAfter(r)).isPresent();
  }

  /**
   * Explains why the final WAL end is unknown: the rest must be replayed first, and replay is
   * blocked.
   */
  Optional<String> explainUnknownWalEnd(ServerState state) {
    boolean waits = !state.receiver() && settled == null && !knowsWhatWasReceived(state);
    if (!waits) {
      return Optional.empty();
    }
    return state
        .heldUp()
        .map(h ->
            "this node cannot become primary before it has replayed all its WAL, and replay is"
                + " blocked: "
                + h.words());
  }

  private boolean isGraceOver() {
    if (grace == null) {
      grace = Deadline.after(ARCHIVE_GRACE_PERIOD);
    }
    return grace.hasPassed();
  }

  Optional<Long> heardMillisAgo() {
    return Optional.ofNullable(heardAtNanos)
        .map(at -> Duration.ofNanos(System.nanoTime() - at).toMillis());
  }

  /** Notes where the WAL of a server ends that accepts no sessions. May be called by any thread. */
  synchronized void recordClosedStandbyWalEnd(long forIncarnation, Position end) {
    closed = Optional.of(new Closed(forIncarnation, end));
  }

  /** Notes whether a lock keeps the agent out of a server that accepts connections. */
  synchronized void setLockedOut(boolean isLocked) {
    lockedIncarnation = isLocked ? incarnation : 0;
  }

  /**
   * Returns where the WAL of a server ended when it started, if it is known to accept no sessions
   * since; otherwise empty.
   */
  public synchronized Optional<Position> findClosedStandbyWalEnd(Postmaster postmaster) {
    return postmaster.acceptsSessions() && lockedIncarnation != postmaster.incarnation()
        ? Optional.empty()
        : closed.filter(c -> c.incarnation() == postmaster.incarnation()).map(Closed::end);
  }

  public void recordProvenRule(Proven rule) {
    proven = rule;
  }

  /**
   * Forgets the proven rule. As soon as the loading of another rule begins, each walsender may use
   * a different one.
   */
  public void forgetProvenRule() {
    proven = null;
  }

  public Optional<Proven> provenRule() {
    return Optional.ofNullable(proven);
  }

  Optional<Loaded> loadedRule() {
    return provenRule().map(p -> new Loaded(p.number(), p.barrier()));
  }
}
