package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ActivityViews;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;

/**
 * Gives the standby leader its {@code restore_command}, while {@code source.archive} is set or the
 * archive is its upstream.
 */
public record SourceArchive(LocalInstance instance)
    implements Resource<Boolean, RepairPlan.Repair> {
  private static final String RETRY_INTERVAL = "wal_retrieve_retry_interval";
  private static final String NO_HISTORY_FILES = "case %f in *.history) exit 1;; esac; ";

  /** Returns the settings that differ from those of a detached standby. */
  Map<String, String> buildSettings(Upstream upstream) {
    LocalServerSettings config = instance.config();
    boolean restores =
        config.source().archive() ? upstream.isOtherSite() : upstream.equals(Upstream.ARCHIVE);
    if (!restores) {
      return Map.of();
    }
    return config
        .cluster()
        .postgres()
        .backup()
        .restoreCommand()
        // PostgreSQL would follow any later timeline, also that of a restored copy.
        .map(command -> config.source().archive() ? command : NO_HISTORY_FILES + command)
        // PostgreSQL exits if the command is killed, or ends as ssh does without a connection.
        .map(command ->
            "PGBACKREST_PG1_PATH=%s sh -c %s || exit 1"
                .formatted(
                    quote(config.dataDir().toString().replace("%", "%%")), quote(command.strip())))
        .map(command -> Map.of(OwnedSettings.RESTORE_COMMAND, command, RETRY_INTERVAL, "1s"))
        .orElse(Map.of());
  }

  private static String quote(String text) {
    return "'" + text.replace("'", "'\"'\"'") + "'";
  }

  @Override
  public Boolean read(Turn turn) throws IOException {
    Map<String, String> wanted = buildWantedSettings(turn);
    return !instance
        .directory()
        .readAutoConf()
        .settings()
        .entrySet()
        .containsAll(wanted.entrySet());
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws IOException, SQLException {
    EffectOutcome _ =
        new SettingsWriter(instance)
            .writeAndReload(
                buildWantedSettings(repair.turn()),
                Deadline.after(instance.config().times().observation()));
  }

  private Map<String, String> buildWantedSettings(Turn turn) {
    Map<String, String> wanted = OwnedSettings.buildDetachedSettings(instance.config());
    wanted.keySet().retainAll(Set.of(OwnedSettings.RESTORE_COMMAND, RETRY_INTERVAL));
    wanted.putAll(
        buildSettings(turn.standby().flatMap(ObservedServer.Standby::upstream).orElseThrow()));
    return wanted;
  }

  /** Terminates the last command of a detached standby. */
  void terminateCommand() throws IOException, SQLException {
    instance
        .session()
        .query(
            "select pid from %s a where backend_type = 'startup'"
                .formatted(ActivityViews.SERVER_PROCESSES),
            row -> row.getInt(1))
        .stream()
        .flatMap(pid -> ProcessHandle.of(pid).stream())
        .flatMap(ProcessHandle::children)
        .flatMap(ProcessHandle::descendants)
        .forEach(ProcessHandle::destroyForcibly);
  }
}
