package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.server.settings.DurabilityRuleLoader;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.StreamPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.session.ServerState;
import java.io.IOException;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the facts of the {@link StreamPlan} from the real server, and makes its changes. */
public record StreamGuard(LocalInstance instance, LocalFactsCollector collector)
    implements Resource<StreamPlan.Facts, StreamPlan.Step> {
  private static final Logger LOGGER = LoggerFactory.getLogger(StreamGuard.class);

  @Override
  public StreamPlan.Facts read(Turn turn) throws IOException, SQLException {
    return new StreamPlan.Facts(
        collector.mayCountTwice().stream().map(ServerState.Sender::pid).toList(),
        turn.standby().isPresent() && skipsWal(turn.standby().get()),
        turn.server() instanceof ObservedServer.Absent && !instance.hasEnded());
  }

  /**
   * Whether the standby asks for a later segment of a new timeline, although it lacks that
   * timeline's first segment. That happens if the end of its WAL was not known when it began to
   * follow the primary.
   */
  private boolean skipsWal(ObservedServer.Standby standby) throws IOException, SQLException {
    DataDirectory directory = instance.directory();
    return standby.upstream().isPresent()
        && directory.historyFiles().findNewestNumber() != standby.end().timeline().number()
        && directory
            .segments()
            .isStartSkipped(standby.end(), instance.readState().received().orElse(Lsn.ZERO));
  }

  /** If the server cannot be stopped now, the next turn tries again. */
  @Override
  public void apply(StreamPlan.Step step) throws IOException, SQLException {
    Deadline deadline = Deadline.after(instance.config().times().effect());
    switch (step) {
      case StreamPlan.TerminateWalsender(int pid) ->
          DurabilityRuleLoader.terminateWalsender(instance.session(), pid);
      case StreamPlan.StopServer _ -> new ServerStopper(instance).stop(deadline);
      case StreamPlan.RemoveIncompleteRecord(var start) -> {
        LOGGER.warn(
            "the last record of the WAL is incomplete; PostgreSQL starts again without that record");
        new IncompleteWalRecordRemover(instance).remove(start, deadline);
      }
    }
  }
}
