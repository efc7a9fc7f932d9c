package dev.primacy.agent.replication.slots;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOTS_NOT_KEPT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOT_LOST;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOT_NEAR_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.SlotChange;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Physical replication slots on real servers. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class SlotKeeperIT {

  private final List<TestServer> running = new ArrayList<>();
  private final List<Process> readers = new ArrayList<>();
  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.detached("b-1");
    running.addAll(List.of(a, b));
  }

  @AfterEach
  void end() throws Exception {
    for (Process reader : readers) {
      reader.destroyForcibly().waitFor();
    }
    cluster.close();
  }

  @Test
  void pgReceivewalGoesOnWithoutAGapAfterAFailover() throws Exception {
    name("a", "b-1");
    create(a, "barman");
    Path archive = Files.createDirectory(cluster.root().resolve("streamed"));
    Process reader = receive(a, archive);
    String first = switchWal(a);
    await(() -> Files.exists(archive.resolve(first)));
    Libc.kill(Math.toIntExact(reader.pid()), Libc.SIGINT);
    reader.waitFor();

    // The standby makes its copy late, when SQL alone could no longer reserve that WAL.
    TestCluster.attach(b, a, cluster.number());
    List<String> files = new ArrayList<>(writeAndCheckpoint());
    await(() -> !slot(b, "barman", "restart_lsn").isEmpty());
    assertThat(slot(b, "barman", "restart_lsn")).isEqualTo(slot(a, "barman", "restart_lsn"));
    b.execute("alter system set wal_keep_size = 0", "select pg_reload_conf()");
    name("b-1"); // so that no other slot keeps the WAL
    await(() -> names(b).equals("barman"));
    files.addAll(writeAndCheckpoint());

    failOver(b);
    b.execute("checkpoint");
    files.add(switchWal(b));
    var _ = receive(b, archive);
    await(() -> files.stream().allMatch(file -> Files.exists(archive.resolve(file))));
    assertThat(archive.resolve("00000002.history")).exists();
  }

  @Test
  void aCopyWithoutItsWalDoesNotCountInAFailoverAndIsReportedAfterIt() throws Exception {
    b.execute("alter system set wal_keep_size = 0");
    TestCluster.attach(b, a, cluster.number());
    create(a, "old");
    // While its agent makes no copy, the standby removes that WAL. A clone would never have had it.
    var _ = writeAndCheckpoint();
    var _ = writeAndCheckpoint();
    create(a, "new");
    await(() -> names(b).equals("new old") && b.facts().failoverSlots().contains("new"));
    assertThat(b.facts().failoverSlots()).containsExactly("new");

    failOver(b);
    await(() -> finds(b, SERVER_FINDING_KIND_SLOT_LOST));
    assertThat(b.details().getFindingsList())
        .filteredOn(finding -> finding.getKind() == SERVER_FINDING_KIND_SLOT_LOST)
        .singleElement()
        .asString()
        .contains("slot old needs WAL from");
  }

  @Test
  @Tag("basic")
  void copiesFollowThePrimaryAndOtherSlotsAreLeftAlone() throws Exception {
    name("a", "b-1", "archive");
    create(b, "mine");
    String mine = slot(b, "mine", "restart_lsn");
    create(a, "mine");
    create(a, "barman");
    TestCluster.attach(b, a, cluster.number());
    try (SuperuserSession session = a.session()) {
      session.execute("select pg_create_physical_replication_slot('brief', true, true)");
      await(() -> names(b).equals("barman mine primacy_a primacy_archive"));
    }

    b.local.setGoal(new Goal.Paused(Goal.Paused.Serving.READS));
    var _ = b.facts();
    a.execute(
        "checkpoint",
        "select pg_replication_slot_advance(s, pg_current_wal_lsn()) from unnest('{mine,barman}'::name[]) s");
    name("a", "b-1");
    await(() -> slot(b, "barman", "restart_lsn").equals(slot(a, "barman", "restart_lsn")));
    assertThat(names(b)).contains("primacy_archive");

    await(() -> names(a).equals("barman mine primacy_b_1"));
    a.execute("select pg_drop_replication_slot('barman'), pg_drop_replication_slot('mine')");
    b.restartAgent();
    name("a", "b-1");
    await(() -> names(b).equals("mine primacy_a"));
    assertThat(slot(b, "mine", "restart_lsn")).isEqualTo(mine);
  }

  @Test
  void aRoundThatBeganBeforeAPauseDropsNoSlotDuringIt() throws Exception {
    name("a", "c");
    await(() -> names(a).equals("primacy_c"));
    // A pipe in place of a file holds a round while it reads its facts.
    Path pipe = a.config.dataDir().resolve(ForeignSlotsFile.PATH);
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    FutureTask<OutputStream> opened = new FutureTask<>(() -> Files.newOutputStream(pipe));
    Thread.ofPlatform().daemon().start(opened);
    await(opened::isDone);
    try (OutputStream _ = opened.get()) {
      Files.delete(pipe);
      name("a");
      a.local.setGoal(new Goal.Paused(Goal.Paused.Serving.READS));
      var _ = a.facts();
    }

    create(a, "later");
    await(() -> a.details().getSlotsList().stream().anyMatch(s -> s.getName().equals("later")));
    assertThat(names(a)).isEqualTo("later primacy_c");
  }

  @Test
  void aStandbyStreamsWhileThereIsNoRoomForItsSlotOrADeadConnectionHoldsIt() throws Exception {
    a.execute("select pg_create_physical_replication_slot('s' || i) from generate_series(1, 10) i");
    name("a", "b-1");
    await(() -> finds(a, SERVER_FINDING_KIND_SLOTS_NOT_KEPT));
    try (SuperuserSession session = a.session()) {
      // After a slow login, a refused standby tries again without a pause.
      session.execute("alter system set pre_auth_delay = 1");
      session.execute("select pg_reload_conf()");
      attach();
      String streaming = "select from pg_stat_replication where state = 'streaming'";
      await(() -> !session.query(streaming, _ -> true).isEmpty());
      session.execute("alter system reset pre_auth_delay");
      session.execute("select pg_reload_conf()");
    }
    a.execute("select pg_drop_replication_slot('s' || i) from generate_series(1, 10) i");
    await(this::streamsThroughSlot);

    int old = Integer.parseInt(slot(a, "primacy_b_1", "active_pid"));
    Libc.kill(old, Libc.SIGSTOP);
    try {
      b.does(new LocalEffect.Detach());
      attach();
      await(() -> streams() == 2);
      await(() -> hasPendingTermination(old));
    } finally {
      Libc.kill(old, Libc.SIGCONT);
    }
    await(() -> streams() == 1 && streamsThroughSlot());
  }

  @Test
  void anAbsentReaderHoldsNeitherVacuumNorTheDisk() throws Exception {
    name("a", "b-1");
    b.execute("alter system set hot_standby_feedback = on");
    attach();
    await(() -> !slot(a, "primacy_b_1", "xmin").isEmpty());
    b.does(new LocalEffect.Stop());
    await(() -> slot(a, "primacy_b_1", "active").equals("false"));
    String position = slot(a, "primacy_b_1", "restart_lsn");
    try (SuperuserSession session = a.session()) {
      LocalInstance instance = new LocalInstance(a.config);
      instance.gate().setMode(AgentMode.MANAGED);
      SlotEditor.ofLocalServer(instance, session, "postgres")
          .apply(List.of(new SlotChange.Reset("primacy_b_1", Lsn.parse(position))), () -> false);
    }
    assertThat(slot(a, "primacy_b_1", "xmin")).isEmpty();
    assertThat(slot(a, "primacy_b_1", "restart_lsn")).isEqualTo(position);

    create(a, "barman");
    a.execute("alter system set wal_keep_size = 0");
    TestCluster.await().until(() -> Files.exists(a.config.stateDir().resolve("slot-limit")));
    a.restartAgent(); // which loads the settings at once
    await(() -> !a.sql("show max_slot_wal_keep_size").equals("-1"));
    a.execute("alter system set max_slot_wal_keep_size = '32MB'", "select pg_reload_conf()");
    name("a", "b-1");
    for (int i = 0; i < 4; i++) {
      var _ = switchWal(a);
    }
    await(() -> finds(a, SERVER_FINDING_KIND_SLOT_NEAR_LIMIT));
    assertThat(a.details().getSlotsList()).anyMatch(slot -> slot.getKeptBytes() > 16 << 20);
    a.execute("checkpoint");
    await(() -> finds(a, SERVER_FINDING_KIND_SLOT_LOST));
    await(() -> slot(a, "primacy_b_1", "wal_status is null").equals("true"));
  }

  @Test
  void slotsAreKeptOnAFullPrimaryWithoutHoldingTheStandbysPlaces() throws Exception {
    create(a, "barman");
    List<SuperuserSession> clients = new ArrayList<>();
    String isWalsender = "select from pg_stat_replication where pid = pg_backend_pid()";
    try (PersistentSession kept = new PersistentSession(a.config, Optional.empty())) {
      do {
        clients.add(a.session());
      } while (clients.getLast().query(isWalsender, _ -> true).isEmpty());
      SuperuserSession ofRound = kept.getOrOpen(1, a.config.times().busyTimeout());
      kept.finishRound();
      assertThat(ofRound.isOpen()).isFalse();

      attach();
      await(() -> names(b).equals("barman"));
    } finally {
      clients.forEach(SuperuserSession::close);
    }
  }

  @Test
  void aDiscardedCopyIsNotNotedAsDropped() throws Exception {
    create(b, "barman");
    new ForeignSlotsFile(b.config.dataDir()).recordKept("barman");
    b.execute("select pg_create_physical_replication_slot('s' || i) from generate_series(1, 9) i");
    a.execute("select pg_create_physical_replication_slot('barman')");
    attach();

    await(() -> finds(b, SERVER_FINDING_KIND_SLOTS_NOT_KEPT));
    assertThat(b.config.dataDir().resolve("pg_replslot/primacy.slots"))
        .content()
        .doesNotContain("barman");
  }

  @Test
  void aCloneKeepsItsWalBeforeItsBackupBegins() throws Exception {
    CloneSlots slots = new CloneSlots(() -> b.config);
    Turn earlier = new Turn(a.local.observe(), new Goal.Detached(), new MonoTime(0), false);
    List<String> options = slots.create(a.config.listen(), false);
    assertThat(slots.read(earlier).ends())
        .as("what a late round of an earlier turn may release")
        .isEmpty();
    assertThat(slot(a, options.getLast().replace("--slot=", ""), "restart_lsn")).isNotEmpty();

    ReconciliationRunner reconciliation = new ReconciliationRunner(b.local.gate());
    slots.addTo(reconciliation);
    assertThat(reconciliation.run(earlier)).isEmpty();
    await(() -> Files.notExists(AgentFile.CLONE_SLOTS.pathIn(b.config)));
  }

  @Test
  void aRepeatedRewindKeepsTheWalOfItsFirstAttempt() throws Exception {
    String slot =
        "select slot_name || restart_lsn from pg_replication_slots where starts_with(slot_name, '%s')"
            .formatted(SlotNames.CLONE_PREFIX);
    CloneSlots slots = new CloneSlots(() -> b.config);
    slots.reserve(a.config.listen());
    String first = a.sql(slot);
    a.execute("select pg_switch_wal()", "checkpoint");

    slots.reserve(a.config.listen());

    assertThat(a.sql(slot)).isNotEmpty().isEqualTo(first);
  }

  @Test
  void theLimitIsHalfOfTheSpaceForWalUnlessOneIsConfigured() throws IOException {
    LocalServerSettings config = cluster.server("c").config;
    Path data = Files.createDirectories(config.dataDir());
    Path file = Files.createFile(data.resolve("primacy.conf"));
    new SlotLimit(config).adjust(190L << 20, 10L << 20);
    new SlotLimit(config).adjust(100L << 20, 95L << 20);
    new HostOwnedFiles(config).refresh();
    assertThat(file).content().contains("max_slot_wal_keep_size = '100MB'");
    new SlotLimit(config).adjust(90L << 20, 10L << 20);
    new HostOwnedFiles(config).refresh();
    assertThat(file).content().contains("max_slot_wal_keep_size = '50MB'");
    new HostOwnedFiles(config.with(Map.of("max_slot_wal_keep_size", "-1"), config.hba())).refresh();
    assertThat(file)
        .content()
        .contains("max_slot_wal_keep_size = '-1'")
        .doesNotContain("max_slot_wal_keep_size = '50MB'");
    assertThat(file).content().contains("\nwal_keep_size = '50MB'");
  }

  private static boolean hasPendingTermination(int pid) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
        .filter(line -> line.startsWith("ShdPnd:"))
        .anyMatch(line ->
            (Long.parseLong(line.substring(7).strip(), 16) & (1L << (Libc.SIGTERM - 1))) != 0);
  }

  private void name(String... nodes) {
    Map<String, String> addresses = new TreeMap<>();
    List.of(nodes).forEach(node -> addresses.put(node, a.address()));
    running.forEach(server -> server.local.setNodes(addresses));
  }

  private void attach() {
    long number = cluster.number();
    b.does(
        new LocalEffect.Attach(
            new ObservedServer.Upstream(a.address(), b.grant(number).applicationName()),
            number,
            Lineage.FIRST));
  }

  private void failOver(TestServer next) throws IOException {
    running.remove(a);
    a.kill();
    next.does(new LocalEffect.Detach());
    TestCluster.await().until(() -> next.standby().settled());
    next.does(
        new LocalEffect.Promote(
            new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
  }

  private Process receive(TestServer server, Path archive) throws IOException {
    ProcessBuilder program =
        new ProcessBuilder(
            server.config.binaryPath("pg_receivewal").toString(),
            "--host=127.0.0.1",
            "--port=" + server.config.listen().port(),
            "--username=primacy_replication",
            "--slot=barman",
            "--synchronous",
            "--directory=" + archive);
    program.environment().put("PGPASSFILE", server.config.passFile().toString());
    readers.add(program.redirectError(ProcessBuilder.Redirect.INHERIT).start());
    return readers.getLast();
  }

  private List<String> writeAndCheckpoint() throws SQLException {
    List<String> files = List.of(switchWal(a), switchWal(a));
    a.execute("checkpoint");
    String replayed =
        "select (pg_last_wal_replay_lsn() >= '%s')::text"
            .formatted(a.sql("select pg_current_wal_flush_lsn()"));
    TestCluster.await().until(() -> b.sql(replayed).equals("true"));
    b.execute("checkpoint");
    return files;
  }

  private static String switchWal(TestServer server) throws SQLException {
    server.execute("select pg_logical_emit_message(false, 'x', 'x')");
    return server.sql("select pg_walfile_name(pg_switch_wal())");
  }

  private int streams() throws SQLException {
    return Integer.parseInt(
        a.sql(
            "select count(*) from pg_stat_replication where state = 'streaming' and application_name ~ '^b'"));
  }

  @Test
  void aLostSlotOnTheSourceIsReplacedAndNoOtherOne() throws Exception {
    SourceSlot source = new SourceSlot(b.config, a.config.listen());
    String own = b.config.source().slot();
    create(a, own);
    create(a, "barman");
    a.execute(
        "alter system set wal_keep_size = 0",
        "alter system set max_slot_wal_keep_size = 0",
        "select pg_reload_conf()");
    TestCluster.await()
        .until(() -> {
          a.execute("select pg_switch_wal()", "checkpoint");
          return slot(a, own, "wal_status").equals("lost");
        });
    Lsn end = Lsn.parse(a.sql("select pg_current_wal_flush_lsn()"));

    assertThat(source.prepare(end)).isTrue();
    assertThat(Lsn.parse(slot(a, own, "restart_lsn"))).isEqualTo(end);
    assertThat(slot(a, "barman", "wal_status")).isEqualTo("lost");

    // From version 18 on, an idle slot can be invalidated. Such a slot keeps its position.
    if (a.config.directory().readMajorVersion() >= 18) {
      a.execute("alter system set idle_replication_slot_timeout = '1s'", "select pg_reload_conf()");
      TestCluster.await()
          .until(() -> {
            a.execute("checkpoint");
            return slot(a, own, "invalidation_reason").equals("idle_timeout");
          });
      assertThat(source.prepare(end)).isFalse();
      assertThat(source.prepare(end)).isTrue();
      assertThat(slot(a, own, "wal_status")).isEqualTo("reserved");
    }
  }

  private boolean streamsThroughSlot() throws SQLException {
    return slot(
            a,
            "primacy_b_1",
            "active_pid in (select pid from pg_stat_replication where state = 'streaming' and application_name ~ '^b')")
        .equals("true");
  }

  private static void create(TestServer server, String slot) throws SQLException {
    server.execute("select pg_create_physical_replication_slot('%s', true)".formatted(slot));
  }

  private static String slot(TestServer server, String slot, String value) throws SQLException {
    return server.sql(
        "select coalesce(min((%s)::text), '') from pg_replication_slots where slot_name = '%s'"
            .formatted(value, slot));
  }

  private static String names(TestServer server) throws SQLException {
    return server.sql(
        "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots");
  }

  private static boolean finds(TestServer server, ServerFindingKind kind) {
    return server.details().getFindingsList().stream().anyMatch(f -> f.getKind() == kind);
  }

  /** Waits while the agents observe their servers. */
  private void await(Callable<Boolean> condition) {
    TestCluster.await()
        .pollInterval(Duration.ofMillis(50))
        .until(() -> {
          running.forEach(TestServer::facts);
          return condition.call();
        });
  }
}
