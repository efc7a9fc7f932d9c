package dev.primacy.agent.server.commit;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.ProcessStatus;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The backends that the agent has stopped with SIGSTOP while their commits wait for a standby.
 *
 * <p>A backend that was stopped a moment too late may hold a lock that every query needs. So this
 * class uses no session. It reads the process title, which names the awaited WAL position.
 */
final class StoppedBackends {

  /** After so long without a call of {@link #stop}, the agent counts as hung. */
  static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(10);

  // A client chooses other parts of its title, but not the end.
  private static final Pattern WAITING =
      Pattern.compile(" waiting for (\\p{XDigit}{1,8}/\\p{XDigit}{1,8}) *\\z");

  private static final int MAX_REVIEWED = 200;

  private record Wait(Lsn position, boolean hasClient) {}

  private final int postmaster;
  private final NavigableMap<Integer, Wait> stopped = new TreeMap<>();
  private final Set<Integer> inReview = new TreeSet<>();
  private final Set<Integer> justStopped = new TreeSet<>();
  private int lastReviewed;
  private final DeadManSwitch deadManSwitch = new DeadManSwitch(RENEWAL_TIMEOUT);

  StoppedBackends(int postmaster) {
    this.postmaster = postmaster;
  }

  int count() {
    return stopped.size();
  }

  /**
   * Stops the backends that wait for a position after {@code confirmed}. It resumes the others,
   * because an earlier agent may have left them stopped.
   *
   * @param waiters for each backend in the wait event SyncRep, whether it has a client
   */
  void stop(Map<Integer, Boolean> waiters, Lsn confirmed) throws IOException {
    waiters.forEach((pid, hasClient) -> {
      if (!stopped.containsKey(pid)) {
        findAwaitedPosition(pid)
            .ifPresent(position -> {
              stopped.put(pid, new Wait(position, hasClient));
              inReview.add(pid);
              justStopped.add(pid);
            });
      }
    });
    resumeConfirmed(confirmed);
    try {
      armDeadManSwitch();
    } finally {
      // Also those that were stopped before, because somebody may have resumed one.
      inReview.stream().filter(stopped::containsKey).forEach(pid -> Libc.kill(pid, Libc.SIGSTOP));
      resumeIf((pid, wait) -> inReview.contains(pid) && !isStillWaiting(pid, wait));
    }
  }

  /** Resumes the backends whose commits the standbys have. */
  void resumeConfirmed(Lsn confirmed) {
    resumeIf((_, wait) -> !wait.position().isAfter(confirmed));
  }

  /**
   * Resumes the backends that were stopped on their way out of the wait. They keep their title for
   * a moment, in which they take the lock that the walsenders need to release commits.
   */
  void resumeAllBut(Map<Integer, Boolean> waiters) {
    resumeIf((pid, _) -> !waiters.containsKey(pid));
  }

  /**
   * Lets the backends end that somebody terminates, or whose server has crashed. Each call looks at
   * only some, in turn, so that thousands of them do not delay the stop of the next one.
   */
  void resumeEnding() {
    inReview.clear();
    Stream.concat(
            stopped.tailMap(lastReviewed, false).keySet().stream(),
            stopped.headMap(lastReviewed, true).keySet().stream())
        .limit(MAX_REVIEWED)
        .forEachOrdered(pid -> {
          inReview.add(pid);
          lastReviewed = pid;
        });
    resumeIf((pid, wait) ->
        inReview.contains(pid)
            ? !isStillWaiting(pid, wait) || isEnding(pid)
            : justStopped.contains(pid) && !isStillWaiting(pid, wait));
    justStopped.clear();
  }

  private boolean isEnding(int pid) {
    Optional<ProcessStatus> status = ProcessStatus.find(pid);
    if (status.isPresent() && status.get().parent() != postmaster) {
      // An orphan would act on a pending cancel request, or confirm its commit to a publisher.
      Libc.kill(pid, Libc.SIGKILL);
      return true;
    }
    // PostgreSQL handles both before a cancel request, and then sends the client no success.
    return status.filter(s -> !s.isPending(Libc.SIGTERM) && !s.isPending(Libc.SIGQUIT)).isEmpty();
  }

  /** Resumes all backends, and terminates the sessions among them. */
  void close() throws IOException {
    resumeIf((pid, wait) -> !isStillWaiting(pid, wait) || isEnding(pid));
    listSessions().forEach(pid -> Libc.kill(pid, Libc.SIGTERM));
    resumeIf((_, _) -> true);
    deadManSwitch.close();
  }

  private void armDeadManSwitch() throws IOException {
    deadManSwitch.arm(listSessions(), stopped.keySet());
  }

  private List<Integer> listSessions() {
    return stopped.entrySet().stream()
        .filter(backend -> backend.getValue().hasClient())
        .map(Map.Entry::getKey)
        .toList();
  }

  private void resumeIf(BiPredicate<Integer, Wait> condition) {
    List<Integer> due =
        stopped.entrySet().stream()
            .filter(backend -> condition.test(backend.getKey(), backend.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    if (due.isEmpty()) {
      return;
    }
    due.forEach(pid -> Libc.kill(pid, Libc.SIGCONT));
    due.forEach(stopped::remove);
    try {
      armDeadManSwitch();
    } catch (IOException e) {
      // Its process has ended. The next stop starts another one, or reports why it cannot.
    }
  }

  private static boolean isStillWaiting(int pid, Wait wait) {
    return findAwaitedPosition(pid).equals(Optional.of(wait.position()));
  }

  private static Optional<Lsn> findAwaitedPosition(int pid) {
    Matcher title = WAITING.matcher(RunningProcesses.readTitle(pid));
    return title.find() ? Optional.of(Lsn.parse(title.group(1))) : Optional.empty();
  }
}
