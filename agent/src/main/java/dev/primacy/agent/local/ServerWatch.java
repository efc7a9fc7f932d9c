package dev.primacy.agent.local;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_AGENT_NOT_RESTARTED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DISK_FULL;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DISK_LOW;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_WAL_RECEIVED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_REPLAY_CONFLICT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SERVER_CRASHED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SERVER_NOT_READY;

import dev.primacy.agent.server.lifecycle.ServerLogExcerpt;
import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.InstalledProgram;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells operators about the server's disks and version, and why it has crashed or does not advance.
 * It only reads, so it also works in a pause.
 */
public final class ServerWatch {

  private static final Logger LOGGER = LoggerFactory.getLogger(ServerWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  // An obstacle is shown only after this many rounds, because brief obstacles occur in every
  // restart and failover.
  private static final int ROUNDS_UNTIL_SHOWN = 4;

  private static final String SEE_LOG = "see PostgreSQL's log on that host";

  private final LocalServerSettings config;
  private final String cluster;
  private final BackgroundTask rounds = BackgroundTask.create("server-watch");
  private final Findings findings = new Findings();
  private volatile List<Disk> disks = List.of();
  private volatile Optional<String> crash = Optional.empty();

  private final BackgroundTask logReader = BackgroundTask.create("crash-cause");
  private volatile Optional<ServerLogExcerpt> sinceStart = Optional.empty();
  private volatile String crashCause = "";
  private long incarnation; // only the control thread uses it

  // Only the rounds use these.
  private final Map<ServerFindingKind, Integer> roundsSeen = new EnumMap<>(ServerFindingKind.class);
  private Optional<ServerLogExcerpt> withoutStream = Optional.empty();
  private long workingIncarnation;
  private long installedAt;
  private String installed = "";

  public ServerWatch(LocalServerSettings config, String cluster) {
    this.config = config;
    this.cluster = cluster;
  }

  /**
   * Adds the cause of a crash. That cannot wait for a round, because the managers record the first
   * report of it.
   *
   * @param limit how long a slow or hung disk may delay that report
   */
  public LocalFacts addCrashCause(LocalFacts facts, Duration limit) {
    boolean isNew = facts.incarnation() != incarnation;
    boolean hasCrashed =
        facts.server() instanceof ObservedServer.Down down
            && down.end().isEmpty()
            && facts.stop().drainedWalEnd().isEmpty()
            && !facts.isStoppedByLease();
    incarnation = facts.incarnation();
    if (hasCrashed) {
      logReader.request(this::readCrashCause);
    } else if (isNew && incarnation != 0) {
      logReader.enqueue(this::skipOldLog);
    }
    if (isNew) {
      boolean _ = logReader.awaitIdle(limit);
    }
    return hasCrashed && !crashCause.isEmpty() ? facts.withCrashCause(crashCause) : facts;
  }

  private void skipOldLog() throws IOException {
    crashCause = "";
    sinceStart = Optional.of(ServerLogExcerpt.startAtCurrentEnd(config));
  }

  private void readCrashCause() throws IOException {
    if (sinceStart.isPresent()) {
      Optional<String> logged = sinceStart.get().findCrash();
      crash = logged.or(() -> crash); // a rewind starts and stops the server again
      // The log may be on the full disk too, and then has no message.
      crashCause =
          Stream.concat(DiskSpace.describeFull(DiskSpace.measure(config)).stream(), logged.stream())
              .collect(Collectors.joining("; "));
    }
  }

  /** Adds the results of the last round, and begins the next if it is due. */
  public void addDetails(LocalFacts facts, ServerDetails.Builder details) {
    ServerDetails observed = details.build();
    rounds.start(INTERVAL, () -> check(facts, observed));
    details.addAllDisks(disks).addAllFindings(findings());
  }

  List<ServerFinding> findings() {
    return findings.all();
  }

  void check(LocalFacts facts, ServerDetails details) {
    disks = DiskSpace.measureWithState(config);
    findings.publish(
        "its disk space", disks.stream().flatMap(disk -> review(disk).stream()).toList());
    findings.publish("the permissions of its data", reviewPermissions(facts));
    List<ServerFinding> obstacles = List.of();
    List<ServerFinding> version = List.of();
    try {
      obstacles = findObstacles(facts, details);
      version = compareVersions(details.getServerVersion());
    } catch (IOException e) {
      LOGGER.debug("cannot read the log or the version of PostgreSQL", e);
    }
    roundsSeen.keySet().retainAll(obstacles.stream().map(ServerFinding::getKind).toList());
    obstacles.forEach(one -> roundsSeen.merge(one.getKind(), 1, Integer::sum));
    findings.publish(
        "its server",
        obstacles.stream()
            .filter(one -> roundsSeen.getOrDefault(one.getKind(), 0) >= ROUNDS_UNTIL_SHOWN)
            .toList());
    findings.publish("its PostgreSQL version", version);
    findings.publish("its Primacy version", checkInstallation());
  }

  private static List<ServerFinding> checkInstallation() {
    return InstalledProgram.isReplaced()
        ? List.of(
            Findings.warning(
                SERVER_FINDING_KIND_AGENT_NOT_RESTARTED,
                "",
                "Primacy was installed, but the agent was not restarted, so the earlier version still runs",
                "on its host, without stopping PostgreSQL: systemctl restart primacy-agent"))
        : List.of();
  }

  static Optional<ServerFinding> review(Disk disk) {
    String sentence =
        DiskSpace.describe(disk)
            + (DiskSpace.hasOnlyState(disk)
                ? "; writes continue, but without space the agent cannot rewind, clone or save a configuration, and PostgreSQL's log on that disk is lost"
                : "; without space, writes fail or PostgreSQL crashes");
    String remedy =
        "enlarge the disk or free space, but delete no "
            + (DiskSpace.hasOnlyState(disk) ? "state file of the agent" : "WAL file");
    if (DiskSpace.isFull(disk)) {
      return Optional.of(
          Findings.problem(SERVER_FINDING_KIND_DISK_FULL, disk.getPath(), sentence, remedy));
    }
    if (DiskSpace.isLow(disk)) {
      return Optional.of(
          Findings.warning(SERVER_FINDING_KIND_DISK_LOW, disk.getPath(), sentence, remedy));
    }
    return Optional.empty();
  }

  /**
   * Checks the permissions of a running server's data directory, which PostgreSQL checks only at
   * its start. If a start has already failed, PostgreSQL's own message is shown instead.
   */
  private List<ServerFinding> reviewPermissions(LocalFacts facts) {
    try {
      String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(config.dataDir()));
      return facts.incarnation() == 0 || mode.matches("....-.---")
          ? List.of()
          : List.of(
              Findings.problem(
                  ServerFindingKind.SERVER_FINDING_KIND_WRONG_PERMISSIONS,
                  "",
                  "the data directory has the permissions %s; PostgreSQL runs, but would not start again"
                      .formatted(mode),
                  "type on that host: chmod g-w,o= " + config.dataDir()));
    } catch (IOException e) {
      return List.of(); // the observation reports a directory that is missing
    }
  }

  private List<ServerFinding> compareVersions(String running) throws IOException {
    long modified = config.binaryPath("postgres").toFile().lastModified();
    if (modified != installedAt) {
      installed = InstalledVersion.read(config);
      installedAt = modified;
    }
    if (running.isEmpty() || installed.isEmpty() || running.equals(installed)) {
      return List.of();
    }
    String cause = "PostgreSQL %s is installed, but %s still runs".formatted(installed, running);
    int major = InstalledVersion.parseMajor(running);
    return List.of(
        major == InstalledVersion.parseMajor(installed)
            ? Findings.warning(
                SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED,
                "",
                cause,
                "type: primacy restart %s --rolling".formatted(cluster))
            : Findings.problem(
                SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED,
                "",
                cause + ", and would not start again",
                "set agent.postgres.bin_dir to the binaries of PostgreSQL %d, and restart only the agent"
                    .formatted(major)));
  }

  /**
   * Finds what keeps the server from working. The findings are only warnings, because the managers
   * judge what it means that the node does not work.
   */
  private List<ServerFinding> findObstacles(LocalFacts facts, ServerDetails details)
      throws IOException {
    // A receiver that fails again and again streams for a moment each time.
    boolean works =
        facts.server() instanceof ObservedServer.Primary || details.getReplayPace().getStreaming();
    boolean keepsWorking = works && workingIncarnation == facts.incarnation();
    workingIncarnation = works ? facts.incarnation() : 0;
    if (keepsWorking) {
      crash = Optional.empty();
    }
    List<ServerFinding> found = new ArrayList<>();
    crash.ifPresent(message ->
        found.add(
            Findings.warning(
                SERVER_FINDING_KIND_SERVER_CRASHED,
                "",
                "PostgreSQL has crashed, and logged: " + message,
                SEE_LOG)));
    boolean hasUpstream =
        (facts.server() instanceof ObservedServer.Standby standby && standby.upstream().isPresent())
            || (facts.server() instanceof ObservedServer.Unresponsive closed
                && closed.isClosedStandby());
    if (keepsWorking || !hasUpstream) {
      withoutStream = Optional.empty();
    } else if (withoutStream.isEmpty()) {
      withoutStream = Optional.of(ServerLogExcerpt.startAtCurrentEnd(config));
    } else {
      withoutStream
          .get()
          .findReceiverError()
          .ifPresent(message ->
              found.add(
                  Findings.warning(
                      SERVER_FINDING_KIND_NO_WAL_RECEIVED,
                      "",
                      "this standby receives no WAL, and PostgreSQL has logged: " + message,
                      message.contains("has already been removed")
                          ? "unless a rebuild begins by itself, type: primacy reinit %s NODE"
                              .formatted(cluster)
                          : SEE_LOG)));
    }
    if (facts.server() instanceof ObservedServer.Unresponsive(String reason, _)
        && facts.trouble().isEmpty()
        && !details.hasCopying()
        && (!details.hasRejoin() || details.getRejoin().getStalled() || isOpen())
        && !facts.isStopping()
        && !facts.server().equals(ObservedServer.Unresponsive.servingDrill())) {
      found.add(explainSilence(reason));
    }
    if (details.getReplayPace().getInConflict()) {
      found.add(
          Findings.warning(
              SERVER_FINDING_KIND_REPLAY_CONFLICT,
              "",
              "a query on this standby blocks replay (a recovery conflict), so its readers see old rows",
              "find the query in pg_stat_activity and terminate it, or lower max_standby_streaming_delay"));
    }
    return found;
  }

  private boolean isOpen() throws IOException {
    return Postmaster.of(config.dataDir()).filter(Postmaster::acceptsSessions).isPresent();
  }

  private ServerFinding explainSilence(String reason) throws IOException {
    boolean isOpen = isOpen();
    if (isOpen && Files.notExists(config.socketPath())) {
      // A reload does not create a socket, and the managers restart only a server that answers.
      return Findings.warning(
          SERVER_FINDING_KIND_SERVER_NOT_READY,
          "",
          "PostgreSQL runs, but its socket %s is missing, so its agent cannot log in; only a start creates the socket"
              .formatted(config.socketPath()),
          "make sure that its directory exists, and stop PostgreSQL; unless the node is paused or only observed, a primary then fails over, and the agent starts the server again; type there as PostgreSQL's user: %s stop -D %s"
              .formatted(config.binaryPath("pg_ctl"), config.dataDir()));
    }
    boolean isStarting = reason.equals("starting");
    return Findings.warning(
        SERVER_FINDING_KIND_SERVER_NOT_READY,
        "",
        isStarting
            ? "PostgreSQL is starting, and accepts connections when it has replayed enough WAL"
            : "PostgreSQL does not answer its agent: " + reason,
        isOpen ? SEE_LOG + ", and check the host's load" : SEE_LOG);
  }
}
