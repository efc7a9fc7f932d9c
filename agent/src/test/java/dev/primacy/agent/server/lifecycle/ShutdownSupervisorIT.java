package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that a shutdown ends whatever is in its way, and that it is not cut short. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class ShutdownSupervisorIT {

  private final List<Process> clients = new ArrayList<>();
  private TestCluster cluster;
  private TestServer a;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    a.execute(
        "alter system set wal_level = logical",
        "alter system set archive_mode = on",
        "alter system set archive_command = 'true'");
    Files.delete(a.config.dataDir().resolve("standby.signal"));
    Path rules = a.config.hbaFile();
    String forClients =
        "host all,replication %s 127.0.0.1/32 trust\n".formatted(System.getProperty("user.name"));
    Files.writeString(rules, forClients + Files.readString(rules));
    a.restartByHand();
  }

  @AfterEach
  void end() throws IOException {
    clients.forEach(Process::destroyForcibly);
    cluster.close();
  }

  @Test
  void silentClientsAreCutOffAndTheOthersGetEverything() throws Exception {
    TestServer b = cluster.standby("b", a, 101);
    Path changes = cluster.root().resolve("changes");
    a.sql("select pg_create_logical_replication_slot('silent', 'test_decoding')");
    a.sql("select pg_create_logical_replication_slot('awake', 'test_decoding')");
    Process subscriber =
        client("pg_recvlogical", "-dpostgres", "-Ssilent", "--start", "-f/dev/null");
    Process receiver =
        client("pg_receivewal", "-D" + Files.createDirectory(cluster.root().resolve("wal")));
    var _ = client("pg_recvlogical", "-dpostgres", "-Sawake", "--start", "-f" + changes);
    TestCluster.await()
        .until(() ->
            a.sql("select count(*) from pg_stat_replication where state = 'streaming'")
                .equals("4"));
    Libc.kill((int) subscriber.pid(), Libc.SIGSTOP);
    Libc.kill((int) receiver.pid(), Libc.SIGSTOP);
    // More than a socket holds, so that the walsenders cannot even send their last error.
    a.sql("select pg_logical_emit_message(true, '', repeat('x', 10000000))");
    TestCluster.await().until(() -> changes.toFile().length() > 10_000_000);
    a.sql("select pg_logical_emit_message(true, '', 'the last change')");

    a.does(new LocalEffect.StopCleanly());

    Position end = awaitEnd().orElseThrow();
    TestCluster.await().until(() -> b.standby().end().equals(end));
    assertThat(Files.readString(changes).contains("the last change")).isTrue();
    assertThat(a.facts().stopHeldUpBy())
        .contains("walsender", "the agent terminated the connection")
        .doesNotContain("immediately");
  }

  @Test
  @Tag("nightly")
  void aSessionThatIgnoresAStopByHandIsEndedWithTheServer() throws Exception {
    Path begun = cluster.root().resolve("begun");
    var _ =
        client(
            "psql",
            "-dpostgres",
            "-c",
            "copy (select) to program 'trap \"\" INT TERM; touch %s; sleep 90'".formatted(begun));
    TestCluster.await().until(() -> Files.exists(begun));

    Libc.kill(a.postmaster(), Libc.SIGINT);

    assertThat(awaitEnd()).isEmpty();
    assertThat(a.facts().stopHeldUpBy()).contains("COPY", "immediately");
    a.does(new LocalEffect.StartDetached());
    assertThat(a.facts().stop().shutdown()).isEmpty();
  }

  @Test
  @Tag("nightly")
  void aStopThatMakesProgressIsNotCutShort() throws Exception {
    // The first file alone takes longer than ShutdownPlan.SERVER_TIMEOUT.
    archiveFiveFiles("if mkdir ../slow; then for i in $(seq 12); do sleep 1; done; fi");

    a.does(new LocalEffect.StopCleanly());

    assertThat(awaitEnd()).isPresent();
    assertThat(a.config.dataDir().resolve("pg_wal/archive_status"))
        .isDirectoryNotContaining("glob:**.ready");
    assertThat(a.facts().stopHeldUpBy()).contains("archiver");
  }

  private void archiveFiveFiles(String command) throws Exception {
    a.execute("alter system set archive_command = '" + command + "'", "select pg_reload_conf()");
    for (int files = 0; files < 5; files++) {
      a.execute("select pg_logical_emit_message(true, '', '')", "select pg_switch_wal()");
    }
  }

  /** Returns the end of its WAL if the stop was clean. */
  private Optional<Position> awaitEnd() {
    TestCluster.await()
        .atMost(Duration.ofSeconds(45))
        .pollInterval(Duration.ofMillis(50))
        .until(() -> a.facts().server() instanceof ObservedServer.Down down && !down.attached());
    System.out.println("  " + a.facts().stop().shutdown().orElseThrow());
    return ((ObservedServer.Down) a.facts().server()).end();
  }

  private Process client(String program, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                a.config.binaryPath(program).toString(),
                "-h127.0.0.1",
                "-p" + a.config.listen().port(),
                "-U" + System.getProperty("user.name")));
    command.addAll(List.of(arguments));
    clients.add(new ProgramRunner(command).start());
    return clients.getLast();
  }
}
