package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.server.systemd.FormerUnits;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.fencing.StandbyDetacher;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.ChildEnvironment;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.config.ClientRulesFile;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.StandbyLimits;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StaleLockFiles;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the PostgreSQL server in a separate session, so that it outlives the agent. */
public record ServerStarter(LocalInstance instance, IncarnationObservations observations) {

  private static final Logger LOGGER = LoggerFactory.getLogger(ServerStarter.class);

  // An old primary starts while the applications reconnect. More frequent polls would take CPU time
  // from them.
  private static final Duration INTERVAL = Duration.ofMillis(10);
  private static final Duration POSTMASTER_TIMEOUT = Duration.ofSeconds(1);

  /**
   * Starts the server as a standby without an upstream, with the sentinel as durability rule, even
   * if it was a primary.
   */
  public EffectOutcome startDetached(Deadline deadline) throws SQLException, IOException {
    return startDetached(false, deadline);
  }

  /**
   * Like {@link #startDetached}, but lets a primary that was stopped cleanly lower {@code
   * max_connections} and its relatives. PostgreSQL refuses that to a hot standby, and every primary
   * begins as a standby. So this one starts with {@code hot_standby = off}, which means nothing
   * after its promotion.
   */
  public EffectOutcome startAsCandidate(Deadline deadline) throws SQLException, IOException {
    return startDetached(true, deadline);
  }

  private EffectOutcome startDetached(boolean mayLower, Deadline deadline)
      throws SQLException, IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    if (running.isPresent()) {
      return awaitReady(deadline) instanceof EffectOutcome.Failed failed
          ? failed
          : detachRunning(deadline);
    }
    if (instance.isSharedMemoryAttached()) {
      return EffectOutcome.failed(
          "processes of the last start still run" + instance.describeSurvivingProcesses());
    }
    DataDirectory directory = instance.directory();
    if (!(directory.inspectContents() instanceof DataDirectory.Contents.Data)) {
      return EffectOutcome.failed("the data directory contains no data");
    }
    prepareFiles(deadline);
    return launchWithLimits(mayLower && directory.findCleanWalEnd().isPresent(), deadline);
  }

  /** Writes the files of a stopped server for its start as a detached standby. */
  void prepareFiles(Deadline deadline) throws SQLException, IOException {
    DataDirectory directory = instance.directory();
    HostOwnedFiles files = new HostOwnedFiles(instance.config());
    files.refresh();
    files.refreshPassFile();
    ClientRulesFile.writeLinesOfRole(instance.config());
    new SettingsWriter(instance).write(OwnedSettings.buildDetachedSettings(instance.config()));
    directory.putStandbySignal();
    new InterruptedPromotion(instance).deleteOwnHistoryFiles(deadline);
    // These files were prepared for a promotion that did not happen. The server would take them for
    // its ancestry.
    directory.historyFiles().forgetPreparations();
    new WalEndAtFollow(directory).restore(new WalFileBackups(instance)::saveCopy);
  }

  /**
   * Starts the server again if a setting is too low for a standby of this primary. The
   * configuration files stay as they are, and the agent reports the difference.
   */
  private EffectOutcome launchWithLimits(boolean lowers, Deadline deadline)
      throws SQLException, IOException {
    SortedMap<String, String> raised = new TreeMap<>();
    while (true) {
      EffectOutcome started = launch(raised, deadline);
      if (!(started instanceof EffectOutcome.Failed failed)
          || instance.findPostmaster().isPresent()) {
        return started;
      }
      SortedMap<String, String> needed =
          StandbyLimits.computeRequired(instance.config(), failed.reason(), deadline);
      if (raised.entrySet().containsAll(needed.entrySet())) {
        return started;
      }
      if (lowers) {
        return launch(new TreeMap<>(Map.of("hot_standby", "off")), deadline);
      }
      raised.putAll(needed);
    }
  }

  private EffectOutcome detachRunning(Deadline deadline) throws SQLException, IOException {
    if (!instance.readState().inRecovery()) {
      return EffectOutcome.failed("the server runs as a primary and must be stopped first");
    }
    return new StandbyDetacher(instance, observations).detach(deadline);
  }

  /**
   * Starts the server as its files say. That is a standby, except for a new cluster, which has no
   * {@code standby.signal} yet.
   */
  EffectOutcome launch(Deadline deadline) throws SQLException, IOException {
    return launch(new TreeMap<>(), deadline);
  }

  /** Starts the server as its files say, with further settings on the command line. */
  EffectOutcome launch(SortedMap<String, String> further, Deadline deadline)
      throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    List<ServerFinding> obstacles = ConfigurationFiles.findObstacles(config);
    if (!obstacles.isEmpty()) {
      return EffectOutcome.failed(ConfigurationFiles.describe(obstacles.getFirst()));
    }
    new FormerUnits(config).awaitStopped();
    Files.createDirectories(config.stateDir());
    ServerLogRotation.create(config.serverLog());
    ServerLogExcerpt serverLog = ServerLogExcerpt.startAtCurrentEnd(config);
    new StaleLockFiles(config).remove(config.dataDir());
    System.getenv().keySet().stream()
        .filter(ChildEnvironment::changesReplication)
        .forEach(name ->
            LOGGER.warn(
                "PostgreSQL does not get the variable {}, because it would also apply to replication; set it in the command or connection string that needs it",
                name));
    Process process =
        new ProgramRunner(buildCommand(config, further), config.dataDir())
            .start(config.serverLog());
    // Until its postmaster is there, an observation would take the server for one that has failed.
    deadline
        .limitTo(POSTMASTER_TIMEOUT)
        .await(INTERVAL, () -> !process.isAlive() || instance.findPostmaster().isPresent());
    boolean ended =
        instance
                .lock()
                .await(deadline, INTERVAL, () -> !process.isAlive() || isReady() || isClosed())
            && !process.isAlive()
            && instance.findPostmaster().isEmpty();
    return ended
        ? EffectOutcome.failed(
            "PostgreSQL exited while it started: "
                + serverLog.readFailureReason()
                + formatLogHint())
        : awaitReady(deadline);
  }

  private static List<String> buildCommand(
      LocalServerSettings config, SortedMap<String, String> further) throws IOException {
    // In a new session, neither a signal to the agent's process group nor the agent's end reaches
    // the server.
    List<String> command = new ArrayList<>(List.of("setsid"));
    command.add(config.binaryPath("postgres").toString());
    command.addAll(List.of("-D", config.dataDir().toString()));
    SortedMap<String, String> settings =
        OwnedSettings.buildCommandLineSettings(config, config.directory().readMajorVersion());
    if (new DrillMarkerFile(config.directory()).exists()) {
      settings.putAll(DrillServer.buildIsolatingSettings(config));
    }
    settings.putAll(further);
    settings.put("data_directory", config.dataDir().toString()); // a file would override -D
    settings.forEach((name, value) -> command.addAll(List.of("-c", name + "=" + value)));
    if (!config.isConfigFileInDataDir()) {
      command.addAll(List.of("-c", "config_file=" + config.configFile()));
    }
    return command;
  }

  /** A start has no time limit, so this must also end if the server does. */
  private EffectOutcome awaitReady(Deadline deadline) throws SQLException, IOException {
    return instance
                .lock()
                .await(
                    deadline,
                    INTERVAL,
                    () -> isReady() || isClosed() || instance.findPostmaster().isEmpty())
            && isReady()
        ? EffectOutcome.DONE
        : EffectOutcome.failed(
            instance
                    .findPostmaster()
                    .map(p ->
                        "postmaster "
                            + p.pid()
                            + " is not ready; its status is '"
                            + p.status()
                            + "'")
                    .orElse("no postmaster runs")
                + formatLogHint());
  }

  private boolean isClosed() throws IOException {
    return instance
        .findPostmaster()
        .filter(p -> p.isWarmStandby() || observations.findClosedStandbyWalEnd(p).isPresent())
        .isPresent();
  }

  // Reads the file instead of connecting, because each attempt would cost the starting server a
  // process.
  private boolean isReady() throws IOException {
    return instance.findPostmaster().filter(Postmaster::acceptsSessions).isPresent();
  }

  private String formatLogHint() {
    return "; see " + instance.config().serverLog();
  }
}
