package dev.primacy.agent.rebuild;

import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.LocalInstance;
import java.time.Duration;
import java.util.Optional;

/**
 * Looks for commits in WAL that no failover has proven safe to discard. That is WAL that the source
 * lacks, or WAL of a timeline that was begun by hand. If it has no commit, a rewind needs no
 * operator.
 */
public final class CommitSearch {
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private record Range(Lsn from, Position end, long incarnation) {}

  private record Result(Range range, boolean hasNoCommit) {}

  private final LocalInstance instance;
  private final BackgroundTask task = BackgroundTask.create("commit-search");
  private volatile Optional<Result> last = Optional.empty();

  /** Creates the search in this server's WAL, which it only reads. */
  public CommitSearch(LocalInstance instance) {
    this.instance = instance;
  }

  /** Adds the result for the WAL as it ends now, or begins the search. It never waits. */
  public LocalFacts addTo(LocalFacts facts) {
    if (!(facts.server() instanceof Standby standby && standby.isDetached() && standby.settled())) {
      return facts;
    }
    return findStart(facts, standby)
        .filter(from -> isKnownToHaveNoCommit(new Range(from, standby.end(), facts.incarnation())))
        .map(facts::withNoCommitAfter)
        .orElse(facts);
  }

  private static Optional<Lsn> findStart(LocalFacts facts, Standby standby) {
    Lineage own = standby.lineage();
    return facts
        .source()
        .flatMap(ObservedSource::findOnlyPrimary)
        .flatMap(source -> source.findFork(standby))
        .or(() ->
            own.current().isOrdered() || own.branches().isEmpty()
                ? Optional.empty()
                : Optional.of(own.branches().getLast().lsn()))
        .filter(from -> from.isBefore(standby.end().lsn()));
  }

  private boolean isKnownToHaveNoCommit(Range range) {
    Optional<Result> known = last.filter(result -> result.range().equals(range));
    if (known.isEmpty()) {
      task.start(
          INTERVAL,
          () ->
              last =
                  Optional.of(
                      new Result(
                          range,
                          instance.directory().segments().hasNoCommit(range.from(), range.end()))));
    }
    return known.filter(Result::hasNoCommit).isPresent();
  }
}
