package dev.primacy.agent.server.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.VersionedBinaries;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.PostgresPrerequisites;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the creation of data directories, by a bootstrap and by a clone. */
@ExtendWith(OrdinaryUser.class)
class ClusterBootstrapperIT {

  private TestCluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aNewClusterHasWhatPrimacyNeedsAndTrustsNobody() throws Exception {
    TestServer a = cluster.server("a");
    assertThat(a.facts().server()).isEqualTo(new ObservedServer.Absent());
    a.does(new CreateDatabaseCluster(7));
    assertThat(a.facts().token()).hasValue(7);
    ObservedServer.Primary founded = a.primary();
    assertThat(founded.lineage().current()).isEqualTo(Timeline.FIRST);
    assertThat(founded.standbyNames()).isEqualTo(DurabilityRule.SENTINEL);
    assertThat(founded.loaded()).isEmpty();
    assertThat(a.sql("show data_checksums")).isEqualTo("on");
    assertThat(a.sql("show restart_after_crash")).isEqualTo("off");
    assertThat(a.sql("select count(*) from pg_hba_file_rules where auth_method = 'trust'"))
        .isEqualTo("0");
    assertThat(
            a.sql(
                "select string_agg(rolname, ' ' order by rolname) from pg_roles where oid > 16383"))
        .isEqualTo("app primacy_replication");
    assertThat(a.sql("select count(*) from pg_authid where rolpassword like 'SCRAM-SHA-256$%'"))
        .isEqualTo("2");
    assertThat(a.config.dataDir().resolve("standby.signal")).exists();
    assertThat(permissions(a.config.passFile())).isEqualTo("rw-------");
    assertThat(a.log()).doesNotContain("pass:");
  }

  @Test
  void aFoundingThatWasCutOffGoesOn() throws Exception {
    TestServer a = cluster.primary("a");
    a.does(new Stop());
    // The state between initdb and the end of the bootstrap, when no commit was acknowledged yet.
    a.config.directory().beginBootstrap();
    assertThat(a.facts().server()).isEqualTo(new ObservedServer.Absent());
    a.does(new CreateDatabaseCluster(1));
    assertThat(a.facts().server()).isInstanceOf(ObservedServer.Primary.class);
  }

  @Test
  void finishedDataStillCountIfTheirNextStartFails() throws Exception {
    TestServer a = cluster.server("a");
    a.does(new CreateDatabaseCluster(1));
    a.does(new Stop());
    try (var _ = new ServerSocket(a.config.listen().port())) {
      a.refuses(new CreateDatabaseCluster(1));
    }
    assertThat(a.facts().server()).isInstanceOf(ObservedServer.Down.class);
    a.does(new CreateDatabaseCluster(1));
    assertThat(a.facts().server()).isInstanceOf(ObservedServer.Primary.class);
    assertThat(a.config.dataDir().resolve("standby.signal")).exists();
  }

  @Test
  void aFoundingThatWasCutOffMakesWayForAClone() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.detached("b");
    b.config.directory().beginBootstrap();
    assertThat(b.facts().server()).isEqualTo(new ObservedServer.Absent());
    b.does(new Clone(a.address(), 51));
    assertThat(b.facts().server()).isEqualTo(new ObservedServer.Down(false));
    assertThat(b.facts().token()).hasValue(51);
  }

  @Test
  void aPrimaryThatHadARuleIsNotFoundedAgain() throws Exception {
    TestServer a = cluster.primary("a");
    a.does(new LoadRule(3, DurabilityRule.anyOf(1, List.of(a.grant(4)))));
    a.does(new Stop());
    a.refuses(new CreateDatabaseCluster(1));
    assertThat(a.facts().server()).isEqualTo(new ObservedServer.Down(false));
  }

  @Test
  void dataOfSomebodyElseIsNotTouched() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.detached("b");
    b.does(new Stop());
    b.refuses(new CreateDatabaseCluster(99));
    TestServer c = cluster.server("c");
    Path precious = c.config.dataDir().resolve("holiday.jpg");
    Files.createDirectories(c.config.dataDir());
    Files.writeString(precious, "sea");
    assertThat(c.facts().server()).isInstanceOf(ObservedServer.Unusable.class);
    c.refuses(new CreateDatabaseCluster(98));
    c.refuses(new Clone(a.address(), 97));
    c.refuses(new StartDetached());
    assertThat(precious).hasContent("sea");
    assertThat(names(c.config.dataDir())).containsExactly("holiday.jpg");
  }

  @Test
  void aCloneIsBrandedDetachedAndUnderTheSentinelBeforeAnybodyCanStartIt() throws Exception {
    TestServer a = cluster.primary("a");
    a.does(new LoadRule(20, DurabilityRule.anyOf(1, List.of(a.grant(21)))));
    TestServer b = cluster.server("b");
    b.does(new Clone(a.address(), 31));
    assertThat(b.facts().server()).isEqualTo(new ObservedServer.Down(false));
    assertThat(b.facts().token()).hasValue(31);
    assertThat(b.facts().systemId()).isEqualTo(a.facts().systemId());
    assertThat(b.config.dataDir().resolve("standby.signal")).exists();
    AutoConf conf = b.config.directory().readAutoConf();
    assertThat(conf.getValue("synchronous_standby_names")).hasValue(DurabilityRule.SENTINEL);
    assertThat(conf.getValue("primary_conninfo")).hasValue("");
    b.does(new StartDetached());
    TestCluster.attach(b, a, 32);
    assertThat(b.sql("show port")).isEqualTo(Integer.toString(b.config.listen().port()));
    assertThat(b.sql("show primary_conninfo")).doesNotContain("pass:");
  }

  /** PostgreSQL reads its files as bytes, so a comment may be in any encoding. */
  @Test
  void filesWithCommentsInLatin1AreCloned() throws Exception {
    TestServer a = cluster.primary("a");
    byte[] comment = "# größer\n".getBytes(ISO_8859_1);
    for (String file : List.of("postgresql.conf", "pg_hba.conf", "postgresql.auto.conf")) {
      Files.write(a.config.dataDir().resolve(file), comment, StandardOpenOption.APPEND);
    }
    TestServer b = cluster.server("b");
    b.does(new Clone(a.address(), 31));
    assertThat(Files.readString(b.config.configFile(), ISO_8859_1)).contains("# größer\n");
    b.does(new StartDetached());
    TestCluster.attach(b, a, 32);
  }

  @Test
  void aCloneOfALaterTimelineBringsEachHistoryBelowIt() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.standby("b", a, 11);
    b.does(new Detach());
    b.does(new Promote(new Timeline(4, 4711), 12, DurabilityRule.NONE_REQUIRED));
    TestServer c = cluster.server("c");
    c.does(new Clone(b.address(), 13));
    HistoryFiles history = c.config.directory().historyFiles();
    assertThat(history.isNeutral(2)).isTrue();
    assertThat(history.isNeutral(3)).isTrue();
    assertThat(history.readForks(4)).hasSize(1);
    c.does(new StartDetached());
    assertThat(c.standby().lineage()).isEqualTo(b.primary().lineage());
  }

  @Test
  void anOldDirectoryStaysUntilItsReplacementIsWhole() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.detached("b");
    b.refuses(new Clone(a.address(), 41));
    assertThat(b.facts().describeTrouble().orElseThrow()).contains("must be stopped first");
    b.does(new Stop());
    a.does(new Stop());
    b.refuses(new Clone(a.address(), 41));
    b.does(new StartDetached());
    assertThat(b.standby().isDetached()).isTrue();
  }

  @Test
  void aReplacedDirectoryLeavesNothingBehind() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.detached("b");
    b.does(new Stop());
    Files.createFile(b.config.dataDir().resolve("base/old"));
    b.does(new Clone(a.address(), 41));
    assertThat(b.config.dataDir().resolve("base/old")).doesNotExist();
    assertThat(names(DurableFiles.parentOf(b.config.dataDir()))).containsExactly("data", "state");
  }

  @Test
  void filesOutsideTheDataDirectoryAreThisHosts() throws Exception {
    TestServer a = cluster.server("a", true);
    a.does(new CreateDatabaseCluster(7));
    assertThat(a.sql("show config_file")).isEqualTo(a.config.configFile().toString());
    assertThat(a.sql("show hba_file")).isEqualTo(a.config.hbaFile().toString());
    a.does(new LoadRule(8, DurabilityRule.NONE_REQUIRED));
    TestServer b = cluster.server("b", true);
    b.does(new Clone(a.address(), 9));
    b.does(new StartDetached());
    TestCluster.attach(b, a, 10);
    assertThat(b.sql("show config_file")).isEqualTo(b.config.configFile().toString());
    assertThat(b.sql("show port")).isEqualTo(Integer.toString(b.config.listen().port()));
  }

  @Test
  void allThatIsMissingIsSaidAtOnce() throws Exception {
    TestServer a = cluster.primary("a");
    assertThat(PostgresPrerequisites.listMissing(a.config)).isEmpty();
    Files.setPosixFilePermissions(
        a.config.replication().passwordFile(), PosixFilePermissions.fromString("rw-r--r--"));
    Files.writeString(a.config.dataDir().resolve("PG_VERSION"), "99\n");
    assertThat(PostgresPrerequisites.listMissing(a.config, true))
        .hasSize(3)
        .anyMatch(s -> s.contains("root"))
        .anyMatch(s -> s.contains("chmod 0600"))
        .anyMatch(s -> s.contains("is of PostgreSQL 99"));
  }

  @Test
  void untestedBinariesMakeNoDataAndStopNoServer() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.server("b");
    int postmaster = a.postmaster();
    Path untested = VersionedBinaries.create(cluster.root(), "20beta1");
    for (TestServer server : List.of(a, b)) {
      var c = server.config;
      server.restartAgent(
          TestServer.changed(c, untested, c.walDir(), c.alsoListen(), c.cluster(), c.times()));
    }

    for (LocalEffect effect :
        List.of(
            new CreateDatabaseCluster(7),
            new Clone(a.address(), 8),
            new LocalEffect.Rewind(a.address(), 9))) {
      b.refuses(effect);
      assertThat(b.facts().describeTrouble().orElseThrow())
          .contains("has PostgreSQL 20, but Primacy is tested");
    }
    assertThat(b.config.dataDir().resolve("PG_VERSION")).doesNotExist();
    assertThat(a.isPrimary()).isTrue();
    assertThat(a.postmaster()).isEqualTo(postmaster);
  }

  private static String permissions(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(f -> f.getFileName().toString()).sorted().toList();
    }
  }
}
