package dev.primacy.cli.playground;

import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_DELAYED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.output.PlaygroundView;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.Apt;
import dev.primacy.localcluster.ClusterReadinessCheck;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.Playground;
import dev.primacy.localcluster.PlaygroundCleaner;
import dev.primacy.localcluster.PlaygroundDiscoveryDirectory;
import dev.primacy.localcluster.WriterHistory;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.Waits;
import dev.primacy.postgres.datadir.TestedVersions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code playground} command: runs a complete installation on this host, for trying out. */
@Command(
    name = "playground",
    mixinStandardHelpOptions = true,
    description = {
      "Runs three managers and some PostgreSQL nodes on this host until you press Ctrl-C.",
      "They listen only on loopback. All other commands find them, for example `primacy status`."
    })
public final class PlaygroundCommand implements Runnable {

  private static final Duration FRAME_INTERVAL = Duration.ofMillis(500);
  private static final int MAX_NODES = 9;
  private static final String ALTERNATE_SCREEN = "\033[?1049h\033[?25l";
  private static final String OWN_SCREEN = "\033[?25h\033[?1049l";

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "How many PostgreSQL nodes, 1 to 9. Default: ${DEFAULT-VALUE}.")
  private int nodes = 3;

  @Option(
      names = "--async",
      description = {
        "Commits wait for no standby, and a failover may lose up to 1 GiB of WAL.",
        "The primary stops if for 5 s neither the managers nor all other nodes confirm that it is still the primary."
      })
  private boolean async;

  @Mixin private LocalOptions where = new LocalOptions();

  @Option(
      names = "--no-install",
      description = "Do not install PostgreSQL if it is missing; only say how.")
  private boolean noInstall;

  @Option(names = "--keep", description = "Keep the data and the logs at the end.")
  private boolean keep;

  private final CommandContext context;
  private final TerminalCapabilities style;

  PlaygroundCommand(CommandContext context) {
    this.context = context;
    this.style = new TerminalCapabilities(context.hasColours(), context.hasUnicode());
  }

  @Override
  public void run() {
    if (nodes < 1 || nodes > MAX_NODES) {
      throw new CommandFailure(Exit.USAGE, "--nodes takes a number from 1 to " + MAX_NODES);
    }
    installMissingPostgres();
    Path programs = where.requirePostgres();
    OsUser user = OsUser.forPlayground();
    PlaygroundDiscoveryDirectory markers = PlaygroundDiscoveryDirectory.of(context.environment());
    PlaygroundCleaner.clean(markers, user, this::print);
    Playground playground = new Playground(markers, keep);
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> stop(playground)));
    try {
      Address page = playground.reservePageAddress();
      LocalCluster cluster =
          playground.prepare(() -> buildSpec(programs, user), PrivateCa::createAndIssue);
      print(
          "data and logs are in %s; the processes run as user %s"
              .formatted(cluster.plan().directory(), user.name()));
      startAndWatch(playground, cluster, page);
    } catch (CommandFailure e) {
      // While the playground is stopping, the error is only a consequence of the stop.
      if (!playground.isStopping()) {
        throw e;
      }
    }
  }

  private void installMissingPostgres() {
    if (!noInstall && where.isPostgresMissing() && Apt.isUsable()) {
      print("installing PostgreSQL with apt-get (--no-install prevents this)");
      // Name the major version, because the package "postgresql" may install an untested version.
      List<String> packages =
          IntStream.iterate(TestedVersions.NEWEST, TestedVersions::includes, major -> major - 1)
              .mapToObj(major -> "postgresql-" + major)
              .toList();
      context.progress().run("installing PostgreSQL", () -> Apt.installFirstAvailable(packages));
    }
  }

  private LocalClusterLayout.Spec buildSpec(Path programs, OsUser user) {
    return new LocalClusterLayout.Spec(
        where.chooseDirectory(),
        programs,
        user,
        nodes,
        async,
        Policy.Budget.DEFAULT.maxInARow(),
        true,
        LocalClusterLayout.MANAGERS);
  }

  private void startAndWatch(Playground playground, LocalCluster cluster, Address page) {
    long begin = System.nanoTime();
    WriterHistory writer =
        context
            .progress()
            .await("starting the playground", () -> playground.start(cluster, this::print));
    String url = PlaygroundPage.serve(page, cluster.plan());
    print("status page: " + url);
    announce(cluster, Duration.ofNanos(System.nanoTime() - begin));
    watch(playground, cluster, writer, url);
  }

  private void announce(LocalCluster cluster, Duration took) {
    NodeId primary = cluster.findPrimary();
    print("connect: psql \"" + cluster.connectionString() + "\"");
    suggestFailover(cluster, primary);
    print("ready after %d s: primary %s; Ctrl-C stops it".formatted(took.toSeconds(), primary));
  }

  private void suggestFailover(LocalCluster cluster, NodeId primary) {
    cluster
        .server(primary)
        .findOwnPostmaster()
        .ifPresent(postmaster ->
            print(
                "try: kill -9 %d (the postmaster of %s, the primary); then: %s explain"
                    .formatted(postmaster.pid(), primary, formatCommandPrefix())));
  }

  private void watch(
      Playground playground, LocalCluster cluster, WriterHistory writer, String page) {
    if (context.isTerminal()) {
      context.out().print(ALTERNATE_SCREEN);
    }
    EpochAnnouncer epochs = new EpochAnnouncer(new ClusterReadinessCheck(nodes, async));
    List<String> delays = List.of();
    while (!playground.isStopping()) {
      List<WriterHistory.Failover> fresh = writer.collectNewFailovers();
      List<String> restarted = playground.restartEnded(cluster);
      if (context.isTerminal()) {
        fetchView(cluster, writer, page).ifPresent(currentView -> draw(playground, currentView));
      } else {
        restarted.forEach(name -> print(name + " exited and was restarted"));
        epochs.describeNewEpochs(cluster).forEach(this::print);
        fresh.forEach(
            failover -> print("writer: " + PlaygroundView.describeFailover(failover, style)));
        List<ClusterStatus> status =
            cluster.fetchStatus().map(StatusResponse::getClustersList).orElse(List.of());
        epochs
            .describeRecovery(status)
            .ifPresent(recovery -> {
              print(recovery);
              suggestFailover(cluster, new NodeId(status.getFirst().getPrimary()));
            });
        delays = announceDelays(status, delays);
      }
      Waits.sleep(FRAME_INTERVAL);
    }
  }

  /** Says what the next failure will lead to, if that has changed; returns what was said last. */
  private List<String> announceDelays(List<ClusterStatus> status, List<String> said) {
    List<String> now =
        status.stream()
            .filter(c -> c.getFailoverBudget().getPrimaryUp())
            .map(c ->
                c.getDiagnosticsList().stream()
                    .filter(FAILOVER_DELAYED::matches)
                    .map(Diagnostics::describe)
                    .toList())
            .findFirst()
            .orElse(said);
    if (!now.equals(said)) {
      now.forEach(this::print);
    }
    return now;
  }

  private Optional<PlaygroundView> fetchView(
      LocalCluster cluster, WriterHistory writer, String page) {
    try {
      Optional<StatusResponse> status = cluster.fetchStatus();
      if (status.isEmpty()) {
        return Optional.empty();
      }
      HistoryResponse history = cluster.fetchHistory();
      return Optional.of(
          new PlaygroundView(
              status.get(),
              history,
              writer.count(),
              writer.failovers(),
              findPrimaryPid(cluster, status.get()),
              cluster.connectionString().toString(),
              page,
              formatCommandPrefix()));
    } catch (CommandFailure e) {
      return Optional.empty(); // no manager answers now: the previous content stays on the screen
    }
  }

  private static OptionalLong findPrimaryPid(LocalCluster cluster, StatusResponse status) {
    return status.getClustersList().stream()
        .map(ClusterStatus::getPrimary)
        .filter(name -> !name.isEmpty())
        .map(name -> cluster.server(new NodeId(name)))
        .flatMap(server -> server.findOwnPostmaster().stream())
        .mapToLong(ProcessHandle::pid)
        .findFirst();
  }

  /**
   * Overwrites the screen from the top left, line by line. This avoids the flicker of clearing it
   * first.
   */
  private void draw(Playground playground, PlaygroundView currentView) {
    StringBuilder frame = new StringBuilder("\033[H");
    for (String line : currentView.render(style, ZoneId.systemDefault())) {
      frame.append(line).append("\033[K\r\n");
    }
    frame.append("\033[J");
    if (!playground.isStopping()) {
      context.out().print(frame);
      context.out().flush();
    }
  }

  private void stop(Playground playground) {
    if (context.isTerminal()) {
      context.out().print(OWN_SCREEN);
    }
    context.progress().run("stopping the playground", () -> playground.stop(this::print));
  }

  /** Returns how to type a command so that it reaches this playground and no real cluster. */
  private String formatCommandPrefix() {
    Path launcher = Path.of(System.getProperty("primacy.launcher", "primacy"));
    Path here = Path.of("").toAbsolutePath();
    return (new RemoteOptions(context).knowsOtherManagers() ? "PRIMACY_MANAGERS=playground " : "")
        + (here.equals(launcher.getParent()) ? "./primacy" : launcher.toString());
  }

  private void print(String line) {
    context.progress().recordOutput();
    context.out().println(style.replaceUnsupportedCharacters(line));
    context.out().flush();
  }
}
