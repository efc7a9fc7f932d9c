package dev.primacy.agent.replication.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A standby cluster whose source has nothing of Primacy, and admits the role only for replication.
 */
class PlainSourceIT extends TwoSites {
  private TestServer p;
  private TestServer x;

  @BeforeEach
  void startSource() throws Exception {
    p = cluster.server("p");
    p.byHand().initdb();
    p.parameter("unix_socket_directories", p.config.admin().socketDir().toString());
    p.parameter("hba_file", p.config.hbaFile().toString()); // as Patroni does
    if (p.config.readMajorVersion() >= 19) {
      p.parameter("hosts_file", p.config.dataDir().resolve("pg_hosts.conf").toString());
    }
    p.parameter("wal_log_hints", "on");
    p.parameter("wal_keep_size", "100MB");
    p.parameter("shared_buffers", "16MB");
    p.parameter("max_connections", "40");
    p.parameter("work_mem", "5MB");
    Files.writeString(
        p.config.hbaFile(),
        "local all,replication all trust\nhost replication all all scram-sha-256\n");
    start(p);
    p.execute(
        "create role primacy_replication login replication password 'pass:replication'",
        "create table public.t as select 1 as n");
    x = cluster.server("x");
  }

  private static void start(TestServer server) {
    server.byHand().pgCtl("start", "-o", "-p " + server.config.listen().port());
  }

  private TestServer startStandbyOfSource() throws IOException {
    TestServer q = cluster.server("q");
    q.byHand()
        .copyFrom(
            "host=%s port=%d".formatted(p.config.admin().socketDir(), p.config.listen().port()));
    start(q);
    return q;
  }

  @Test
  void reportsAStartingServerAndAsksAgainAfterAStall() throws Exception {
    p.stopCleanly();
    p.parameter("hot_standby", "off");
    Files.createFile(p.config.dataDir().resolve("standby.signal"));
    start(p);
    formSite(List.of(x), p);
    var starting = new ObservedSource(List.of(), List.of(), List.of(p.address()));
    eventually(() -> assertThat(x.facts().source()).hasValue(starting));

    p.byHand().pgCtl("promote");
    Deadline stall = Deadline.after(SourceWatch.MAX_STALL);
    TestCluster.await().until(stall::hasPassed);
    assertThat(x.facts().source()).isNotEqualTo(Optional.of(starting));
    eventually(() -> assertThat(findSourcePrimary(x)).isPresent());
  }

  @Test
  void followsAFailoverAndIsPromoted() throws Exception {
    TestServer q = startStandbyOfSource();
    TestServer y = cluster.server("y", true);
    formSite(List.of(x, y), p, q);
    cloneFrom(x, p.address());
    lead(x, p);
    awaitResult(p, SLOTS, "site*");
    assertThat(x.sql("show work_mem")).isEqualTo("5MB");
    assertThat(x.config.configFile()).content().doesNotContain(p.config.dataDir().toString());

    p.stopCleanly();
    q.execute("select pg_promote()", "insert into public.t values (2)");
    lead(x, q);
    cloneFrom(y, q.address()); // without the first record of that timeline
    follow(y, "n2", x);
    awaitResult(q, SLOTS, "site*");
    awaitResult(x, SLOTS, "primacy_n2*");
    awaitResult(y, SLOTS, "primacy_n1");
    Lineage followed = y.standby().lineage();
    assertThat(x.standby().lineage()).isEqualTo(followed);
    awaitQuiet();

    TestCluster.detachInOrder(y, x);
    promote(x, 13);
    assertThat(x.primary().lineage().branches().getLast().timeline()).isEqualTo(followed.current());
    attach(y, new Upstream(x.address(), "n2_1"), x.primary().lineage());
    eventually(() -> {
      x.does(new LocalEffect.WriteMarker(new Epoch(11), x.node, 1));
      assertThat(y.standby().marker()).isEqualTo(new Epoch(11));
    });
    assertThat(y.standby().lineage()).isEqualTo(x.primary().lineage());
    awaitQuiet();
  }

  @Test
  @Tag("nightly")
  void rewindsOnlyWithTheRights() throws Exception {
    formSite(List.of(x), p);
    cloneFrom(x, p.address());
    TestServer q = startStandbyOfSource();
    formSite(List.of(x), p, q);
    lead(x, p);
    q.execute("select pg_promote()");
    p.execute("insert into public.t values (2)");
    awaitResult(x, ROWS, "2");
    p.stopCleanly();
    detach(x);
    x.refuses(new Rewind(q.address(), 100));
    assertThat(x.facts().describeTrouble().orElseThrow()).contains("so the node is cloned");
    assertThat(x.facts().rebuild().rewindPending()).isFalse();

    Files.writeString(
        p.config.hbaFile(), "host postgres all all scram-sha-256\n", StandardOpenOption.APPEND);
    q.execute(
        "select pg_reload_conf()",
        "grant pg_checkpoint to primacy_replication",
        CopySource.buildGrantStatements("primacy_replication").getLast());
    x.does(new Rewind(q.address(), 101));
    x.does(new StartDetached());
    lead(x, q);
    awaitResult(x, ROWS, "1");
    awaitResult(q, SLOTS, "site*");

    // Its own WAL on the source's timeline must not pass for the source's.
    x.does(new Stop());
    x.config.directory().removeStandbySignal();
    start(x);
    assertThat(x.facts().server()).isInstanceOf(ObservedServer.Absent.class);
  }

  @Test
  @Tag("nightly")
  void beginsWithABackupWithoutConfigurationFiles() throws Exception {
    Path archive = Files.createDirectory(cluster.root().resolve("archive"));
    p.parameter("archive_mode", "on");
    p.parameter("archive_command", "cp %p " + archive + "/%f");
    p.restartByHand();
    TestServer backup = cluster.server("backup");
    backup
        .byHand()
        .copyFrom(
            "host=%s port=%d".formatted(p.config.admin().socketDir(), p.config.listen().port()),
            "-Xnone");
    p.execute(
        "insert into public.t values (2)",
        "select pg_switch_wal()",
        "insert into public.t values (3)");
    restoreCommand = Optional.of("cp " + archive + "/%f %p");
    cloneCommand =
        Optional.of(
            "cp -a " + backup.config.dataDir() + "/. %d && rm %d/*.conf && touch %d/base/restored");
    parameters.putAll(Map.of("archive_mode", "on", "archive_command", "false"));
    TestServer y = cluster.server("y");
    formSite(List.of(x, y), p);
    cloneFrom(x, p.address());
    lead(x, p);
    awaitResult(x, ROWS, "3");
    cloneFrom(y, x.address());
    follow(y, "n2", x);
    awaitResult(y, ROWS, "3");
    assertThat(List.of(x, y))
        .allMatch(node -> Files.exists(node.config.dataDir().resolve("base/restored")));

    // The slot is lost while the leader is away, and the archive closes the gap.
    awaitResult(p, SLOTS, "site*");
    detach(x);
    p.execute(
        "alter system set max_slot_wal_keep_size = 0",
        "alter system set wal_keep_size = 0",
        "select pg_reload_conf()");
    for (int i = 0; i < 4; i++) {
      p.execute("insert into public.t values (4)", "select pg_switch_wal()", "checkpoint");
    }
    awaitResult(p, "select wal_status from pg_replication_slots where slot_name = 'site'", "lost");
    fromArchive = true;
    formSite(List.of(x, y), p);
    lead(x, p);
    awaitResult(y, ROWS, "7");
    awaitResult(p, SLOTS, "site*");
    awaitResult(
        y,
        "select (max(pg_last_wal_replay_lsn() - restart_lsn) < 2^20)::text from pg_replication_slots where slot_name = 'primacy__archive'",
        "true");
    awaitQuiet();
  }

  @Test
  void anAgentThatOnlyObservesTellsWhyItCannotUseTheSource() throws Exception {
    TestServer other = cluster.primary("other");
    assertThat(other.isPrimary()).isTrue();
    assertThat(other.local.checkConfiguration(buildConfiguration(p)).getProblemsList())
        .singleElement()
        .asString()
        .contains("another database");

    formSite(List.of(x), p);
    x.local.setGoal(new Goal.Observe(false, false));
    p.execute(
        "alter system set synchronous_standby_names = 'any 1 (q, *)'", "select pg_reload_conf()");
    eventually(() ->
        assertThat(findSourcePrimary(x).map(ObservedSource.Server::countsAnyStandby))
            .hasValue(true));
    p.execute("alter role primacy_replication noreplication");
    formSite(List.of(x), p);
    awaitRefusal(x, "give the role LOGIN and REPLICATION");
    p.execute("alter role primacy_replication password 'other'");
    formSite(List.of(x), p);
    awaitRefusal(x, "refuses the password");
    Files.writeString(p.config.hbaFile(), "local all all trust\nhost replication all all md5\n");
    p.execute(
        "select pg_reload_conf()",
        "alter role primacy_replication replication password 'md5%s'".formatted("0".repeat(32)));
    formSite(List.of(x), p);
    awaitRefusal(x, "does not use SCRAM for the role primacy_replication");
  }

  @Test
  @Tag("nightly")
  void aNodeWithTlsVerifiesTheSourceEvenBeforeItsOwnNodes() throws Exception {
    formSite(List.of(x), p);
    cloneFrom(x, p.address());
    TestCa here = TestCa.create(cluster.root().resolve("here"));
    TestCa there = TestCa.create(cluster.root().resolve("there"));
    Path own = here.issueForHost("127.0.0.1", 365, id_kp_serverAuth);
    x.local.setNodes(Map.of("n1", x.address(), "n2", cluster.server("absent").address()));
    trust(own, here);
    awaitRefusal(x, "does not support SSL");
    present(there.issueForHost("127.0.0.9", 365, id_kp_serverAuth));
    awaitRefusal(x, "trust anchors");
    trust(own, here, there);
    awaitRefusal(x, "hostname");
    present(there.issueForHost("127.0.0.1", 365, id_kp_serverAuth));
    lead(x, p);
    awaitResult(p, SLOTS, "site*");
    assertThat(x.sql("show primary_conninfo")).contains("verify-full");
    assertThat(x.config.tlsDirectory().isRequired()).isFalse();
  }

  @Test
  @Tag("nightly")
  void refusesAnotherMajorVersionAndAFullServer() throws Exception {
    Path debian = TestPostgres.forDebianTools();
    Path newest = TestPostgres.newest();
    try (TestCluster older = new TestCluster(debian);
        TestCluster newer = new TestCluster(newest)) {
      assertThat(
              newer
                  .server("new")
                  .local
                  .checkConfiguration(buildConfiguration(older.primary("old")))
                  .getProblemsList())
          .singleElement()
          .asString()
          .contains("use the same major version");
    }
    p.parameter("max_wal_senders", "0");
    p.restartByHand();
    formSite(List.of(x), p);
    awaitRefusal(x, "raise max_wal_senders");
  }

  @Test
  @Tag("nightly")
  void followsAFailoverInTheMiddleOfARecord() throws Exception {
    TestServer y = cluster.server("y");
    formSite(List.of(x, y), p);
    cloneFrom(x, p.address());
    cloneFrom(y, p.address());
    TestServer q = startStandbyOfSource();
    q.stopCleanly();
    p.execute("insert into public.t values (2)");
    String last = p.sql("select pg_walfile_name(pg_current_wal_insert_lsn())");
    p.execute("select pg_logical_emit_message(true, 'x', repeat('x', 2000000))");
    p.does(new Stop());
    Path wal = p.config.directory().walDirectory();
    for (TestServer server : List.of(q, x, y)) {
      server.does(new Stop());
      for (String name : DurableFiles.listNames(wal)) {
        if (WalFileNames.isSegment(name) && name.compareTo(last) <= 0) {
          DurableFiles.copy(
              wal.resolve(name), server.config.directory().walDirectory().resolve(name));
        }
      }
    }
    start(q);
    q.execute("select pg_promote()", "insert into public.t values (3)");
    formSite(List.of(x, y), q);
    x.does(new StartDetached());
    y.does(new StartDetached());
    follow(y, "n2", x); // it learns of the new timeline only from its stream
    eventually(() -> {
      assertThat(findSourcePrimary(x)).isPresent();
      keepAttached(
          x, Upstream.forSource(q.address()), findSourcePrimary(x).orElseThrow().lineage());
      keepAttached(
          y, Upstream.forStandbyLeader(x.address(), new NodeId("n2")), x.standby().lineage());
      assertThat(y.standby().end().timeline().number()).isEqualTo(2);
    });
    awaitResult(y, ROWS, "3");
    assertThat(ReplacementPaths.of(x.config).quarantineDirectory()).isNotEmptyDirectory();
  }

  /** Takes the controller's next step. The removal of a record stops the server. */
  private static void keepAttached(TestServer node, Upstream upstream, Lineage lineage) {
    if (node.facts().server() instanceof ObservedServer.Down) {
      node.does(new StartDetached());
    }
    if (node.standby().isDetached() && node.standby().settled()) {
      node.local.perform(
          new LocalEffect.Attach(upstream, node.facts().token().orElseThrow(), lineage));
    }
  }

  private void trust(Path own, TestCa... authorities) {
    x.local.reconfigure(
        x.config.withTls(
            new PostgresTls(
                PostgresTls.Mode.AUTO,
                "127.0.0.1",
                Optional.empty(),
                Optional.of(new PostgresTls.KeyFiles(own, own)),
                Stream.of(authorities)
                    .map(ca -> ca.directory().resolve(TlsFiles.ROOTS))
                    .toList())));
  }

  private void present(Path issued) throws Exception {
    DurableFiles.copy(issued, p.config.dataDir().resolve("server.crt"));
    DurableFiles.copy(issued, p.config.dataDir().resolve("server.key"));
    p.execute("alter system set ssl = on", "select pg_reload_conf()");
  }
}
