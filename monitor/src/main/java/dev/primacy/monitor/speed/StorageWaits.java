package dev.primacy.monitor.speed;

import dev.primacy.monitor.ObservedDuration;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Measures how long clients wait for storage. A test write shows only that a volume is slow, and
 * not that anybody needs it.
 *
 * <p>A statement waits for storage if its process does not wake up, and waits neither for its
 * client, nor for a standby or a heavyweight lock. Wait events alone would not do: a process that
 * hangs while it opens a file has none.
 */
public final class StorageWaits implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration MIN_WAIT = Duration.ofMillis(100);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);
  private static final int ROUNDS = 5;

  // Primacy's own sessions read files that no client needs, so only their commits count.
  // From version 19 on, the locks on a buffer's content are no longer of the type LWLock.
  private static final String CANDIDATES =
      """
      select pid from %s a
      where (backend_type = 'io worker' or backend_type in ('client backend', 'parallel worker') and state in ('active', 'disabled'))
        and (wait_event is null or wait_event_type in ('IO', 'LWLock')
          or lower(wait_event) in ('bufferio', 'extend', 'buffershared', 'buffershareexclusive', 'bufferexclusive'))
        and (not %s or wait_event ilike 'wal%%') and pid <> pg_backend_pid()
      order by query_start limit 50
      """
          .formatted(ActivityViews.NOT_IDLE, ActivityViews.IS_OF_AGENT);

  /** One uninterrupted sleep of a process. */
  private record Sleep(int pid, long number) {}

  private final PersistentSession session;
  private final BackgroundTask rounds = BackgroundTask.create("storage-waits");
  private volatile Duration median = Duration.ZERO;
  private final AtomicBoolean isAnswered = new AtomicBoolean();

  // Only the rounds use these.
  private final Deque<Duration> longestByRound = new ArrayDeque<>();
  private Map<Sleep, Duration> waits = Map.of();

  // Only the caller of observe uses these.
  private boolean isMeasuring;

  private long observedAt;
  private Duration unanswered = Duration.ZERO;

  public StorageWaits(LocalServerSettings config) {
    session = new PersistentSession(config, Optional.empty());
  }

  /**
   * Returns the longest wait, as the median of the last seconds. If the server does not answer, its
   * clients wait too. One thread must call this at least twice a second.
   *
   * @param isWanted whether to measure; otherwise the result is zero
   */
  public Duration observe(boolean isWanted) {
    long now = System.nanoTime();
    unanswered =
        !isAnswered.getAndSet(false) && isMeasuring
            ? unanswered.plus(ObservedDuration.countObservedTime(observedAt, now))
            : Duration.ZERO;

    observedAt = now;
    if (isWanted) {
      rounds.start(INTERVAL, this::runRound);
    } else if (isMeasuring) {
      rounds.request(this::reset);
    }
    isMeasuring = isWanted;
    return isWanted
        ? Collections.max(List.of(median, unanswered.minus(INTERVAL.multipliedBy(2))))
        : Duration.ZERO;
  }

  private void runRound() throws SQLException {
    try {
      measure();
    } catch (SQLException e) {
      if (!SuperuserSession.isTimeout(e)) {
        reset();
        isAnswered.set(true); // an error is no wait, and the client probe reports it
      }
      throw e;
    }
  }

  private void measure() throws SQLException {
    List<Sleep> sleeps =
        session.getOrOpen(0, QUERY_TIMEOUT).query(CANDIDATES, row -> row.getInt(1)).stream()
            .flatMap(pid -> findSleep(pid).stream())
            .toList();
    LockSupport.parkNanos(MIN_WAIT.toNanos());
    Map<Sleep, Duration> earlier = waits;
    // A session that has become idle sleeps too.
    List<Integer> stillActive =
        sleeps.isEmpty()
            ? List.of()
            : session.getOrOpen(0, QUERY_TIMEOUT).query(CANDIDATES, row -> row.getInt(1));
    session.finishRound();
    waits =
        sleeps.stream()
            .filter(sleep ->
                stillActive.contains(sleep.pid())
                    && findSleep(sleep.pid()).equals(Optional.of(sleep)))
            .collect(
                Collectors.toMap(
                    sleep -> sleep,
                    sleep ->
                        Optional.ofNullable(earlier.get(sleep))
                            .map(INTERVAL::plus)
                            .orElse(MIN_WAIT)));
    longestByRound.add(
        waits.values().stream().max(Comparator.naturalOrder()).orElse(Duration.ZERO));
    if (longestByRound.size() > ROUNDS) {
      longestByRound.remove();
    }
    median =
        longestByRound.stream()
            .sorted(Comparator.reverseOrder())
            .skip(ROUNDS / 2)
            .findFirst()
            .orElse(Duration.ZERO);
    isAnswered.set(true);
  }

  private static Optional<Sleep> findSleep(int pid) {
    return RunningProcesses.countSleeps(pid).map(number -> new Sleep(pid, number));
  }

  private void reset() {
    session.close();
    longestByRound.clear();
    waits = Map.of();
    median = Duration.ZERO;
  }

  @Override
  public void close() {
    rounds.request(this::reset);
    rounds.shutDown();
  }
}
