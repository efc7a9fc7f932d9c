package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.effect.LocalEffect.OpenDrill;
import dev.primacy.core.wal.Timeline;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Restarts a standby as the primary of a drill. All that isolates it is on the command line, which
 * no configuration file overrides and no later start inherits.
 */
public record DrillServer(LocalInstance instance, IncarnationObservations observations) {
  private static final Duration INTERVAL = Duration.ofMillis(50);

  /** Returns the settings for every start on a drill's data, also the one before their rewind. */
  static Map<String, String> buildIsolatingSettings(LocalServerSettings config) {
    Map<String, String> settings = new TreeMap<>();
    settings.put("listen_addresses", "");
    settings.put("archive_mode", "off");
    settings.put("archive_cleanup_command", "");
    settings.put("recovery_end_command", "");
    // The rewind reads all WAL of the drill, and no archive has it.
    Optional.ofNullable(
            ConfigurationFiles.readEffectiveValues(config).get("max_slot_wal_keep_size"))
        .filter(limit -> !limit.startsWith("-"))
        .ifPresent(limit -> settings.put("wal_keep_size", limit));
    return settings;
  }

  private SortedMap<String, String> buildServingSettings(int port) {
    SortedMap<String, String> settings = new TreeMap<>();
    // libpq tries its next host if a port is closed, but not if pg_hba.conf refuses it.
    settings.put("port", Integer.toString(port));
    settings.put("listen_addresses", String.join(",", instance.config().listenHosts()));
    settings.put(OwnedSettings.STANDBY_NAMES, "");
    // A subscription would take production's changes from its publisher, and a scheduler would
    // repeat its jobs.
    settings.put("max_logical_replication_workers", "0");
    settings.put("max_worker_processes", "0");
    settings.put("hot_standby", "off"); // a hot standby refuses so few workers
    return settings;
  }

  /** Stops the server if it runs, starts it on the drill's port, and promotes it. */
  public EffectOutcome open(OpenDrill effect, Deadline deadline) throws IOException, SQLException {
    new DrillMarkerFile(instance.directory()).write();
    return stop(deadline).then(() -> start(effect, deadline)).then(() -> promote(deadline));
  }

  private EffectOutcome stop(Deadline deadline) throws IOException, SQLException {
    ServerStopper stopper = new ServerStopper(instance);
    EffectOutcome _ = stopper.beginCleanStop(); // it may just have ended by itself
    boolean _ =
        instance
            .lock()
            .await(
                deadline.limitTo(instance.config().times().busyTimeout()),
                INTERVAL,
                () -> instance.findPostmaster().isEmpty());
    return stopper.stop(deadline.limitTo(instance.config().times().effect()));
  }

  private EffectOutcome start(OpenDrill effect, Deadline deadline)
      throws IOException, SQLException {
    ServerStarter starter = new ServerStarter(instance, observations);
    starter.prepareFiles(deadline);
    EffectOutcome started = starter.launch(buildServingSettings(effect.port()), deadline);
    if (instance.findPostmaster().isEmpty() || deadline.hasPassed()) {
      return started;
    }
    DataDirectory directory = instance.directory();
    HistoryFiles history = directory.historyFiles();
    new StandbyMarkerFile(directory).delete();
    history.prepareForPromotion(
        history.findNewestNumber(),
        new Timeline(new DrillMarkerFile(directory).chooseNextTimeline(), effect.order()),
        List.of());
    return EffectOutcome.DONE;
  }

  private EffectOutcome promote(Deadline deadline) throws IOException, SQLException {
    instance.directory().requestPromotion();
    instance.findPostmaster().ifPresent(postmaster -> postmaster.signal(Libc.SIGUSR1));
    boolean ended =
        instance
            .lock()
            .await(
                deadline,
                INTERVAL,
                () -> instance.findPostmaster().map(Postmaster::acceptsSessions).orElse(true));
    instance.directory().putStandbySignal();
    return EffectOutcome.doneIf(
        ended && instance.findPostmaster().isPresent(),
        "the promotion did not end; see " + instance.config().serverLog());
  }
}
