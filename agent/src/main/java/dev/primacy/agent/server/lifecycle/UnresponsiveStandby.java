package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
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
      if (turn.server() instanceof ObservedServer.Unresponsive && isOpenStandby()) {
        return RepairPlan.ofUnresponsiveStandby(true, readUpstream(), restarts);
      }
    } catch (IOException e) {
      // The observation reports files that cannot be read, and no start would succeed.
    }
    return RepairPlan.ofUnresponsiveStandby(false, Optional.empty(), restarts);
  }

  /** A restart would replay a lock on a catalog again, so such a standby counts as closed. */
  private boolean isOpenStandby() throws IOException {
    Optional<Postmaster> open = instance.recentPostmaster().filter(Postmaster::acceptsSessions);
    return open.isPresent()
        && instance.directory().runsAsStandby()
        && !open.get().hasWaitingLocalSession();
  }

  private Optional<ObservedServer.Upstream> readUpstream() throws IOException {
    return instance
        .directory()
        .readAutoConf()
        .getValue(OwnedSettings.PRIMARY_CONNINFO)
        .flatMap(ConnInfo::parseUpstream);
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
