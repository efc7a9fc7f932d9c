package dev.primacy.agent.archive.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Servers that archive with the command of PostgreSQL's manual, and an archive that can fail. */
@ExtendWith(OrdinaryUser.class)
abstract class BacklogFixture {

  static final int SEGMENT = 1 << 20;

  final List<TestServer> running = new ArrayList<>();
  final Map<String, String> nodes = new TreeMap<>();
  TestCluster cluster;
  Path archive;
  Path down;
  Path hung;

  boolean canAsk;
  int timeline = 1;
  int rows;
  CloneSettings cloning = CloneSettings.DEFAULT;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    archive = Files.createDirectory(cluster.root().resolve("archive"));
    down = cluster.root().resolve("down");
    hung = cluster.root().resolve("hung");
  }

  @AfterEach
  void withdrawFindings() throws IOException {
    cluster.close();
  }

  LocalServerSettings settings(TestServer server) {
    SortedMap<String, String> parameters = new TreeMap<>();
    parameters.put("archive_mode", "on");
    parameters.put("wal_keep_size", "0");
    parameters.put(
        "archive_command",
        ("if [ -e %1$s ]; then echo $$ >>%1$s; tail --follow=name %1$s; exit 1; fi;"
                + " test ! -e %2$s && test ! -f %3$s/%%f && cp %%p %3$s/%%f")
            .formatted(hung, down, archive));
    BackupSettings backup =
        new BackupSettings(
            Optional.of(restoreCommand()).filter(_ -> canAsk),
            BackupSettings.DEFAULT.maxArchiveDelay(),
            Optional.empty(),
            Optional.empty());
    PostgresConfiguration postgres =
        new PostgresConfiguration(
            parameters,
            List.of(),
            List.of(),
            new TreeMap<>(Map.of("wal_segsize", "1")),
            backup,
            cloning);
    return server.config.withClusterConfiguration(
        new ClusterConfiguration(1, Policy.QUORUM, postgres));
  }

  String restoreCommand() {
    return "cp " + archive + "/%f %p";
  }

  TestServer server(String name) throws IOException {
    TestServer server = cluster.server(name);
    server.restartAgent(settings(server));
    return server;
  }

  TestServer first() throws Exception {
    TestServer a = server("a");
    a.does(new CreateDatabaseCluster(cluster.number()));
    a.does(new LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
    a.execute("create table public.t (n int)");
    join(a);
    return a;
  }

  TestServer copy(String name, TestServer primary) throws IOException {
    TestServer server = server(name);
    server.does(new Clone(primary.address(), cluster.number()));
    return server;
  }

  TestServer standby(String name, TestServer primary) throws Exception {
    TestServer server = copy(name, primary);
    follow(server, primary);
    return server;
  }

  void follow(TestServer server, TestServer primary) {
    server.does(new StartDetached());
    TestCluster.attach(server, primary, cluster.number());
    join(server);
  }

  void join(TestServer server) {
    running.add(server);
    nodes.put(server.node.toString(), server.address());
    running.forEach(one -> one.local.setNodes(nodes));

    await(() -> Files.exists(server.config.dataDir().resolve(AgentFile.BACKLOG.path())));
    String slots =
        "select count(*) from pg_replication_slots where slot_name = '" + SlotNames.ARCHIVE + "'";
    await(() -> server.sql(slots).equals("1"));
  }

  void write(TestServer primary, int segments) throws SQLException {
    for (int i = 0; i < segments; i++) {
      primary.execute("insert into public.t values (" + rows++ + ")", "select pg_switch_wal()");
    }
    primary.execute(
        "select pg_logical_emit_message(true, '', 'so that a fork is inside a segment')");
  }

  void catchUp(TestServer standby, TestServer primary) throws SQLException {
    String written = primary.sql("select pg_current_wal_flush_lsn()");
    await(() -> standby.sql("select pg_last_wal_replay_lsn() >= '" + written + "'").equals("t"));
  }

  void failOver(TestServer primary, TestServer next) throws Exception {
    lose(primary, next);
    promote(next);
  }

  void lose(TestServer primary, TestServer next) throws Exception {
    catchUp(next, primary);
    lose(primary);
    next.does(new Detach());
  }

  void lose(TestServer primary) {
    running.remove(primary);
    primary.does(new Stop());
  }

  void promote(TestServer server, OrderedTimeline... skipped) {
    await(() -> server.facts().server() instanceof ObservedServer.Standby s && s.settled());
    timeline++;
    server.does(
        new Promote(
            new Timeline(timeline, 4700L + timeline),
            cluster.number(),
            DurabilityRule.NONE_REQUIRED,
            List.of(skipped)));
  }

  /** The archive must hold exactly the files that a restore reads. */
  void assertComplete(TestServer primary) throws Exception {
    write(primary, 1);
    ObservedServer.Primary seen = primary.primary();
    SegmentChain chain = new SegmentChain(seen.lineage(), SEGMENT);
    List<String> needed = new ArrayList<>();
    long first =
        chain.toSegmentNumber(
            DurableFiles.listNames(archive).stream()
                .filter(WalFileNames::isSegment)
                .min(String::compareTo)
                .orElseThrow());
    LongStream.range(first, chain.toSegmentNumber(seen.flushed()))
        .forEach(n -> needed.add(chain.toFileName(n)));
    IntStream.rangeClosed(2, timeline).forEach(n -> needed.add("%08X.history".formatted(n)));
    await(() -> DurableFiles.listNames(archive).containsAll(needed) && waiting(primary).isEmpty());
    assertThat(DurableFiles.listNames(archive))
        .filteredOn(name -> !name.endsWith(".backup"))
        .containsExactlyInAnyOrderElementsOf(needed);
  }

  void awaitSlotAtEnd(TestServer primary) {
    String isAtEnd =
        "select pg_current_wal_lsn() - min(restart_lsn) < %d from pg_replication_slots where slot_name = '%s'"
            .formatted(SEGMENT, SlotNames.ARCHIVE);
    await(() -> primary.sql(isAtEnd).equals("t"));
  }

  int restore(TestServer backup) throws Exception {
    Path data = backup.config.dataDir();
    Files.move(data.resolve("standby.signal"), data.resolve("recovery.signal"));
    String options = "-c archive_mode=off -c restore_command='" + restoreCommand() + "'";
    backup.byHand().pgCtl("start", "-o", options);
    await(() -> backup.sql("select pg_is_in_recovery()").equals("f"));
    return Integer.parseInt(backup.sql("select count(*) from public.t"));
  }

  static Path wal(TestServer server) {
    return server.config.directory().walDirectory();
  }

  static List<String> waiting(TestServer server) throws IOException {
    return new ArchiveStatus(wal(server))
        .read().ready().stream().filter(WalFileNames::isSegment).sorted().toList();
  }

  static String finding(TestServer server, ServerFindingKind kind) {
    return server.details().getFindingsList().stream()
        .filter(found -> found.getKind() == kind)
        .map(ServerFinding::getCause)
        .collect(Collectors.joining());
  }

  /** Lets the agents observe meanwhile, which begins their work in the background. */
  void await(Callable<Boolean> condition) {
    TestCluster.await()
        .atMost(Duration.ofSeconds(45))
        .pollInterval(Duration.ofMillis(50))
        .until(() -> {
          running.forEach(TestServer::facts);
          return condition.call();
        });
  }
}
