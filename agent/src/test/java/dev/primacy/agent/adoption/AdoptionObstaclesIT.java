package dev.primacy.agent.adoption;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.HandMadeServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.VersionedBinaries;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.Goal;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Each kind of bad input gets one message, and changes nothing. */
@ExtendWith(OrdinaryUser.class)
class AdoptionObstaclesIT {

  @Test
  void aServerIsAdoptedOnlyWhenAllObstaclesAreGone() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a =
          HandMadeServers.primary(
              cluster.server("a", true),
              "password_encryption = scram-sha-256",
              "wal_compression = on");
      AdoptedServers servers = new AdoptedServers(a);
      AdoptedServers.restart(
          a, "-c wal_level=minimal -c max_wal_senders=0 -F -c synchronous_commit=off");
      servers.refuses(
          a,
          "wal_level is minimal",
          "fsync is on PostgreSQL's command line",
          "synchronous_commit is on PostgreSQL's command line");
      AdoptedServers.restart(a, "-c max_wal_senders=2 -c max_replication_slots=0 -h 127.0.0.9");
      servers.refuses(
          a, "max_wal_senders is 2", "max_replication_slots is 0", "listens on 127.0.0.9");
      a.parameter("fsync", "off");
      AdoptedServers.restart(a);
      hostFile(servers, a);
      files(servers, a);
      catalog(servers, a);
      TestServer b =
          HandMadeServers.standby(cluster.server("b", true), a, "recovery_target_name = 'x'");
      standby(b, a);

      String hash = "select rolpassword from pg_authid where rolname = 'primacy_replication'";
      String before = a.sql(hash);
      servers.takeOver(a);
      assertThat(a.sql(hash)).isEqualTo(before);
      assertThat(a.sql("show fsync")).isEqualTo("on");
      a.local.setGoal(new Goal.Observe(true, true));
      a.does(new LocalEffect.LetGo(true, Optional.empty()));
      assertThat(a.config.directory().readAutoConf().getValue("wal_retrieve_retry_interval"))
          .isEmpty();
      delayedStandby(b, a);
    }
  }

  private static void hostFile(AdoptedServers servers, TestServer a) throws Exception {
    LocalServerSettings c = a.config;
    Path other = c.stateDir();
    Path untested = VersionedBinaries.create(other.resolveSibling("programs"), "20devel");
    servers.restartAgent(a, changed(c, untested, c.configFile(), c.listen(), c.admin()));
    servers.refuses(a, "has PostgreSQL 20, but Primacy is tested");
    servers.restartAgent(
        a, changed(c, other, c.configFile(), new Address("127.0.0.1", 1), c.admin()));
    servers.refuses(a, "agent.postgres.bin_dir", "has the port " + c.listen().port());
    servers.restartAgent(
        a, changed(c, c.binDir(), c.dataDir().resolve("postgresql.conf"), c.listen(), c.admin()));
    servers.refuses(a, "reads " + c.configFile());
    servers.restartAgent(
        a,
        changed(
            c,
            c.binDir(),
            c.configFile(),
            c.listen(),
            new LocalServerSettings.Admin(other, c.admin().user(), "postgres")));
    servers.refuses(a, "has its socket in " + c.admin().socketDir());
    servers.restartAgent(
        a,
        changed(
            c,
            c.binDir(),
            c.configFile(),
            c.listen(),
            new LocalServerSettings.Admin(c.admin().socketDir(), "dba", "postgres")));
    servers.refuses(a, "cannot log in as the superuser dba");
    servers.restartAgent(a, c);
  }

  private static void files(AdoptedServers servers, TestServer a) throws Exception {
    Path settings = a.config.configFile();
    refusesLine(servers, a, settings, "work_men = 1", "work_men: unrecognized");
    refusesLine(servers, a, settings, "work_mem = 9MB", "work_mem from '4MB' to '9MB'");
    refusesLine(
        servers,
        a,
        a.config.directory().autoConfFile(),
        "hot_standby = off",
        "the next start needs 'on'");
    refusesLine(
        servers,
        a,
        a.config.hbaFile(),
        "host all",
        "has a mistake in line",
        "was changed since the last reload");
    AdoptedServers.reload(a);
    Files.setPosixFilePermissions(settings, PosixFilePermissions.fromString("r--r--r--"));
    servers.refuses(a, "may not write to " + settings);
    Files.setPosixFilePermissions(settings, PosixFilePermissions.fromString("rw-r--r--"));
    Path version = a.config.dataDir().resolve("PG_VERSION");
    String real = Files.readString(version);
    Files.writeString(version, "12\n");
    servers.refuses(a, "has PostgreSQL 12, but");
    Files.writeString(version, real);
  }

  private static void refusesLine(
      AdoptedServers servers, TestServer a, Path file, String line, String... problems)
      throws IOException {
    String before = Files.readString(file);
    Files.writeString(file, line + "\n", APPEND);
    servers.refuses(a, problems);
    Files.writeString(file, before);
  }

  private static void catalog(AdoptedServers servers, TestServer a) throws Exception {
    a.execute(
        "select pg_create_physical_replication_slot('late', true)",
        "create role primacy_replication login replication password 'other'",
        "create database primacy");
    try (SuperuserSession inside =
        SuperuserSession.open(a.config, "primacy", TestServer.WAIT_TIMEOUT)) {
      inside.execute("create table public.mine ()");
    }
    a.local.reconfigure(a.config.with(Map.of("max_slot_wal_keep_size", "2MB"), a.config.hba()));
    servers.refuses(a, "has another password", "a database primacy exists", "the slot late keeps");
    a.local.reconfigure(a.config);
    a.execute(
        "alter database primacy rename to mine",
        "alter role primacy_replication superuser password 'pass:replication'");
    servers.refuses(a, "is a superuser");
    a.execute("alter role primacy_replication nosuperuser");
    refusesLine(
        servers,
        a,
        a.config.hbaFile(),
        "host replication all 192.0.2.0/24 trust",
        "by its password alone",
        "since the last reload");
    AdoptedServers.reload(a);
  }

  private static void standby(TestServer b, TestServer a) throws IOException {
    new AdoptedServers(a, b).refuses(b, "recovery_target_name is 'x'");
  }

  private static void delayedStandby(TestServer b, TestServer a) throws Exception {
    AdoptedServers servers = new AdoptedServers(a, b);
    Callable<Boolean> isRefused =
        () -> servers.plan(b).getObstaclesList().toString().contains("standby is delayed");
    setDelay(b, "1h");
    assertThat(isRefused.call()).as("without epoch markers").isFalse();

    setDelay(b, "0");
    try (SuperuserSession inside =
        SuperuserSession.open(a.config, "primacy", TestServer.WAIT_TIMEOUT)) {
      inside.execute("insert into primacy.epoch values (1, 'a', 1, 1)");
    }
    TestCluster.await()
        .ignoreExceptions()
        .until(() -> {
          try (SuperuserSession inside =
              SuperuserSession.open(b.config, "primacy", TestServer.WAIT_TIMEOUT)) {
            return !inside.query("select from primacy.epoch", _ -> true).isEmpty();
          }
        });
    assertThat(isRefused.call()).as("without a delay").isFalse();

    setDelay(b, "1h");
    assertThat(isRefused.call()).isTrue();
  }

  private static void setDelay(TestServer standby, String delay) throws Exception {
    standby.execute("alter system set recovery_min_apply_delay = '%s'".formatted(delay));
    AdoptedServers.reload(standby);
  }

  private static LocalServerSettings changed(
      LocalServerSettings c,
      Path programs,
      Path configFile,
      Address listen,
      LocalServerSettings.Admin admin) {
    return new LocalServerSettings(
        programs,
        c.dataDir(),
        c.walDir(),
        configFile,
        c.hbaFile(),
        c.stateDir(),
        listen,
        c.alsoListen(),
        c.tls(),
        admin,
        c.replication(),
        c.parameters(),
        c.hba(),
        c.ident(),
        c.roles(),
        c.cluster(),
        c.times());
  }
}
