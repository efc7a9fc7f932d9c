package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.EffectiveUser;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.LostAndFound;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Makes and replaces data on real mount points, whose parents belong to root. Needs root. */
@ExtendWith({MountPointsIT.Disks.class, OrdinaryUser.class})
class MountPointsIT {

  // The tests run in a child of root's process.
  private static final Path ROOT =
      Path.of(
          "/dev/shm",
          "primacy-disks-"
              + (EffectiveUser.isRoot()
                      ? ProcessHandle.current()
                      : ProcessHandle.current().parent().orElseThrow())
                  .pid());

  /** {@code a} has mount points, {@code b} a link to a bind mount, and {@code c} a small disk. */
  static final class Disks implements BeforeAllCallback, AfterAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
      asRoot(
          """
          umask 022
          disk() { mkdir -p $1; mount -t tmpfs -o size=$2,mode=755 none $1; chown postgres: $1; mkdir -m 700 $1/lost+found; }
          disk $ROOT 1500m; cd $ROOT
          disk a/data 400m; disk a/data/pg_wal 600m; disk space 100m; disk c/data 200m; disk d 300m; disk e 300m
          disk g/data 200m; disk g/data/pg_wal 160m; disk i/data 200m
          mkdir -p a/state b/state b/bound c/state g/state i/state other; disk a/state 100m,nr_inodes=300; chown postgres: */state other
          mount --bind other b/bound; ln -s bound b/data; chmod 750 other
          touch c/data/lost+found/rescued
          """);
    }

    @Override
    public void afterAll(ExtensionContext context) {
      asRoot("umount --lazy $ROOT; rmdir $ROOT");
    }

    private static void asRoot(String script) {
      if (EffectiveUser.isRoot()) {
        run("ROOT=" + ROOT + "\n" + script);
      }
    }
  }

  @Test
  void ownSlotsAndCopiesAreNamedAndThenDroppedBeforeTheDiskIsFull() throws Exception {
    try (TestServer d = new TestServer(ROOT, "d", false);
        TestServer e = new TestServer(ROOT, "e", false)) {
      d.does(new CreateDatabaseCluster(1));
      d.does(new LoadRule(2, DurabilityRule.NONE_REQUIRED));
      e.does(new Clone(d.address(), 10));
      TestCluster.attach(TablespacesIT.startedDetached(e), d, 11);
      d.execute(
          "select pg_create_physical_replication_slot(s, true) from unnest('{primacy_gone,barman}'::name[]) s");
      List<TestServer> both = List.of(d, e);
      for (TestServer server : both) {
        server.execute(
            "alter system set max_slot_wal_keep_size = " + (server.equals(d) ? "-1" : "'1TB'"),
            "alter system set wal_keep_size = 0",
            "select pg_reload_conf()");
        server.local.setNodes(Map.of("d", d.address(), "e", e.address(), "gone", d.address()));
      }
      awaitObserving(both, () -> oldSlots(e).equals("barman primacy_gone"));
      for (int i = 0; i < 8; i++) {
        d.execute("select pg_switch_wal()", "checkpoint");
      }
      awaitObserving(both, () -> reports(d, "slot primacy_gone keeps"));

      // Another program takes most of the remaining space, first on the standby.
      e.local.setGoal(new Goal.Paused(Goal.Paused.Serving.READS));
      String replayed =
          "select pg_last_wal_replay_lsn() >= '%s'"
              .formatted(d.sql("select pg_current_wal_flush_lsn()"));
      awaitObserving(both, () -> e.sql(replayed).equals("t"));
      e.execute("checkpoint");
      leaveLittleSpace("e");
      awaitObserving(
          both,
          () -> oldSlots(e).isEmpty() && reports(e, "slot barman needs more WAL than the disk"));
      assertThat(oldSlots(d)).isEqualTo("barman primacy_gone");
      leaveLittleSpace("d");
      awaitObserving(both, () -> oldSlots(d).equals("barman"));
      assertThat(d.sql("show max_slot_wal_keep_size")).isEqualTo("-1");
    }
  }

  /** The WAL disk is full before the rewind, and then again in the middle of it. */
  private static void aRewindWaitsForSpace(TestServer a, TestServer source) throws Exception {
    for (int i = 0; i < 5; i++) {
      source.execute("select pg_logical_emit_message(false, '', '')", "select pg_switch_wal()");
    }
    // Otherwise pg_rewind would make room by deleting them.
    String oldest = DivergedServers.names(source.config.directory().walDirectory()).getFirst();
    for (String name : DivergedServers.names(a.config.directory().walDirectory())) {
      if (name.compareTo(oldest) < 0) {
        Files.delete(a.config.directory().walDirectory().resolve(name));
      }
    }
    leaveLittleSpace("a/data/pg_wal");
    Path filler = ROOT.resolve("a/data/pg_wal/other");
    for (Class<?> left : List.of(ObservedServer.Down.class, ObservedServer.Absent.class)) {
      for (int attempt = 0; attempt < 4; attempt++) {
        a.refuses(new Rewind(source.address(), 20));
      }
      assertThat(a.facts().rebuild().rewindPending()).isTrue();
      assertThat(a.facts().describeTrouble().orElseThrow())
          .contains("the WAL disk", "waits for space");
      assertThat(a.facts().server()).isInstanceOf(left);
      run("truncate -s -40M " + filler);
    }
    Files.delete(filler);
  }

  private static void aFullStateDiskIsNamed(TestServer a, TestServer source) {
    Path state = a.config.stateDir();
    String named = "the state disk (%s) is full".formatted(state);
    ServerWatch watch = new ServerWatch(a.config, "orders");
    for (String fill : List.of("cat /dev/zero >bytes", "touch $(seq 300)")) {
      run("mkdir %1$s/logs; cd %1$s/logs; %2$s || true".formatted(state, fill));
      watch.check(a.facts(), a.details());
      assertThat(watch.findings()).anyMatch(f -> !f.getWarning() && f.getCause().contains(named));
      a.refuses(new Rewind(source.address(), 20));
      assertThat(a.facts().describeTrouble().orElseThrow()).contains(named, "waits for space");
      run("rm -r %s/logs".formatted(state));
    }
  }

  @Test
  void theWalOfACopyNeedNotFitOnItsDiskIfThereIsAnArchive() throws Exception {
    try (TestServer f = new TestServer(ROOT, "f", false);
        TestServer g = new TestServer(ROOT, "g", false)) {
      Path archive = Files.createDirectory(ROOT.resolve("f/archive"));
      f.does(new CreateDatabaseCluster(1));
      f.does(new LoadRule(2, DurabilityRule.NONE_REQUIRED));
      f.execute(
          "create table public.t (n int)",
          "alter system set archive_mode = on",
          "alter system set archive_command = 'gzip -1 <%%p >%1$s/new && mv %1$s/new %1$s/%%f'"
              .formatted(archive));
      f.execute(
          "alter system set wal_keep_size = 0",
          "alter system set min_wal_size = '32MB'",
          "alter system set max_wal_size = '32MB'");
      f.config.directory().removeStandbySignal();
      f.restartByHand();
      g.does(new Clone(f.address(), 9));
      g.parameter("wal_keep_size", "0");
      g.parameter("min_wal_size", "32MB");
      g.parameter("max_wal_size", "32MB");

      assertThat(cloneWhileWriting(g, f, 10, Optional.empty())).isFalse();
      assertThat(g.facts().describeTrouble().orElseThrow())
          .contains("WAL that the source writes", "backup.restore_command")
          .doesNotContain("delete");

      String restore = "test -f %1$s/%%f && gzip -dc <%1$s/%%f >%%p".formatted(archive);
      assertThat(cloneWhileWriting(g, f, 11, Optional.of(restore)))
          .as(() -> g.facts().describeTrouble().toString())
          .isTrue();
      TestCluster.attach(TablespacesIT.startedDetached(g), f, 12);
      String rows = "select count(*) from public.t";
      TestCluster.await().until(() -> g.sql(rows).equals(f.sql(rows)));
    }
  }

  @Test
  void aNearlyFullDiskCostsNeitherAStandbysDataNorAnUnfinishedRestore() throws Exception {
    try (TestServer h = new TestServer(ROOT, "h", false);
        TestServer i = new TestServer(ROOT, "i", false)) {
      h.does(new CreateDatabaseCluster(1));
      h.does(new LoadRule(2, DurabilityRule.NONE_REQUIRED));
      i.does(new Clone(h.address(), 9));
      TablespacesIT.startedDetached(i).does(new Stop());
      h.execute("create table public.t (n int)", "select pg_switch_wal()");
      h.execute("insert into public.t values (1)", "select pg_switch_wal()", "drop table public.t");
      Path mark = Files.createFile(i.config.dataDir().resolve("base/mark"));
      Path filler = ROOT.resolve("i/data/other");
      BackupSettings backup =
          new BackupSettings(
              Optional.of("false"),
              BackupSettings.DEFAULT.maxArchiveDelay(),
              Optional.empty(),
              Optional.empty());
      CloneSettings delta =
          new CloneSettings(
              Optional.of(": --delta; mkdir -p %d/base; cat /dev/zero >%d/base/restored"),
              CloneSettings.From.PRIMARY,
              Optional.empty());
      i.restartAgent(
          i.config.withClusterConfiguration(
              new ClusterConfiguration(
                  1, Policy.QUORUM, PostgresConfiguration.NONE.with(backup, delta))));
      i.local.setGoal(
          new Goal.Rebuild(10, h.address(), 0, true, new CloneOptions(true, true, List.of())));
      Clone catchUp = new Clone(h.address(), 10);
      leaveLittleSpace("i/data");

      // The second attempt waits until there is space.
      i.refuses(catchUp);
      CompletableFuture<Boolean> done =
          CompletableFuture.supplyAsync(() -> i.local.perform(catchUp));
      TestCluster.await()
          .until(() -> done.isDone() || i.details().getCopying().getMethod().contains("space"));
      assertThat(done).isNotDone();
      assertThat(i.facts().describeTrouble().orElseThrow()).contains("full", "waits for space");
      Files.delete(filler);
      assertThat(done.join()).isTrue();
      assertThat(mark).exists();

      // A restore that does not fit beside the old data gives way to the next method.
      i.local.setGoal(
          new Goal.Rebuild(11, h.address(), 0, true, new CloneOptions(false, false, List.of())));
      i.does(new Clone(h.address(), 11));
      Files.createFile(mark);

      i.local.setGoal(
          new Goal.Rebuild(12, h.address(), 0, true, new CloneOptions(false, true, List.of())));
      i.refuses(new Clone(h.address(), 12));
      assertThat(i.facts().describeTrouble().orElseThrow()).contains("waits for space");
      assertThat(ReplacementPaths.of(i.config).cloneDirectory().resolve("base/mark")).exists();
    }
  }

  /** A higher quota does not show as free space. */
  private static void triesAgainAlthoughNoSpaceIsFreed(TestServer node, Clone clone) {
    LocalServerSettings c = node.config;
    LocalServerSettings.Times t = c.times();
    var brief =
        new LocalServerSettings.Times(
            t.observation(),
            t.effect(),
            t.immediate(),
            Duration.ofMillis(100),
            t.bootstrap(),
            t.copy());
    node.restartAgent(
        TestServer.changed(c, c.binDir(), c.walDir(), c.alsoListen(), c.cluster(), brief));
    node.refuses(clone);

    assertThat(CompletableFuture.supplyAsync(() -> node.local.perform(clone)))
        .succeedsWithin(TestServer.WAIT_TIMEOUT);
    node.restartAgent(c);
  }

  /** During a slow copy, the source writes more WAL than the node's WAL disk holds. */
  private static boolean cloneWhileWriting(
      TestServer node, TestServer source, long token, Optional<String> restore) throws Exception {
    BackupSettings backup =
        new BackupSettings(
            restore, BackupSettings.DEFAULT.maxArchiveDelay(), Optional.empty(), Optional.empty());
    CloneSettings slow =
        new CloneSettings(Optional.empty(), CloneSettings.From.PRIMARY, Optional.of(2L << 20));
    node.restartAgent(
        node.config.withClusterConfiguration(
            new ClusterConfiguration(
                1, Policy.QUORUM, PostgresConfiguration.NONE.with(backup, slow))));
    CompletableFuture<Boolean> cloned =
        CompletableFuture.supplyAsync(() -> node.local.perform(new Clone(source.address(), token)));

    // The agent looks at the disk at each report of progress, so one segment comes with each.
    long seen = 0;
    for (int segments = 0; segments < 11; segments++) {
      long before = seen;
      TestCluster.await()
          .until(() -> cloned.isDone() || node.details().getCopying().getDoneBytes() != before);
      seen = node.details().getCopying().getDoneBytes();
      source.execute("insert into public.t values (1)", "select pg_switch_wal()", "checkpoint");
    }

    return cloned.join();
  }

  private static void leaveLittleSpace(String disk) throws Exception {
    long free = Files.getFileStore(ROOT.resolve(disk)).getUsableSpace();
    run("fallocate -l %d %s/other".formatted(free - (2 << 20), ROOT.resolve(disk)));
  }

  private static String oldSlots(TestServer server) throws Exception {
    return server.sql(
        "select coalesce(string_agg(slot_name, ' ' order by slot_name), '') from pg_replication_slots where slot_name ~ 'gone|barman' and restart_lsn is not null");
  }

  private static boolean reports(TestServer server, String words) {
    return server.details().getFindingsList().stream()
        .anyMatch(f -> Findings.describe(f).contains(words));
  }

  private static void awaitObserving(List<TestServer> servers, Callable<Boolean> condition) {
    TestCluster.await()
        .until(() -> {
          servers.forEach(TestServer::facts);
          return condition.call();
        });
  }

  @Test
  void dataAreMadeClonedAndRewoundOnTheirDisks() throws Exception {
    assertThat(ROOT).as("the disks, which only root can mount").exists();
    try (TestServer a = new TestServer(ROOT, "a", false);
        TestServer b = new TestServer(ROOT, "b", false);
        TestServer c = new TestServer(ROOT, "c", false)) {
      a.does(new CreateDatabaseCluster(1));
      a.does(new LoadRule(2, DurabilityRule.NONE_REQUIRED));
      aSmallDiskIsEmptiedOnlyOnRequest(c, a);
      Path space = ROOT.resolve("space");
      a.execute(
          "create tablespace space location '" + space + "'",
          "create table public.t tablespace space as select 1 as n");
      b.does(new Clone(a.address(), 10));
      TestCluster.attach(TablespacesIT.startedDetached(b), a, 11);
      List<Path> ofHost = new ArrayList<>();
      for (Path place : a.config.directory().listStorageDirectories()) {
        ofHost.add(Files.writeString(place.resolve("notes"), "of a"));
      }
      Files.writeString(b.config.dataDir().resolve("notes"), "of b");

      TablespacesIT.diverge(a, b);
      aFullStateDiskIsNamed(a, b);
      aRewindWaitsForSpace(a, b);
      Path unused = Files.createFile(a.config.deleteOldDataSignalFile());
      a.does(new Rewind(b.address(), 20));
      assertThat(unused).as("a permission that a much later clone would use").doesNotExist();
      TestCluster.attach(TablespacesIT.startedDetached(a), b, 21);
      assertThat(a.config.volumeMarkerFile())
          .content()
          .contains("/a/data\n", "/pg_wal\n", "/space\n");
      Path precious =
          Files.createFile(ReplacementPaths.of(a.config).quarantineDirectory().resolve("precious"));
      TablespacesIT.diverge(b, a);
      b.does(new Rewind(a.address(), 30));
      TestCluster.attach(TablespacesIT.startedDetached(b), a, 31);
      run(
          "cd %s; ! find . -name 'pgsql_tmp.*' -prune -o ! -perm -g=r -print | grep -v pg_wal/"
              .formatted(b.config.dataDir()));
      TablespacesIT.diverge(a, b);
      a.does(new Stop());
      a.does(new Clone(b.address(), 40));

      assertThat(DivergedServers.rows(TablespacesIT.startedDetached(a))).isEqualTo("1 3 3 3");
      assertThat(new Tablespaces(a.config.directory()).readLinks().values()).containsExactly(space);
      assertThat(ofHost)
          .allSatisfy(file -> {
            assertThat(file).hasContent("of a");
            assertThat(file.resolveSibling("lost+found")).isEmptyDirectory();
          });
      assertThat(precious).exists();
      assertThat(DivergedServers.names(ReplacementPaths.of(a.config).workDirectory()))
          .containsExactly("data.primacy-quarantine");
    }
  }

  private static void aSmallDiskIsEmptiedOnlyOnRequest(TestServer c, TestServer source)
      throws Exception {
    Files.writeString(c.config.volumeMarkerFile(), ROOT + "/c\n");
    c.refuses(new Clone(source.address(), 3));
    assertThat(DivergedServers.names(c.config.dataDir())).containsExactly("lost+found");
    Files.delete(c.config.volumeMarkerFile());

    c.does(new Clone(source.address(), 3));
    assertThat(LostAndFound.review(c.config.directory()))
        .singleElement()
        .asString()
        .contains("chown -R");
    c.parameter("work_mem", "9MB");
    Path large = c.config.dataDir().resolve("base/large");
    run(
        "fallocate -l %d %s"
            .formatted(c.config.dataDir().toFile().getUsableSpace() - (19 << 20), large));
    assertThat(c.local.planAdoption(PlanAdoption.newBuilder().setDiscard(true).build()).toString())
        .contains("no room for a second copy", "lost+found");
    c.refuses(new Clone(source.address(), 4));
    assertThat(c.facts().describeTrouble().orElseThrow())
        .contains("touch " + c.config.deleteOldDataSignalFile());
    assertThat(c.facts().token()).hasValue(3);
    assertThat(source.sql("select count(*) from pg_replication_slots"))
        .as("slots that keep WAL for as long as the disk is full")
        .isEqualTo("0");
    triesAgainAlthoughNoSpaceIsFreed(c, new Clone(source.address(), 4));
    Files.createFile(c.config.deleteOldDataSignalFile());
    c.does(new Clone(source.address(), 4));
    assertThat(c.config.deleteOldDataSignalFile()).doesNotExist();
    assertThat(c.config.configFile()).content().contains("work_mem = '9MB'");
  }

  private static void run(String script) {
    ShellCommand.Ended ended =
        new ShellCommand("set -e\n" + script).run(Deadline.after(TestServer.WAIT_TIMEOUT));
    assertThat(ended.failure()).as(ended.output()).isEmpty();
  }
}
