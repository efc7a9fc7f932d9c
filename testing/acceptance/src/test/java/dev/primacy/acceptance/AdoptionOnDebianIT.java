package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.harness.ChaosWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Follows a cluster that was made by hand with Debian's tools, from its adoption to its release.
 * Each test continues where the one before has ended.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AdoptionOnDebianIT extends OnFreshHosts {

  private static final String PLAYBOOK = "ansible-playbook -i hosts.yml primacy.postgresql.";
  private static final String DATA = "/var/lib/postgresql/" + POSTGRESQL + "/main";
  private static final String ETC = "/etc/postgresql/" + POSTGRESQL + "/main";
  private static final String UNIT = "postgresql@" + POSTGRESQL + "-main";
  private static final String PID = "head -n 1 " + DATA + "/postmaster.pid";
  private static final String NEW_DATA = DATA + "/18"; // the old directory is a mount point
  private static final ConnectionString SHOP = onAllNodes("shop", "secret");

  /**
   * On pg3, the server runs in a unit of the operator's own. Its programs belong to postgres, and
   * one of them leaves a marker if root runs it.
   */
  @BeforeAll
  static void makeClusterByHand() throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ansible-galaxy collection install primacy-postgresql-*.tar.gz
            tar -xOf primacy-postgresql-*.tar.gz example-adopt.yml >hosts.yml
            for host in pg1 pg2 pg3; do ssh $host timeout 300 sh -s pg1 <'%s' & all="$all $!"; done
            for one in $all; do wait $one; done
            ssh pg3 sudo -iu postgres sh -e <<'END'
            cp -r /usr/lib/postgresql/*/bin programs
            mv programs/postgres programs/postmaster
            printf '#!/bin/sh\\n[ $(id -u) != 0 ] || touch /root/marker\\nexec %%s "$@"\\n' ~/programs/postmaster >programs/postgres
            chmod 755 programs/postgres
            END
            ssh pg3 'cat >/etc/systemd/system/own.service && systemctl stop postgresql@'$major'-main && systemctl start own' <<END
            [Service]
            Type=notify
            User=postgres
            ExecStart=/var/lib/postgresql/programs/postgres -D /etc/postgresql/$major/main
            Restart=always
            END
            """
                .formatted(Path.of("src/hand-made-server").toRealPath()));
  }

  @Test
  @Order(1)
  void siteRefusesAnExistingDatabase() throws IOException, InterruptedException {
    assertThat(shell("! " + PLAYBOOK + "site --limit pg1 -e primacy_data_dir=" + DATA))
        .contains("\"msg\": \"" + DATA + " has a database that Primacy has not made");
    String _ = shell("ssh pg1 test ! -e /etc/primacy");
  }

  @Test
  @Order(2)
  void observesAndThenAdoptsWithoutEndingASession()
      throws IOException, InterruptedException, SQLException {
    String checksums =
        "find /etc/postgresql* %s/*.conf -type f | sort | xargs md5sum".formatted(DATA);
    String files = onEachHost(checksums);
    String postmasters = onEachHost(PID);
    try (ChaosWriter writer = startWriterWithLongTimeout(SHOP);
        Connection onPrimary = connect("pg1");
        Connection onStandby = connect("pg2")) {
      String said = shell(PLAYBOOK + "adopt");
      // Only the end of the output has the plan, and a report may cut a long message short.
      assertThat(said.substring(said.indexOf("Show what it has said")))
          .contains(
              "write disabled into " + ETC + "/start.conf", "own.service", "No obstacle was found");
      assertThat(onEachHost(checksums)).isEqualTo(files);
      assertRootHasRunNoProgramOfPostgres();
      refusesAUnitThatWouldNotGiveWay();

      assertThat(shell(PLAYBOOK + "adopt -e primacy_adopt=true --limit pg1"))
          .contains("orders is adopted");
      assertThat(awaitSteady("--allow-pending-restart")).isEqualTo("pg1");
      assertThat(onEachHost(PID)).isEqualTo(postmasters);
      assertThat(onPrimary.isValid(0)).isTrue();
      assertThat(onStandby.isValid(0)).isTrue();
      assertThat(writer.gaps()).isEmpty();
      assertNothingLost(writer);
    }
  }

  private static void assertRootHasRunNoProgramOfPostgres()
      throws IOException, InterruptedException {
    assertThat(shell("ssh pg3 ls /root")).doesNotContain("marker");
  }

  /** Takes away what the playbook has added, and then types the remedy. */
  private static void refusesAUnitThatWouldNotGiveWay() throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ssh pg3 'rm -r /etc/systemd/system/own.service.d && systemctl daemon-reload'
            primacy adopt --yes 2>&1 | tee said
            remedy=$(grep -o 'install -D .*' said)
            ssh pg3 "$remedy"
            """);
  }

  @Test
  @Order(3)
  @Tag("nightly")
  void laterRunsChangeNothing() throws IOException, InterruptedException {
    assertThat(shell(PLAYBOOK + "adopt -e primacy_adopt=true --limit pg3"))
        .matches(NOTHING_CHANGED);
    assertThat(shell(PLAYBOOK + "site --limit pg2")).matches(NOTHING_CHANGED);
    assertThat(shell("primacy check --allow-pending-restart"))
        .contains("PostgreSQL still runs in " + UNIT + ".service");
  }

  @Test
  @Order(4)
  void theFormerUnitsNeitherStopNorStartTheNextServer() throws IOException, InterruptedException {
    // This ExecStop is slow enough to meet the next server, unless the agent waits for it.
    String _ =
        shell(
            """
            ssh pg2 sh -e <<'END'
            mkdir /run/systemd/system/%3$s.service.d
            printf '[Service]\\nExecStop=\\nExecStop=sleep 1\\nExecStop=-cp %1$s/postmaster.pid /run/met\\n' \
              >/run/systemd/system/%3$s.service.d/slow.conf
            systemctl daemon-reload
            kill -INT $(%2$s)
            END
            ssh pg3 'kill -INT $(%2$s)'
            """
                .formatted(DATA, PID, UNIT));
    awaitOutput("pg2", "systemctl is-active " + UNIT, "inactive");
    String _ = shell("ssh pg2 test ! -e /run/met");
    awaitOutput("pg2", "cat /proc/$(" + PID + ")/cgroup", "primacy-agent.service");
    awaitOutput("pg3", "cat /proc/$(" + PID + ")/cgroup", "primacy-agent.service");
    String _ = shell("ssh pg3 'systemctl start own && ! systemctl is-active own'");
    assertThat(awaitSteady("--allow-pending-restart")).isEqualTo("pg1");
  }

  @Test
  @Order(5)
  void handsOverAtAShutdownAndFailsOverAfterACrash()
      throws IOException, InterruptedException, SQLException {
    try (ChaosWriter writer = startWriter(SHOP)) {
      hosts.orElseThrow().reboot("pg1");
      awaitOutput("pg1", "cat /proc/$(" + PID + ")/cgroup", "primacy-agent.service");
      String primary = awaitSteady();
      assertThat(shell("primacy history")).contains("switchover").doesNotContain("failover");

      int gaps = writer.gaps().size();
      String _ = shell("ssh %s 'kill -KILL $(%s)'".formatted(primary, PID));
      assertThat(writer.awaitGap(gaps, TIMEOUT)).as("a failover").isPresent();
      assertThat(awaitSteady()).isNotEqualTo(primary);
      assertNothingLost(writer);
    }
    assertThat(onEachHost(psql("show work_mem") + " -c \"show lc_messages\""))
        .isEqualTo("6MB\nde_DE.UTF-8\n".repeat(3));
  }

  @Test
  @Order(10)
  @Tag("nightly")
  void aFailedCheckOfAnUpgradeLeavesTheOldClusterRunning()
      throws IOException, InterruptedException {
    prepareNewVersion();
    String postmasters = onEachHost(PID);
    // Only Debian's builds before version 18 know this parameter.
    String file = ETC + "/conf.d/old.conf";
    String _ = shell("ssh pg2 'echo extension_destdir = none >%s'".formatted(file));

    assertThat(shell("! " + prepareUpgrade()))
        .containsPattern("pg2: .*extension_destdir")
        .contains("The old cluster runs, and Primacy manages it");
    assertThat(onEachHost(PID)).isEqualTo(postmasters);
    String _ = onEachHost("test ! -e %s && rm -f %s".formatted(NEW_DATA, file));
  }

  @Test
  @Order(11)
  @Tag("nightly")
  void goesBackWhenPgUpgradeFails() throws IOException, InterruptedException, SQLException {
    String primary = awaitSteady();
    try (ChaosWriter writer = startWriter(SHOP)) {
      // The new version lacks this column. The view comes with the release, after the checks.
      String view = "create view old as select wal_write from pg_stat_wal";
      String _ =
          shell(
              "ssh %s '(while [ -e %s/primacy.token ]; do sleep 0.1; done; %s) >/dev/null 2>&1 &'"
                  .formatted(primary, DATA, psql(view)));
      assertThat(shell("! " + prepareUpgrade()))
          .contains("wal_write", "Writes stopped for", "The old cluster runs");
      assertThat(writer.awaitMore(1, TIMEOUT)).isTrue();
      String _ = shell("ssh %s '%s'".formatted(primary, psql("drop view old")));
      assertNothingLost(writer);
    }
  }

  @Test
  @Order(12)
  @Tag("nightly") // UpgradeStepsIT runs the steps of a major upgrade for each change
  void upgradesWithoutACloneOrAClientError()
      throws IOException, InterruptedException, SQLException {
    prepareNewVersion();
    String primary = awaitSteady();
    startPgBouncer(primary);
    UpgradeClients clients = new UpgradeClients("secret", 18);
    try (ChaosWriter writer = startWriter(SHOP)) {
      String said = shell(prepareUpgrade());
      System.out.println(said);
      assertThat(said)
          .contains(
              "The point of no return is",
              "Writes stopped for",
              "Commits wait for a standby, from the first one on");
      assertThat(
              said.lines()
                  .dropWhile(line -> !line.contains("Let PgBouncer hold"))
                  .takeWhile(line -> !line.contains("PgBouncer go on")))
          .filteredOn(line -> line.startsWith("TASK"))
          .as("clients wait for each of these tasks")
          .hasSize(7);
      assertThat(writer.awaitMore(1, TIMEOUT)).isTrue();
      System.out.println("pauses: " + writer.gaps());
      assertNothingLost(writer);
    }
    String _ = shell("tar -xOf primacy-postgresql-*.tar.gz example-adopt.yml >hosts.yml");
    clients.stopAndVerify(primary);
    assertRootHasRunNoProgramOfPostgres();
    for (String host : DebianHosts.NAMES) {
      assertThat(UpgradeClients.isLinked(host)).as(host).isTrue();
    }
    assertThat(onEachHost(psql("show server_version_num") + " -c \"show work_mem\""))
        .matches("(18\\d{4}\n6MB\n){3}");
    assertThat(onEachHost("cd " + DATA + "/global && ls pg_control*"))
        .as("the old data stay, but cannot start")
        .isEqualTo("pg_control.old\n".repeat(3));
  }

  @Test
  @Order(13)
  @Tag("nightly")
  void siteTakesOnlyTheNewVersion() throws IOException, InterruptedException {
    assertThat(shell(PLAYBOOK + "site --limit pg2")).matches(NOTHING_CHANGED);
    String old = " -e primacy_postgresql_version=$major -e primacy_data_dir=" + DATA;
    assertThat(shell("! " + PLAYBOOK + "site --limit pg2" + old))
        .contains("\"msg\": \"" + NEW_DATA + " has data of PostgreSQL 18");
  }

  @Test
  @Order(14)
  @Tag("nightly")
  void failsOverOnTheNewVersionWithoutTheOldData()
      throws IOException, InterruptedException, SQLException {
    String _ = onEachHost("/var/lib/primacy/major-upgrade/delete-old-version");
    String primary = awaitSteady();
    try (ChaosWriter writer = startWriter(SHOP)) {
      int gaps = writer.gaps().size();
      String _ = shell("ssh %s 'kill -KILL $(%s)'".formatted(primary, PID.replace(DATA, NEW_DATA)));
      assertThat(writer.awaitGap(gaps, TIMEOUT)).as("a failover").isPresent();
      assertThat(awaitSteady()).isNotEqualTo(primary);
      assertNothingLost(writer);
    }
  }

  /** The playbook site would take much longer. {@link MajorUpgradeIT} uses it, with the adapter. */
  private static void startPgBouncer(String primary) throws IOException, InterruptedException {
    String _ =
        shell(
            """
            echo 'primacy_pgbouncer: {hosts: {pg1: }}' >>hosts.yml
            ssh pg1 sh -e <<'END'
            cd /etc/pgbouncer
            echo 'shop = host=%s' >orders.ini
            echo '"app" "secret"' >userlist.txt
            sed -i '/^.databases/a %%include /etc/pgbouncer/orders.ini' pgbouncer.ini
            sed -i '/^.pgbouncer/a pool_mode = transaction' pgbouncer.ini
            sed -i '/^.pgbouncer/a query_wait_timeout = 600' pgbouncer.ini
            echo "ARGUMENTS=--socket /run/postgresql/.s.PGSQL.6432 --databases $PWD/orders.ini" >/etc/primacy/pooler-pgbouncer.env
            systemctl restart pgbouncer
            END
            """
                .formatted(DebianHosts.address(primary)));
  }

  private static void prepareNewVersion() throws IOException, InterruptedException {
    String _ = onEachHost("ln -sfn " + DebianHosts.NEWEST_POSTGRESQL + " /usr/lib/postgresql/18");
    Files.writeString(
        Files.createDirectories(directory.resolve("group_vars")).resolve("primacy_nodes.yml"),
        """
        primacy_postgresql_version: 18
        primacy_data_dir: %s
        primacy_postgres:
          config_file: /etc/postgresql/18/main/postgresql.conf
          hba_file: /etc/postgresql/18/main/pg_hba.conf
        """
            .formatted(NEW_DATA));
  }

  /** Returns the guide's command, for a schema that the new version accepts. */
  private static String prepareUpgrade() throws IOException, InterruptedException {
    UpgradeClients.removeNewerColumnOptions(awaitSteady());
    return commands(Path.of("../../docs/guides/major-upgrade.md")).get(1);
  }

  @Test
  @Order(99)
  void afterAReleaseEachServerBootsInItsRoleWithoutPrimacy()
      throws IOException, InterruptedException, SQLException {
    String primary = awaitSteady();
    String _ = shell("primacy release --yes");
    String _ = onEachHost("test ! -e /var/lib/primacy/agent/former-units && dpkg --purge primacy");
    for (String host : DebianHosts.NAMES) {
      hosts.orElseThrow().reboot(host);
    }
    awaitOutput(
        primary, psql("select state, count(*) from pg_stat_replication group by 1"), "streaming|2");
    try (ChaosWriter writer = startWriter(SHOP)) {
      assertNothingLost(writer);
    }
  }

  private static Connection connect(String host) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://" + DebianHosts.address(host) + "/shop", "app", "secret");
  }

  private static String psql(String sql) {
    return "sudo -iu postgres psql -h /run/postgresql -p 5432 -Atc \"" + sql + "\"";
  }

  private static String onEachHost(String command) throws IOException, InterruptedException {
    return shell("for host in pg1 pg2 pg3; do ssh $host '" + command + "'; done");
  }

  private static void awaitOutput(String host, String command, String expected) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(shell("ssh %s '%s' || true".formatted(host, command))).contains(expected));
  }
}
