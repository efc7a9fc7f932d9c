package dev.primacy.agent.local;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Reports that the server has read damaged pages, until a clone or an operator repairs them. */
record ChecksumWatch(LocalInstance instance) {

  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final String QUERY =
      """
      select coalesce(sum(checksum_failures), 0)::bigint,
        coalesce(1000 * extract(epoch from max(checksum_last_failure)), 0)::bigint
      from pg_stat_database
      """;

  void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(
        turn -> Schedule.every(INTERVAL).rerunOnChange(turn.answers()),
        this::check,
        new TaskWorker("checksum-watch"));
  }

  private void check(Turn turn) throws IOException {
    Path file = AgentFile.CHECKSUM_FAILURES.pathIn(instance.config());
    Path repaired = AgentFile.PAGES_REPAIRED.pathIn(instance.config());
    boolean isRepaired = Files.exists(repaired);
    ChecksumFailures saved =
        DurableFiles.read(file).map(ChecksumFailures::parse).orElse(ChecksumFailures.NONE);
    ChecksumFailures known = isRepaired ? saved.withRepair() : saved;
    ChecksumFailures found = turn.answers() ? addReading(known) : known;
    instance
        .findings()
        .publish(
            "damaged pages", found.unrepaired() == 0 ? List.of() : List.of(describe(found, turn)));
    if (!found.equals(saved)) {
      DurableFiles.write(file, found.format());
    }
    if (isRepaired) {
      DurableFiles.delete(repaired);
    }
  }

  private ChecksumFailures addReading(ChecksumFailures known) {
    try (SuperuserSession session =
        SuperuserSession.openForPolls(instance.config(), instance.config().times().busyTimeout())) {
      return session.queryOne(QUERY, row -> known.withReading(row.getLong(1), row.getLong(2)));
    } catch (SQLException e) {
      return known; // the observation reports a server that takes no session
    }
  }

  private static ServerFinding describe(ChecksumFailures found, Turn turn) {
    return Findings.problem(
            ServerFindingKind.SERVER_FINDING_KIND_CHECKSUM_FAILURES,
            "",
            "has damaged pages, and queries that read them fail (checksum failures: %d, the last at %s)"
                .formatted(found.unrepaired(), Instant.ofEpochSecond(found.lastMillis() / 1000)),
            turn.primary().isPresent()
                ? "if a standby can read the tables that PostgreSQL's log names, move the primary there with primacy switchover"
                : "check its disk, then replace its data with primacy reinit")
        .toBuilder()
        .setValue(Long.toString(found.unrepaired()))
        .build();
  }
}
