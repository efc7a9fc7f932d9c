package dev.primacy.agent.replication.source;

import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Measures what a promotion of this node would lose. It notes when the source had which WAL, so an
 * idle source shows no lag, and the clocks of the sites need not agree.
 */
final class SourceLagMeter {
  private static final int MAX_SAMPLES = 600;
  private static final Duration SAMPLE_WINDOW = Duration.ofSeconds(MAX_SAMPLES);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final String AGE_OF_LAST_COMMIT =
      """
      select greatest(0, extract(epoch from now() - at) * 1000)::bigint
      from pg_last_xact_replay_timestamp() at where at is not null
      """;

  private record Sample(long nanos, Lsn end) {}

  private final LocalInstance instance;
  private final BackgroundTask commits = BackgroundTask.create("last-commit");
  private final List<Sample> samples = new ArrayList<>();
  private Optional<ObservedSource.Server> furthest = Optional.empty();
  private volatile Optional<Long> lastCommitNanos = Optional.empty();

  SourceLagMeter(LocalInstance instance) {
    this.instance = instance;
  }

  /** Takes the last answers of the servers that have this node's database. */
  void record(List<SourceHost.Found> answers) {
    List<SourceHost.Found> primaries =
        answers.stream().filter(one -> one.server().primary()).toList();
    if (primaries.size() != 1) {
      furthest =
          Stream.concat(furthest.stream(), answers.stream().map(SourceHost.Found::server))
              .max(Comparator.comparing(ObservedSource.Server::end));
      return;
    }
    SourceHost.Found primary = primaries.getFirst();
    furthest = Optional.of(primary.server());
    if (samples.isEmpty() || samples.getLast().nanos() != primary.askedNanos()) {
      samples.add(new Sample(primary.askedNanos(), primary.server().end()));
    }
    if (samples.size() > MAX_SAMPLES) {
      for (int i = samples.size() - 2; i > 0; i -= 2) {
        // A gap between samples only makes the lag look longer.
        samples.remove(i);
      }
    }
  }

  SourceLag measure(Standby standby) {
    Lsn held =
        furthest
            .filter(ObservedSource.Server::primary)
            .flatMap(server -> server.findFork(standby))
            .orElse(standby.end().lsn());
    SourceLag.Builder lag = SourceLag.newBuilder();
    furthest.ifPresent(server -> lag.setBytes(Math.max(0, server.end().bytesSince(held))));
    Optional<Sample> newest =
        samples.reversed().stream().filter(sample -> !sample.end().isAfter(held)).findFirst();
    newest.ifPresent(sample -> samples.subList(0, samples.indexOf(sample)).clear());
    Optional<Duration> age = newest.map(sample -> computeAge(sample.nanos()));
    // The archive may bring WAL while the hosts are silent.
    Duration exact = instance.config().source().archive() ? INTERVAL : SAMPLE_WINDOW;
    if (age.isEmpty() || age.get().compareTo(exact) > 0) {
      commits.start(INTERVAL, this::readLastCommit);
      age =
          Stream.concat(age.stream(), lastCommitNanos.map(SourceLagMeter::computeAge).stream())
              .min(Comparator.naturalOrder());
    }
    // In whole seconds. Otherwise the details would change, and be sent, with every report.
    age.ifPresent(time -> lag.setMillis(time.toSeconds() * 1000));
    return lag.build();
  }

  private static Duration computeAge(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private void readLastCommit() throws SQLException {
    try (SuperuserSession session =
        SuperuserSession.openForPolls(instance.config(), instance.config().times().busyTimeout())) {
      long now = System.nanoTime();
      lastCommitNanos =
          session
              .query(AGE_OF_LAST_COMMIT, row -> now - Duration.ofMillis(row.getLong(1)).toNanos())
              .stream()
              .findFirst();
    }
  }
}
