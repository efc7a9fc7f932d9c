package dev.primacy.agent.server.systemd;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_IN_FORMER_UNIT;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.config.DebianCluster;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The units that started this server before its adoption. A file in the state directory names them
 * until a release. Debian's unit obeys {@code start.conf}; any other has a condition on that file.
 * So the agent can turn them off and on without being root.
 */
public record FormerUnits(LocalServerSettings config) {

  private static final Logger LOGGER = LoggerFactory.getLogger(FormerUnits.class);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  public Path file() {
    return AgentFile.FORMER_UNITS.pathIn(config);
  }

  public List<String> readNames() throws IOException {
    return DurableFiles.read(file()).orElse("").lines().toList();
  }

  public void remember(Collection<String> names) throws IOException {
    DurableFiles.write(file(), String.join("\n", names) + "\n");
  }

  /**
   * Waits before a start. When its postmaster has ended, a unit runs its {@code ExecStop}, which
   * stops whatever server it finds in the data directory. That costs only another start, so a unit
   * that hangs does not keep the server down.
   */
  public void awaitStopped() throws SQLException {
    try {
      List<String> names = readNames();
      // This wait does not use the deadline of the start: each new order cancels that deadline, but
      // the start still goes on.
      boolean _ =
          Deadline.after(STOP_TIMEOUT)
              .await(
                  INTERVAL,
                  () ->
                      SystemdUnit.query(names, STOP_TIMEOUT).stream()
                          .noneMatch(SystemdUnit::isBusy));
    } catch (IOException e) {
      LOGGER.warn(
          "PostgreSQL starts, although its former unit may not have ended: {}",
          FailureText.describe(e));
    }
  }

  /** Finds that the adopted postmaster still runs. Only root could move it out of its unit. */
  public List<ServerFinding> review() throws IOException {
    return Postmaster.of(config.dataDir())
        .flatMap(server -> SystemdUnit.findUnitOfProcess(server.pid()))
        .filter(readNames()::contains)
        .map(unit ->
            Findings.warning(
                SERVER_FINDING_KIND_IN_FORMER_UNIT,
                unit,
                "PostgreSQL still runs in "
                    + unit
                    + ", so a stop of that unit or an upgrade of PostgreSQL's package stops PostgreSQL without a switchover",
                "before you stop the unit or upgrade the package, run: primacy restart --rolling"))
        .stream()
        .toList();
  }

  /** Lets the units start the server again, as they did before the adoption. */
  public void reenable() throws IOException {
    for (DebianCluster cluster : DebianCluster.of(config.dataDir())) {
      cluster.restoreStartMode();
      if (!cluster.readStartMode().equals("auto")) {
        LOGGER.warn(
            "Debian does not start PostgreSQL at a boot; if no other tool does, run: echo auto >{}",
            cluster.startConfFile());
      }
    }
    DurableFiles.delete(file());
  }
}
