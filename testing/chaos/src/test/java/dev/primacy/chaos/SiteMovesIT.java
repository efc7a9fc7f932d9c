package dev.primacy.chaos;

import static dev.primacy.chaos.RealSites.clientFile;
import static dev.primacy.chaos.RealSites.file;
import static dev.primacy.chaos.RealSites.formatHosts;
import static dev.primacy.chaos.RealSites.formatMove;
import static dev.primacy.chaos.RealSites.manager;
import static dev.primacy.chaos.RealSites.requireRefusal;
import static dev.primacy.chaos.RealSites.requireSuccess;
import static dev.primacy.chaos.RealSites.run;
import static dev.primacy.chaos.RealSites.runOnPrimary;
import static dev.primacy.chaos.RealSites.startAgents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.PostgresBinaries;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Moves the writes back and forth between two sites that are 40 ms apart, and share an archive. */
@Tag("nightly")
class SiteMovesIT {
  private static final Duration ROUND_TRIP = Duration.ofMillis(40);

  private enum Victim {
    COMMAND,
    OLD_MANAGER,
    NEW_MANAGER,
    OLD_AGENT,
    NEW_AGENT,
    OLD_POSTMASTER,
    NEW_POSTMASTER
  }

  /** The points of a move, in their order. */
  private enum Step {
    BEGUN,
    STOPPING,
    HANDED_OVER,
    TAKING_OVER
  }

  @RegisterExtension final RealSites sites = new RealSites();

  private ChaosCluster from;
  private ChaosCluster to;

  @BeforeEach
  void startBothSites() throws IOException {
    sites.prepare(TestPostgres.findSelected().or(PostgresBinaries::find).orElseThrow(), true);
    from = sites.first();
    to = sites.second();
    Path wal = file(from, "wal");
    sites.start(
        Map.of(
            "parameters.archive_mode",
            "on",
            "parameters.archive_command",
            "mkdir -p WAL; if test -f WAL/%f; then cmp %p WAL/%f; else cp %p WAL/$$ && mv WAL/$$ WAL/%f; fi"
                .replace("WAL", wal.toString()),
            "backup.restore_command",
            "cp " + wal + "/%f %p",
            "backup.verify_command",
            "cp -a " + file(from, "base") + "/. %d"));
    runOnPrimary(
        from,
        "PGPASSWORD=$(cat ../secrets/replication) pg_basebackup -h %s -U primacy_replication -c fast -D ../base"
            .formatted(from.plan().node(from.findPrimary()).postgres().host()));
    Path settings = Files.writeString(file(to, "demo.yaml"), requireSuccess(from, "config show"));
    requireSuccess(
        to, "cluster create demo --file %s source.hosts=%s".formatted(settings, formatHosts(from)));
    startAgents(to);
    var _ = sites.awaitFollowing(to);
  }

  @Test
  void losesNoRowInTenMovesWithAKilledProcessInEach() throws IOException {
    List<Object> data = sites.identifyData();
    try (var _ =
            sites
                .networks()
                .spread(List.of("a", "a", "b", "b"), ROUND_TRIP, from.plan().directory());
        var writers =
            new WritersOnAllNodes(sites.connectionString(), from.server(from.findPrimary()))) {
      writers.requireAllRowsOn(from.server(from.findPrimary()));
      for (int i = 0; i < 4; i++) {
        var _ = writers.takeLongestPause();
        requireSuccess(from, formatMove(from, to));
        completeMove(writers, "nothing killed");
      }
      moveAndKill(Victim.COMMAND, Step.BEGUN, writers);
      moveAndKill(Victim.OLD_MANAGER, Step.STOPPING, writers);
      moveAndKill(Victim.NEW_MANAGER, Step.TAKING_OVER, writers);
      moveAndKill(Victim.OLD_AGENT, Step.STOPPING, writers);
      moveAndKill(Victim.NEW_AGENT, Step.TAKING_OVER, writers);
      moveAndKill(Victim.OLD_POSTMASTER, Step.BEGUN, writers);
      moveAndKill(Victim.NEW_POSTMASTER, Step.STOPPING, writers);
      moveAndKill(Victim.NEW_POSTMASTER, Step.TAKING_OVER, writers);
      moveAndKill(Victim.NEW_MANAGER, Step.BEGUN, writers);
      moveAndKill(Victim.OLD_AGENT, Step.HANDED_OVER, writers);
    }
    assertThat(sites.identifyData()).as("nothing is cloned").isEqualTo(data);
    requireSuccess(from, "backup verify");
  }

  private void moveAndKill(Victim victim, Step step, WritersOnAllNodes writers) {
    NodeId primary = from.findPrimary();
    NodeId leader = new NodeId(fetchStatus(to).getSite().getStandbyLeader());
    ProcessHandle postmaster = from.server(primary).findPostmaster().orElseThrow();
    try (Run.Started command = Run.start(from, formatMove(from, to).split(" ", -1))) {
      await()
          .atMost(RealCluster.SOON)
          .pollInterval(Duration.ofMillis(10))
          .until(() ->
              command.hasEnded()
                  || (command.saidOnError().toString().contains("the move begins")
                      && hasReached(step)));
      assertThat(command.hasEnded()).as("%s", command.saidOnError()).isFalse();
      switch (victim) {
        case COMMAND -> command.kill();
        case OLD_MANAGER -> restartManager(from);
        case NEW_MANAGER -> restartManager(to);
        case OLD_AGENT -> restartAgent(from, primary);
        case NEW_AGENT -> restartAgent(to, leader);
        case OLD_POSTMASTER -> postmaster.destroyForcibly();
        case NEW_POSTMASTER -> to.server(leader).kill();
      }
      Run run = command.end(RealCluster.RECOVERY_TIMEOUT);
      System.out.println(run);
      if (victim == Victim.COMMAND) {
        await().atMost(RealCluster.SOON).until(() -> hasReached(Step.HANDED_OVER));
        assertThat(requireRefusal(from, formatMove(to, from)))
            .contains("the other direction is half done");
      } else if (run.exit() != 0) {
        // Only a primary that is not seen to stop cleanly may end a move.
        assertThat(victim)
            .as("%s", run)
            .isIn(Victim.OLD_MANAGER, Victim.OLD_AGENT, Victim.OLD_POSTMASTER);
        assertThat(run.sentence()).contains("the writes stay at the old site");
        // After a failover there, the other site may have to rewind, which outlasts a move's
        // timeout.
        var _ = sites.awaitFollowing(to);
      }
    }
    requireSuccess(from, formatMove(from, to));
    completeMove(writers, victim + " killed when " + step);
  }

  private boolean hasReached(Step step) {
    return switch (step) {
      case BEGUN -> fetchStatus(from).getPhase() != Phase.PHASE_STEADY;
      case STOPPING ->
          Set.of(Phase.PHASE_STOPPING_PRIMARY, Phase.PHASE_FOLLOWING)
              .contains(fetchStatus(from).getPhase());
      case HANDED_OVER -> fetchStatus(from).getPhase() == Phase.PHASE_FOLLOWING;
      case TAKING_OVER -> fetchStatus(to).getPhase() != Phase.PHASE_FOLLOWING;
    };
  }

  private static ClusterStatus fetchStatus(ChaosCluster site) {
    return site.await("a status", RealCluster.SOON, status -> status.getClustersCount() > 0)
        .getClusters(0);
  }

  private static void restartManager(ChaosCluster site) {
    site.killManager(manager(site));
    site.startManager(manager(site));
  }

  @Test
  void aStalledSiteStepsDownWithoutItsManagerAndTakesTheWritesBack() {
    requireSuccess(from, "config set demo --yes source.hosts=" + formatHosts(to));
    runOnPrimary(from, "psql -c 'create unlogged table kept as select 1'");
    var _ = sites.awaitFollowing(to);
    NodeId primary = from.findPrimary();
    from.killManager(manager(from));
    try (var _ = from.freezeHost(from.plan().nodes().getFirst().id());
        var _ = from.freezeHost(from.plan().nodes().getLast().id())) {
      var _ =
          to.await(
              "a silent source",
              RealCluster.SOON,
              status ->
                  DiagnosticCode.SOURCE_UNREACHABLE.isIn(
                      status.getClusters(0).getDiagnosticsList()));
      requireSuccess(to, "site promote --yes");
      runOnPrimary(to, "psql -c 'create table discard_allowed ()'");
    }
    await()
        .atMost(RealCluster.SOON)
        .until(() -> ServerProcesses.list(from.server(primary)).isEmpty());
    from.startManager(manager(from));
    RealSites.awaitReplaced(from, "kept");

    assertThat(requireSuccess(from, "site promote --force --yes")).contains("take the writes back");
    RealSites.awaitReplaced(to, "discard_allowed");
    requireSuccess(to, "site follow --force --yes --source " + clientFile(from));
    var _ = sites.awaitFollowing(to);
    assertThat(from.server(primary).executeSql("table kept")).isEqualTo("1");
    requireSuccess(from, "backup verify");
  }

  private static void restartAgent(ChaosCluster site, NodeId node) {
    site.killAgent(node);
    site.startAgent(node);
  }

  private void completeMove(WritersOnAllNodes writers, String fault) {
    ChaosCluster old = from;
    from = to;
    to = old;
    var _ = sites.awaitFollowing(to);
    writers.requireAllRowsOn(from.server(from.findPrimary()));
    System.out.printf(
        "moved, %s: writes paused for %d ms; %d rows so far%n",
        fault, writers.takeLongestPause().toMillis(), writers.copyAcknowledged().size());
  }

  @Test
  void demotesAPromotedSiteWithoutMisleadingARestoreOrHoldingItsClients() throws IOException {
    List<Object> data = sites.identifyData();
    assertThat(requireSuccess(to, "site promote --force --yes")).contains("takes writes now");
    sites.awaitWritable(to);
    int dead = fetchStatus(to).getNodes(0).getTimeline();
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            IntStream.rangeClosed(2, dead)
                .allMatch(
                    number -> Files.exists(file(from, "wal/%08X.history".formatted(number)))));
    Files.writeString(file(to, "orders.ini"), "app = dbname=app\n");
    Files.writeString(
        file(to, "users"), "\"app\" \"%s\"\n".formatted(to.connectionString().password()));
    Files.writeString(
        file(to, "pgbouncer.ini"),
        OtherProgram.documented("ini")
                .replace("/etc/pgbouncer/primacy", to.plan().directory().toString())
            + "auth_type = trust\nauth_file = users\nserver_tls_sslmode = require\nunix_socket_dir = "
            + to.plan().directory()
            + "\n");

    try (OtherProgram _ = OtherProgram.start(to, "pgbouncer", "pgbouncer.ini");
        Run.Started adapter =
            Run.start(
                to,
                "pooler",
                "pgbouncer",
                "demo",
                "--hold",
                "1h",
                "--socket",
                file(to, ".s.PGSQL.6432").toString(),
                "--databases",
                file(to, "orders.ini").toString())) {
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(
              () -> assertThat(adapter.saidOnError().toString()).contains("PgBouncer leads to"));

      assertThat(requireSuccess(to, "site follow --force --yes --source " + clientFile(from)))
          .contains("is restarted", "is now on timeline");

      var _ = sites.awaitFollowing(to);
      assertThat(adapter.saidOnError().toString()).contains("the writes have moved");
      assertThat(
              runOnPrimary(
                  from,
                  "psql -h %s -p 6432 -Atc 'select pg_is_in_recovery()' app app"
                      .formatted(to.plan().directory())))
          .isEqualTo("t\n");
    }
    assertThat(fetchStatus(from).getNodesList()).allMatch(node -> node.getTimeline() > dead);
    requireSuccess(from, "backup verify");
    assertThat(sites.identifyData()).as("nothing is cloned").isEqualTo(data);
  }
}
