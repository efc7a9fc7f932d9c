package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Verification;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the commands of the guides to backups and restores with real pgBackRest. Only paths, names
 * and the recovery target are replaced.
 */
class BackupGuideIT {

  @RegisterExtension
  static final RealCluster CLUSTER = RealCluster.of(2).using(TestPostgres.forDebianTools());

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path root = cluster.plan().directory();

  @Test
  void backsUpVerifiesAndRestoresAfterAChangeOfPrimary() throws Exception {
    install(blocks("backups", "ini").getFirst());
    Iterator<String> guide = blocks("backups", "sh").iterator();
    assertThat(verify().sentence()).contains("backup.verify_command is not set");
    onPrimary(guide.next()); // the stanza
    asOperator(guide.next()); // the configuration
    var _ = CLUSTER.awaitSteady();

    Run withoutBackup = verify();
    assertThat(withoutBackup.exit()).isEqualTo(1);
    assertThat(withoutBackup.sentence()).contains("no backup was restored", "no backup set found");
    assertThat(Run.of(cluster, "check").out())
        .anyMatch(line -> line.matches("problem.*the last verification failed.*"));
    assertThat(cluster.fetchStatus().orElseThrow().toString())
        .doesNotContain("no backup set found");

    String backup = guide.next();
    onPrimary(backup);
    Instant backupEnd = Instant.now();
    NodeId first = CLUSTER.primary();
    assertThat(Run.of(cluster, "switchover", "--yes").exit()).isZero();
    var _ = CLUSTER.awaitSteady();
    onPrimary("psql -c \"create table precious as select 'good'\"");
    var _ = cluster.server(CLUSTER.primary()).executeSql(RestoreCopyGuide.CREATE_TABLE);
    // pgBackRest compares whole seconds.
    await(() -> Instant.now().isAfter(backupEnd.plusSeconds(2)));
    String target = onPrimary("psql -Atc 'select now()'").strip();
    onPrimary("psql -d app -c 'drop table invoices'; psql -c 'drop table precious'");
    asOperator(guide.next()); // the verification
    assertThat(Run.of(cluster, "check").out())
        .anyMatch(line -> line.matches("ok.*a backup was verified.*"));
    assertThat(
            ScrapedMetrics.of(cluster).leader().of("primacy_cluster_backup_verified_age_seconds"))
        .hasSize(1);

    assertThat(guide).isExhausted();
    onPrimary(backup.replace("--type=full", "--type=incr")); // it is too new for the copy
    var copy = new RestoreCopyGuide(cluster, first);
    copy.requireRefusal("yesterday 12:00", "a backup from before that time");
    assertThat(copy.bringTableBack(target, "show archive_mode")).isEqualTo("off");
    // The next restore discards the history that this backup has.
    onPrimary(
        "%1$s/pgbackrest --stanza=orders expire --set=$(basename %1$s/backups/backup/orders/*I)"
            .formatted(root));

    NodeId away = CLUSTER.primary();
    try (ReportedPrimaries subscribers = ReportedPrimaries.by(cluster)) {
      replaceData(first, away, target);
      awaitAnnounced(subscribers, first);
      cluster.startAgent(away); // its server still runs as a primary, with the discarded history
      var _ = CLUSTER.awaitSteady();
      onPrimary("psql -c \"insert into precious values ('new')\"");

      cluster.killAgent(first);
      long _ = cluster.server(first).kill();
      awaitAnnounced(subscribers, away);
      cluster.startAgent(first);
      var _ = CLUSTER.awaitSteady();
    }
    assertThat(onPrimary("psql -Atc 'table precious'")).isEqualTo("good\nnew\n");
    asOperator("primacy backup verify orders"); // the old backup, along all timelines
    onPrimary(backup);
    assertThat(Run.of(cluster, "check").out())
        .noneMatch(line -> line.matches("problem.*(archiv|timeline).*"));

    interruptAndLoseTheNode();
  }

  private static void awaitAnnounced(ReportedPrimaries subscribers, NodeId primary) {
    await(() -> subscribers.haveAllHeardOf(primary));
  }

  private void replaceData(NodeId node, NodeId away, String target) throws IOException {
    List<String> guide = blocks("restore", "sh");
    String variables =
        guide
            .get(0)
            .replace("/var/lib/postgresql/orders", cluster.plan().node(node).dataDir().toString())
            .replaceFirst("TARGET='.*'", "TARGET='" + target + "'");
    String stop = guide.get(2);
    cluster.killAgent(away);
    asOperator(guide.get(1));
    on(node, variables + stop);

    // For a moment, this host plays that of a new cluster.
    String history = "find %s/backups/archive/orders -name '*.history' | sort".formatted(root);
    String before = on(node, history);
    on(
        node,
        variables
            + "rm -r \"$PGDATA\"; sed -i 's/^.orders.$/[copy]/' pgbackrest.conf\n"
            + guide.get(5));
    on(node, variables + root + "/pgbackrest --stanza=copy check\n" + stop);
    assertThat(on(node, history)).isEqualTo(before);
    on(node, "sed -i 's/^.copy.$/[orders]/' pgbackrest.conf");

    on(node, variables + guide.get(3));
    var _ =
        cluster.await(
            "the restored server",
            RealCluster.SOON,
            status -> status.getClusters(0).getPrimary().equals(node.name()));
    asOperator(guide.get(4).replace("pg2,pg3", away.name()));
  }

  private void interruptAndLoseTheNode() {
    Verification success =
        cluster.fetchStatus().orElseThrow().getClusters(0).getBackup().getLastSuccess();
    NodeId node = new NodeId(success.getNode());
    Path copy = Path.of(success.getDirectory());
    asOperator(
        "primacy config set orders --yes backup.verify_command='touch %d/begun; exec sleep 600'");
    try (Run.Started command = Run.start(cluster, "backup", "verify")) {
      await(() ->
          Files.exists(copy.resolve("data/begun"))
              && command.saidOnError().stream()
                  .anyMatch(line -> !line.contains("waiting for the managers")));
      command.terminate();
      await(() -> !cluster.fetchStatus().orElseThrow().getClusters(0).getBackup().hasRunning());
      assertThat(copy).doesNotExist();
    }

    CompletableFuture<Run> followed = Run.inBackground(cluster, "backup", "verify", "-o", "json");
    await(() -> Files.exists(copy.resolve("data/begun")));
    Run second = Run.of(cluster, "backup", "verify", "--wait", "0");
    assertThat(second.exit()).isEqualTo(4);
    assertThat(second.sentence()).contains("is verifying a backup already");
    await(() -> sleeping(node).isPresent());
    ProcessHandle restore = sleeping(node).orElseThrow();
    cluster.killAgent(node);
    await(() -> restore.info().command().isEmpty());

    cluster.plan().managers().forEach(manager -> cluster.killManager(manager.id()));
    cluster.plan().managers().forEach(manager -> cluster.startManager(manager.id()));
    var _ =
        cluster.await(
            "the last success",
            RealCluster.RECOVERY_TIMEOUT,
            status ->
                status.getClustersList().stream()
                    .anyMatch(each -> each.getBackup().getLastSuccess().equals(success)));
    cluster.startAgent(node);
    assertThat(followed.join().exit()).isEqualTo(1);
    assertThat(String.join("", followed.join().out())).contains("CANCELLED", "has crashed");
    assertThat(copy).doesNotExist();
  }

  private Optional<ProcessHandle> sleeping(NodeId node) {
    return cluster
        .agent(node)
        .orElseThrow()
        .descendants()
        .filter(child -> child.info().commandLine().orElse("").endsWith("/sleep 600"))
        .findAny();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(RealCluster.SOON).until(condition);
  }

  private Run verify() {
    return Run.of(cluster, "backup", "verify");
  }

  /**
   * The nodes share this host, so a script picks the file of the node in whose directory it works.
   */
  private void install(String configuration) throws IOException {
    for (var node : cluster.plan().nodes()) {
      Files.writeString(
          node.directory().resolve("pgbackrest.conf"),
          configuration
                  .replace("/var/lib/postgresql/orders", node.dataDir().toString())
                  .replace(
                      "[global]",
                      "[global]\nlock-path=%1$s/lock\nspool-path=%1$s/spool\nlog-level-file=off"
                          .formatted(node.directory()))
              + "pg1-port=%d\npg1-socket-path=%s/socket\n"
                  .formatted(node.postgres().port(), node.directory()));
    }
    DurableFiles.write(
        root.resolve("pgbackrest"),
        """
        #!/bin/sh
        for host in %s; do
          case "$PWD/ $*" in *"$host/"*) exec pgbackrest --config="$host/pgbackrest.conf" "$@" ;; esac
        done
        exit 127
        """
            .formatted(
                cluster.plan().nodes().stream()
                    .map(node -> node.directory().toString())
                    .collect(Collectors.joining(" "))),
        PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private List<String> blocks(String guide, String language) throws IOException {
    return new Guide(guide)
        .readBlocks(language).stream()
            .map(block ->
                block
                    .replace("pgbackrest ", root + "/pgbackrest ")
                    .replace("/mnt/backups", root + "/backups")
                    .replace("/usr/lib/postgresql/17/bin", cluster.plan().binDir().toString()))
            .toList();
  }

  /** A shell splits the words, and this JVM runs them, because starting another one takes time. */
  private void asOperator(String commands) {
    for (String line :
        onPrimary("primacy() { printf '%s\\t' \"$@\"; echo; }\n" + commands).lines().toList()) {
      Run run =
          Run.of(
              cluster,
              line.replace("\torders\t", "\t" + cluster.plan().cluster() + "\t").split("\t", 0));
      System.out.println(run);
      assertThat(run.exit()).as("%s", run).isZero();
    }
  }

  private String onPrimary(String commands) {
    return on(CLUSTER.primary(), commands);
  }

  private String on(NodeId id, String commands) {
    var node = cluster.plan().node(id);
    String host =
        "cd %s; export PGHOST=$PWD/socket PGPORT=%d PGDATABASE=postgres\n"
            .formatted(node.directory(), node.postgres().port());
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            cluster.plan().user().wrapCommand(List.of("sh", "-ec", host + commands)),
            "",
            RealCluster.RECOVERY_TIMEOUT);
    assertThat(ended.succeeded()).as("%s%n%s", commands, ended.output()).isTrue();
    return ended.output();
  }
}
