package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.os.DirectoryLock;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Follows docs/guides/restore-copy.md on a node's host. Only names and the time are replaced. */
record RestoreCopyGuide(ChaosCluster cluster, NodeId node) {

  static final String CREATE_TABLE =
      "\\c app\nset role app; create table invoices as select generate_series(1, 200) id;";

  /**
   * Brings the dropped table back, and then its deleted rows. Returns the copy's answer to a query.
   */
  String bringTableBack(String time, String query) throws IOException {
    List<String> steps = new Guide("restore-copy").readBlocks("sh");
    try {
      Run restored = restore(time);
      System.out.println(restored);
      assertThat(restored.exit()).as("%s", restored).isZero();
      assertThat(restored.sentence()).contains("replaying the archive");
      String connect = findCommand(restored, "Connect:");
      String answer = shell(connect + " -d app -Atc '" + query + "'").strip();
      Run repeated = restore(time);
      assertThat(repeated.sentence()).contains("has a copy already", connect);
      assertThat(repeated.out()).isEqualTo(restored.out());

      String dsn = Run.of(cluster, "dsn", "--database", "app").out().getFirst();
      String variables =
          steps
              .get(1)
              .replaceFirst("COPY=.*", "COPY=" + directory())
              .replace("$(primacy dsn orders --database shop)", dsn);
      assertThat(shell(variables + steps.get(2))).contains(" 200\n");
      String delete = "psql -d \"$CLUSTER\" -c 'delete from invoices where id < 100'\n";
      String count = "psql -d \"$CLUSTER\" -Atc 'select count(distinct id) from invoices'";
      assertThat(shell(variables + delete + steps.get(3) + count)).endsWith("\n200\n");

      List<String> remove = List.of(findCommand(restored, "Remove:").split(" ", -1));
      Path lockFile = AgentFile.RESTORE_COPY_LOCK.pathIn(cluster.plan().node(node).stateDir());
      DirectoryLock otherCommand = DirectoryLock.tryAcquire(lockFile).orElseThrow();
      assertThat(run(remove.stream().skip(1).toArray(String[]::new)).sentence())
          .contains("is still at work");
      otherCommand.release();
      assertThat(run(remove.stream().skip(1).toArray(String[]::new)).exit()).isZero();
      assertThat(directory()).doesNotExist();
      return answer;
    } finally {
      NodePostgres.stop(
          cluster.plan().binDir(), cluster.plan().user(), directory().resolve("data"));
    }
  }

  void requireRefusal(String time, String why) {
    Run refused = restore(time);
    assertThat(refused.exit()).as("%s", refused).isEqualTo(1);
    assertThat(refused.sentence()).contains(why).doesNotContain("replaying");
    assertThat(directory()).doesNotExist();
  }

  private Path directory() {
    return cluster
        .plan()
        .node(node)
        .directory()
        .resolve("primacy-copy-" + cluster.plan().cluster() + "." + node);
  }

  private Run restore(String time) {
    return run(
        "backup",
        "restore-copy",
        "--time",
        time,
        "-c",
        cluster.plan().node(node).configFile().toString());
  }

  private Run run(String... arguments) {
    try (Run.Started command = Run.start(cluster, arguments)) {
      return command.end(RealCluster.RECOVERY_TIMEOUT);
    }
  }

  private static String findCommand(Run run, String label) {
    return run.out().stream()
        .filter(line -> line.startsWith(label))
        .map(line -> line.substring(label.length()).strip())
        .findFirst()
        .orElseThrow();
  }

  private String shell(String commands) throws IOException {
    String script =
        "PATH=%s:$PATH\n%s".formatted(cluster.plan().binDir(), commands.replace("shop", "app"));
    try (OtherProgram shell = OtherProgram.start(cluster, "sh", "-ec", script)) {
      return shell.awaitSuccess();
    }
  }
}
