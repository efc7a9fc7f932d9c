package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the facts of {@link RepairPlan#ofUnresponsiveStandby}, and stops the real server. */
public final class UnresponsiveStandby implements Resource<Boolean, RepairPlan.Repair> {
  private static final Logger LOGGER = LoggerFactory.getLogger(UnresponsiveStandby.class);

  private final LocalInstance instance;
  private int restarts;

  public UnresponsiveStandby(LocalInstance instance) {
    this.instance = instance;
  }

  /** Returns the plan for this turn. It reads files only while the server does not answer. */
  public RepairPlan buildPlan(Turn turn) {
    restarts = turn.answers() ? 0 : restarts;
    try {
      // A restart would not cure a stalled volume.
      if (turn.server() instanceof ObservedServer.Unresponsive && !instance.isVolumeStalled()) {
        Optional<Postmaster> running = instance.recentPostmaster();
        if (running.isPresent() && isOpenStandby(running.get())) {
          return RepairPlan.ofUnresponsiveStandby(
              readUpstream(), running.get().readRecoveryProgress(), restarts);
        }
      }
    } catch (IOException e) {
      // The observation reports files that cannot be read, and no start would succeed.
    }
    return RepairPlan.NONE;
  }

  /** A restart would replay a lock on a catalog again, so such a standby counts as closed. */
  private boolean isOpenStandby(Postmaster running) throws IOException {
    return running.acceptsSessions()
        && instance.directory().runsAsStandby()
        && !running.hasWaitingLocalSession(instance.config().admin().user());
  }

  private Optional<ObservedServer.Upstream> readUpstream() throws IOException {
    AutoConf file = instance.directory().readAutoConf();
    return file.getValue(OwnedSettings.PRIMARY_CONNINFO)
        .flatMap(ConnInfo::parseUpstream)
        .or(() ->
            file.getValue(OwnedSettings.RESTORE_COMMAND)
                .filter(command -> !command.isBlank())
                .map(_ -> ObservedServer.Upstream.ARCHIVE));
  }

  /** A server that answers is reported as unresponsive too, if its WAL files are missing. */
  @Override
  public Boolean read(Turn turn) throws IOException {
    try {
      var _ = instance.readState();
      return false;
    } catch (SQLException e) {
      return true;
    }
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws SQLException, IOException {
    restarts++;
    LOGGER.warn(
        "PostgreSQL is restarted, because it does not answer the agent, and commits may wait for this standby; its WAL is kept");
    EffectOutcome _ =
        new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
  }
}
