package dev.primacy.chaos;

import static dev.primacy.chaos.RealSites.clientFile;
import static dev.primacy.chaos.RealSites.file;
import static dev.primacy.chaos.RealSites.formatHosts;
import static dev.primacy.chaos.RealSites.formatMove;
import static dev.primacy.chaos.RealSites.manager;
import static dev.primacy.chaos.RealSites.requireRefusal;
import static dev.primacy.chaos.RealSites.requireSuccess;
import static dev.primacy.chaos.RealSites.runOnPrimary;
import static dev.primacy.chaos.RealSites.startAgents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the guide to a second site, with one pgBackRest repository for both. Only names, addresses
 * and paths are replaced.
 */
class SecondSiteGuideIT {
  private static final Guide GUIDE = new Guide("second-site");

  @RegisterExtension final RealSites sites = new RealSites();

  private ChaosCluster berlin;
  private ChaosCluster paris;
  private Iterator<String> blocks;
  private int balancerPort;
  private int drillPort;

  @BeforeEach
  void startTheFirstSite() throws IOException {
    sites.prepare(TestPostgres.forDebianTools(), false);
    berlin = sites.first();
    paris = sites.second();
    blocks = GUIDE.readBlocks("sh").iterator();
    drillPort = TestPorts.reserve();
    configureBalancer();
    String backup = installPgBackRest();
    sites.start(
        Map.of(
            "parameters.archive_mode",
            "on",
            "parameters.archive_command",
            backup + " archive-push %p",
            "backup.restore_command",
            backup + " archive-get %f %p",
            "backup.verify_command",
            backup + " restore --pg1-path=%d"));
    runOnPrimary(berlin, "%1$s stanza-create; %1$s backup".formatted(backup));
  }

  @Test
  void followsMovesAndComesBackAfterADisaster() throws Exception {
    assertThat(runNextBlock()).contains("is created as a standby cluster");
    startAgents(paris);
    assertThat(runNextBlock())
        .contains("standby cluster  following  standby leader", "a promotion would lose");
    NodeId leader = sites.awaitFollowing(paris);
    List<Object> data = sites.identifyData();
    refuseMistakes();
    try (ChaosWriter writer =
        ChaosWriter.start(
            sites.connectionString(), Duration.ofMillis(50), Duration.ofSeconds(10))) {
      loseTheLeaderAndTheSourcesPrimary(leader);
      try (OtherProgram _ = OtherProgram.start(berlin, "haproxy", "-db", "-f", "haproxy.cfg")) {
        runADrill();
        requireMove(runNextBlock(), paris, writer);
        assertThat(requireSuccess(berlin, formatMove(berlin, paris)))
            .doesNotContain("they stopped");
        requireMove(runNextMoveAgainstSignals(), berlin, writer);
      }
    }
    // The requests below the operations may quote any problem that made a command wait.
    assertThat(requireSuccess(paris, "history").replaceFirst("(?s)REQUESTED .*", ""))
        .contains("move from the other site", "move to the other site")
        .doesNotContain("restart", "failover to");
    loseBerlin();
    followParis();
    runNextBlock(); // the first backup, along the timelines of both sites
    assertThat(blocks).isExhausted();
    assertThat(sites.identifyData()).as("nothing is cloned").isEqualTo(data);
  }

  private void refuseMistakes() {
    assertThat(requireRefusal(paris, "site promote --yes"))
        .contains("the source still takes writes");
    assertThat(requireRefusal(paris, "config unset demo --yes source.hosts"))
        .contains("primacy site promote");
    assertThat(requireRefusal(paris, formatMove(paris, paris))).contains("the same site");
    assertThat(requireRefusal(berlin, "site follow --yes --source " + clientFile(paris)))
        .contains("would follow each other");
  }

  private void loseTheLeaderAndTheSourcesPrimary(NodeId leader) {
    paris.killHost(leader);
    long _ = berlin.server(berlin.findPrimary()).kill();
    var _ =
        paris.await(
            "another standby leader",
            RealCluster.SOON,
            status -> !status.getClusters(0).getSite().getStandbyLeader().equals(leader.name()));
    paris.startAgent(leader);
    var _ =
        berlin.await(
            "a failover", RealCluster.SOON, status -> status.getClusters(0).getEpoch() > 1);
    var _ = sites.awaitFollowing(paris);
  }

  private void runADrill() throws IOException {
    NodePostgres production = berlin.server(berlin.findPrimary());
    long postmaster = production.findPostmaster().orElseThrow().pid();
    NodeId leader = sites.awaitFollowing(paris);
    PlannedNode spare =
        paris.plan().nodes().stream()
            .filter(node -> !node.id().equals(leader))
            .findFirst()
            .orElseThrow();
    assertThat(runNextBlock()).contains(spare.id() + " takes the writes of a drill");
    assertThat(queryPort(berlin, "host=127.0.0.1 port=" + drillPort)).isEqualTo("" + drillPort);
    assertThat(
            runOnPrimary(
                berlin,
                "psql -qAt -h %s -p %d -c 'create table drilled ()' -c 'show archive_mode' -c 'show max_worker_processes'"
                    .formatted(spare.socketDir(), drillPort)))
        .isEqualTo("off\n0\n");

    String port = production.executeSql("show port");
    assertThat(
            queryPort(
                berlin,
                "host=127.0.0.1,127.0.0.1 port=%d,%s target_session_attrs=primary"
                    .formatted(spare.postgres().port(), port)))
        .isEqualTo(port);
    production.executeSql("create table during_drill ()");
    await()
        .atMost(RealCluster.SOON)
        .until(
            () -> !paris.server(leader).executeSql("select to_regclass('during_drill')").isEmpty());
    assertThat(requireRefusal(berlin, "site follow --yes --force --source " + clientFile(paris)))
        .contains("only runs a drill");
    assertThat(requireRefusal(berlin, formatMove(berlin, paris))).contains("a drill runs");

    assertThat(runNextBlock()).contains("has ended");
    var _ = sites.awaitFollowing(paris);
    assertThat(
            paris
                .server(spare.id())
                .executeSql("select to_regclass('during_drill'), to_regclass('drilled')"))
        .isEqualTo("during_drill|");
    assertThat(spare.dataDir().resolve("pg_wal"))
        .as("nothing of the drill's timeline is left for a later archiver")
        .isDirectoryNotContaining("glob:**/0000006*");
    assertThat(production.findPostmaster().orElseThrow().pid()).isEqualTo(postmaster);
  }

  private String runNextMoveAgainstSignals() {
    String[] words = readNextBlock().strip().replaceFirst("^primacy ", "").split(" ", -1);
    try (Run.Started command = Run.start(berlin, words)) {
      await()
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .pollInterval(Duration.ofMillis(10))
          .until(() ->
              command.hasEnded() || command.saidOnError().toString().contains("the move begins"));
      List.of(Libc.SIGHUP, Libc.SIGINT, Libc.SIGTERM).forEach(command::signal);
      Run run = command.end(RealCluster.RECOVERY_TIMEOUT);
      assertThat(run.exit()).as("%s", run).isZero();
      return String.join("\n", run.out());
    }
  }

  private void requireMove(String said, ChaosCluster site, ChaosWriter writer)
      throws IOException, SQLException {
    assertThat(said).contains("they stopped for about", "follows it");
    assertThat(writer.awaitMore(5, RealCluster.SOON)).isTrue();
    assertThat(writer.compare().lost()).isEmpty();
    String port = "" + site.plan().node(site.findPrimary()).postgres().port();
    String all = sites.connectionString().toString().replaceFirst(" dbname.*", "");
    assertThat(
            queryPort(
                site, GUIDE.readBlocks("conninfo").getFirst().replace("host=pg1,pg2,pg3,pg4", all)))
        .isEqualTo(port);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(queryPort(site, "host=127.0.0.1 port=" + balancerPort)).isEqualTo(port));
  }

  private static String queryPort(ChaosCluster site, String conninfo) {
    return runOnPrimary(
            site,
            "psql -Atc 'show port' '%s user=app password=%s'"
                .formatted(conninfo, site.connectionString().password()))
        .strip();
  }

  private void loseBerlin() throws IOException {
    sites.awaitWritable(berlin);
    NodeId primary = berlin.findPrimary();
    // One commit reaches only the archive, and the last one never leaves Berlin.
    runOnPrimary(
        berlin,
        """
        kill -STOP $(psql -Atc "select pid from pg_stat_replication where application_name = '%s'")
        psql -c 'create table archived ()'
        file=$(psql -Atc 'select pg_walfile_name(pg_switch_wal())')
        until psql -Atc "select last_archived_wal >= '$file' from pg_stat_archiver" | grep -q t; do sleep 0.1; done
        psql -c 'create table discard_allowed ()'
        """
            .formatted(ObservedServer.Upstream.STANDBY_LEADER));
    berlin.killManager(manager(berlin));
    berlin.plan().nodes().stream()
        .map(PlannedNode::id)
        .filter(id -> !id.equals(primary))
        .forEach(berlin::killHost);
    berlin.killHost(primary);
    var _ =
        paris.await(
            "a silent source",
            RealCluster.SOON,
            status ->
                DiagnosticCode.SOURCE_UNREACHABLE.isIn(status.getClusters(0).getDiagnosticsList()));
    assertThat(runNextBlock())
        .contains(
            "a promotion would lose", "cannot fence the other site", "this site takes writes");
    assertThat(requireSuccess(paris, "explain"))
        .contains("not fenced")
        .doesNotContain("holds every");
    runOnPrimary(paris, "psql -c 'create table kept (like archived)'");
  }

  private void followParis() throws IOException {
    berlin.startManager(manager(berlin));
    startAgents(berlin);
    RealSites.awaitReplaced(berlin, "discard_allowed");
    assertThat(
            requireRefusal(berlin, "failover demo --to " + berlin.plan().nodes().getFirst().id()))
        .contains("promoted to replace this one");
    assertThat(requireRefusal(berlin, "site promote --yes")).contains("add --force");
    assertThat(requireSuccess(berlin, "history")).contains("promotion of the other site");
    assertThat(requireRefusal(paris, "site follow --yes --source " + clientFile(berlin)))
        .contains("first give it the writes back");
    assertThat(runNextBlock())
        .contains("would discard", "the other would discard", "this site follows")
        .doesNotContain("is now on timeline");
    var _ = sites.awaitFollowing(berlin);
    for (PlannedNode node : berlin.plan().nodes()) {
      assertThat(
              berlin
                  .server(node.id())
                  .executeSql("select to_regclass('kept'), to_regclass('discard_allowed')"))
          .isEqualTo("kept|");
      assertThat(node.directory().resolve("data.primacy-quarantine"))
          .isDirectoryContaining("glob:**-timeline-*");
    }
  }

  private String readNextBlock() {
    return blocks
        .next()
        .replace("5499", "" + drillPort)
        .replace("berlin.yaml", clientFile(berlin))
        .replace("paris.yaml", clientFile(paris))
        .replace("orders.yaml", file(berlin, "demo.yaml").toString())
        .replace("orders", "demo")
        .replace("pg1,pg2", formatHosts(berlin))
        .replace("pg3,pg4", formatHosts(paris));
  }

  private String runNextBlock() throws IOException {
    StringBuilder said = new StringBuilder();
    for (String line : readNextBlock().lines().toList()) {
      String[] parts = line.replaceFirst("^primacy ", "").split(" >", -1);
      String out = requireSuccess(berlin, parts[0]);
      if (parts.length > 1) {
        Files.writeString(Path.of(parts[1]), out);
      }
      said.append(out);
    }
    return said.toString();
  }

  private void configureBalancer() throws IOException {
    balancerPort = TestPorts.reserve();
    String text =
        GUIDE.readBlocks("haproxy").getFirst().replace("*:5000", "127.0.0.1:" + balancerPort);
    for (PlannedNode node : sites.listNodes()) {
      int health = TestPorts.reserve();
      Files.writeString(
          node.configFile(),
          "  health: \"127.0.0.1:%d\"\n".formatted(health),
          StandardOpenOption.APPEND);
      text =
          text.replaceFirst("pg.:5432 check port 8008", node.postgres() + " check port " + health);
    }
    Files.writeString(
        file(berlin, "haproxy.cfg"),
        OtherProgram.documented("haproxy")
                .replaceAll("  (stats|lua-load) .*\n", "")
                .replaceFirst("(?s)listen .*", "")
            + text);
  }

  /**
   * Returns the command. The nodes share this host, so it picks the file of the node in whose
   * directory it works.
   */
  private String installPgBackRest() throws IOException {
    StringBuilder script = new StringBuilder("#!/bin/sh\n");
    for (PlannedNode node : sites.listNodes()) {
      Files.writeString(
          node.directory().resolve("pgbackrest.conf"),
          new Guide("backups")
                  .readBlocks("ini")
                  .getFirst()
                  .replace("/mnt/backups", file(berlin, "backups").toString())
                  .replace("/var/lib/postgresql/orders", node.dataDir().toString())
                  .replace(
                      "[global]",
                      "[global]\nlock-path=%1$s/lock\nspool-path=%1$s/spool\nlog-level-file=off"
                          .formatted(node.directory()))
              + "pg1-port=%d\npg1-socket-path=%s\n"
                  .formatted(node.postgres().port(), node.socketDir()));
      script.append(
          "case \"$PWD/ $*\" in *%1$s/*) exec pgbackrest --config=%1$s/pgbackrest.conf --stanza=orders \"$@\" ;; esac\n"
              .formatted(node.directory()));
    }
    DurableFiles.write(
        file(berlin, "pgbackrest"),
        script + "exit 127\n",
        PosixFilePermissions.fromString("rwxr-xr-x"));
    return file(berlin, "pgbackrest").toString();
  }
}
