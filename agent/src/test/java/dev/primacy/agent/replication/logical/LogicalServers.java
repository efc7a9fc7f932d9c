package dev.primacy.agent.replication.logical;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Real servers that allow logical slots, whose agents observe while a test waits. */
@ExtendWith(OrdinaryUser.class)
abstract class LogicalServers {

  private final List<TestServer> servers = new ArrayList<>();
  private final List<Process> consumers = new ArrayList<>();
  TestCluster cluster;
  TestServer a;

  Path binDir() {
    return TestPostgres.selected();
  }

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster(binDir());
    a = cluster.primary("a");
    allowLogicalSlots(a);
    Files.delete(a.config.dataDir().resolve("standby.signal"));
    a.restartByHand();
    add(a);
  }

  @AfterEach
  void end() throws IOException {
    consumers.forEach(Process::destroyForcibly);
    cluster.close();
  }

  TestServer standby(String name) throws IOException {
    TestServer server = cluster.detached(name);
    server.does(new LocalEffect.Stop());
    allowLogicalSlots(server);
    server.does(new LocalEffect.StartDetached());
    add(server);
    attach(server, a);
    return server;
  }

  /** From version 19 on, the default of {@code wal_level} allows them. */
  private static void allowLogicalSlots(TestServer server) throws IOException {
    if (server.config.readMajorVersion() < 19) {
      server.parameter("wal_level", "logical");
    }
  }

  private void add(TestServer server) {
    servers.add(server);
    server.local.setOwnNode(server.node);
    Map<String, String> nodes =
        servers.stream().collect(Collectors.toMap(s -> s.node.name(), TestServer::address));
    servers.forEach(s -> s.local.setNodes(nodes));
  }

  void attach(TestServer standby, TestServer primary) {
    String slots =
        "select count(*) from pg_replication_slots where slot_name = '%s'"
            .formatted(SlotNames.forNode(standby.node.name()));
    until(() -> primary.sql(slots).equals("1"));
    TestCluster.attach(standby, primary, 1);
  }

  Process consume(TestServer server) throws IOException {
    consumers.add(
        new ProgramRunner(
                List.of(
                    server.config.binaryPath("pg_recvlogical").toString(),
                    "-h" + server.config.admin().socketDir(),
                    "-p" + server.config.listen().port(),
                    "-dpostgres",
                    "-Scdc",
                    "--start",
                    "-F1",
                    "-s1",
                    "-f" + cluster.root().resolve("changes")))
            .start());
    until(() ->
        server
            .sql(
                "select count(*) from pg_replication_slots, pg_stat_replication where slot_name = 'cdc' and pid = active_pid")
            .equals("1"));
    return consumers.getLast();
  }

  String consumed() throws IOException {
    return DurableFiles.read(cluster.root().resolve("changes")).orElse("");
  }

  void until(Callable<Boolean> condition) {
    TestCluster.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          servers.forEach(TestServer::facts);
          return condition.call();
        });
  }

  void awaitFinding(TestServer server, String words) {
    until(() ->
        server.details().getFindingsList().stream().anyMatch(f -> f.getCause().contains(words)));
  }

  void stopPrimary() {
    a.does(new LocalEffect.StopCleanly());
    until(() ->
        a.facts().server() instanceof ObservedServer.Down down
            && !down.attached()
            && down.end().isPresent());
  }
}
