package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Runs the commands of docs/guides/ansible.md on three fresh hosts, while an application writes.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AnsibleIT extends OnFreshHosts {

  private static final String VIRTUAL_IP = DebianHosts.address("pg90");
  // For runs that change nothing. The hosts are alike, and share the cores of this machine.
  private static final String ONE_HOST = " --limit pg1";
  private static final String VERIFYING_CLIENT =
      "PGUSER=app PGDATABASE=shop PGSSLMODE=verify-full PGSSLROOTCERT=/etc/primacy/tls/roots.pem";
  private static final String REPOSITORY_SECRET = "secret-of-the-repository";
  private static final String ROOT_SECRET = "secret-of-root";

  // The blocks of commands in the guide.
  private static final int INSTALL = 1;
  private static final int STATUS = 2;
  private static final int DRY_RUN = 3;
  private static final int UPGRADE = 4;
  private static final int ADD_HOST = 5;
  private static final int REMOVE_HOST = 6;
  private static final int SHOW_VARIABLES = 7;

  @BeforeAll
  static void writeVariables() throws IOException, InterruptedException {
    choosePostgresql();
    // HAProxy checks pg1 without TLS, and the others with it.
    String _ =
        shell(
            """
            mkdir host_vars
            echo 'primacy_plain_health: true' >host_vars/pg1.yml
            cat >group_vars/primacy_nodes.yml <<END
            primacy_virtual_ip: %1$s
            primacy_log: {level: info}
            primacy_on_role_change: {command: "echo >>/var/lib/postgresql/role-changed"}
            primacy_raft: {election_timeout: 1s}
            primacy_pgbackrest: {repo1-path: %2$s, repo1-cipher-type: aes-256-cbc, repo1-cipher-pass: %3$s}
            primacy_backup_schedule: {full: "2199-01-01", diff: "2199-01-02", verify: "2199-01-03"}
            END
            cat >>group_vars/all.yml <<END

            primacy_roles:
              - {name: dba, password: secret, superuser: true}
              - {name: app, password: "{{ lookup('password', inventory_dir ~ '/app.password chars=ascii_letters,digits') }}"}
            END
            ssh pg1 chown postgres: %2$s
            """
                .formatted(VIRTUAL_IP, DebianHosts.SHARED, REPOSITORY_SECRET));
  }

  /** Root must neither read through this link, nor create the log in a directory of postgres. */
  @BeforeAll
  static void plantTraps() throws IOException, InterruptedException {
    String _ =
        shell(
            """
            mkdir -p group_vars
            echo 'primacy_pgbouncer_settings: {logfile: /var/log/postgresql/pooler.log}' >group_vars/primacy_pgbouncer.yml
            ssh pg1 sh -e <<'END'
            echo 'other = host=%s port=1' >/root/secret
            install -d -o postgres /etc/pgbouncer/primacy
            install -d /etc/systemd/system/pgbouncer.service.d
            runuser --user postgres -- ln -s /root/secret /etc/pgbouncer/primacy/orders.ini
            END
            """
                .formatted(ROOT_SECRET));
  }

  @Test
  @Order(1)
  @Tag("nightly")
  void aDryRunOnFreshHostsChangesNothing() throws IOException, InterruptedException {
    assertThat(shell(readGuide(INSTALL) + " --check --diff" + ONE_HOST))
        .contains("+  cluster: orders");
    String _ = shell("test ! -e primacy-tls && ssh pg1 test ! -e /etc/primacy");
  }

  @Test
  @Order(2)
  void installsAndSwitchesOverWithoutAClientError() throws IOException, InterruptedException {
    String installed = shell(readGuide(INSTALL) + " --diff -v");
    String password = readPassword();
    assertThat(installed)
        .containsPattern(
            "psql 'host=pg1,pg2 port=6432 .* tcp_user_timeout=.* dbname=shop user=app'")
        .doesNotContain(
            "Unable to find", "RETRYING", password, REPOSITORY_SECRET, "SCRAM-SHA-256$");
    assertThat(installed).doesNotContain(ROOT_SECRET);
    assertThat(
            shell(
                "ssh pg1 find /var/lib/postgresql /var/log/postgresql /run/postgresql /etc/pgbouncer/primacy -mindepth 1 -user root"))
        .as("root has written where postgres can plant a link")
        .isEmpty();
    String _ = shell("primacy check --poolers 4");
    assertThat(shell("primacy dsn --through pgbouncer; primacy dsn --through haproxy --readers"))
        .contains("host=pg1,pg2 port=6432,6432 ", "host=pg2,pg3 port=5001,5001 ");
    assertThat(shell(readGuide(STATUS)))
        .contains("certificates: the first one expires in 364 days");
    assertThat(directory.resolve("primacy-tls/orders.replication.password"))
        .hasContent(shell("ssh pg3 cat /etc/primacy/replication.password"));
    assertThat(shell("ssh pg1 'cat /etc/primacy/tls/client-*.pem' | openssl x509 -noout -text"))
        .contains("/primacy/clusters/orders/client/");
    assertThat(shell("ssh pg1 cat /etc/pgbouncer/userlist.txt")).doesNotContain("\"dba\"");
    assertThat(shell("ssh pg1 stat -c %a /etc/pgbackrest.conf")).isEqualTo("640\n");
    assertThat(shell("ssh pg2 sudo -iu postgres pgbackrest info")).contains("full backup:");
    String primary = awaitSteady();
    assertTimerActsOn(primary, "diff");
    assertThat(withoutCertificate("pg1", "/primary")).isEqualTo(primary.equals("pg1") ? 200 : 503);
    assertThat(withoutCertificate("pg1", "/patroni")).isEqualTo(200);
    for (String host : DebianHosts.NAMES) {
      assertThat(
              shell(
                  "ssh %s 'journalctl; cat /var/lib/primacy/agent/postgresql.log'".formatted(host)))
          .doesNotContain(password, REPOSITORY_SECRET, "SCRAM-SHA-256$");
      assertThat(
              shell(
                  "ssh %s systemctl is-enabled primacy-manager primacy-agent primacy-virtual-ip@%s"
                      .formatted(host, VIRTUAL_IP)))
          .isEqualTo("enabled\n".repeat(3));
    }
    assertThat(shell("ssh pg2 primacy status")).contains("pg3:5432");
    assertThat(shell("ssh pg2 sudo -iu postgres primacy status")).contains("pg3:5432");
    String _ =
        shell("echo \"*:*:*:app:$(cat app.password)\" | ssh pg1 'umask 077 && cat >.pgpass'");
    assertThat(shell("! ssh pg2 PGCONNECT_TIMEOUT=20 PGOPTIONS=-c= psql -w -h pg2 -p 6432 shop"))
        .as("an option without a name does not hang PgBouncer")
        .containsAnyOf("no password supplied", "unsupported startup parameter");
    primary = switchOverUnderPgbench(primary);
    assertThat(query(primary, "select ssl from pg_stat_replication join pg_stat_ssl using (pid)"))
        .as("the standbys stream with TLS")
        .isEqualTo("t\nt");
    String _ = shell("ssh %s test -e /var/lib/postgresql/role-changed".formatted(primary));
    assertPoolersLeadTo(primary);
  }

  @Test
  @Order(3)
  @Tag("nightly")
  void aLaterRunAppliesNoConflictAndNoMistake() throws IOException, InterruptedException {
    String dryRun = readGuide(DRY_RUN) + ONE_HOST;
    keepsWhatAnOperatorHasSet(dryRun);
    String mistake = "-e '{primacy_parameters: {work_mm: 8MB}}'";
    assertThat(shell("! " + dryRun.replace("--check --diff", mistake)))
        .contains("did you mean work_mem?");
    String _ = shell("ssh pg1 '! grep work_mm /etc/primacy/primacy.yaml'");
    String _ = shell("primacy config unset parameters.work_mem");
  }

  @Test
  @Order(4)
  void upgradesOneHostWithoutStoppingWrites()
      throws IOException, InterruptedException, SQLException {
    upgradeUnderWrites(" --limit pg3");
  }

  @Test
  @Order(5)
  @Tag("nightly")
  void upgradesAllHostsWithoutStoppingWrites()
      throws IOException, InterruptedException, SQLException {
    upgradeUnderWrites("");
  }

  private static void upgradeUnderWrites(String options)
      throws IOException, InterruptedException, SQLException {
    String primary = awaitSteady();
    var byVirtualIp =
        new ConnectionString(List.of(new Address(VIRTUAL_IP, 5432)), "app", "shop", readPassword());
    try (ChaosWriter writer = startWriterWithLongTimeout(byVirtualIp)) {
      String postmaster = postmaster(primary);
      String adapter = "ssh pg3 systemctl show --property MainPID primacy-pooler@haproxy";
      String oldAdapter = shell(adapter);
      changePackage();
      System.out.println(shell(readGuide(UPGRADE) + options));
      assertThat(shell(adapter)).as("an upgrade restarts the adapters").isNotEqualTo(oldAdapter);
      String _ = shell("primacy check --poolers 4");
      assertThat(postmaster(primary)).as("an upgrade restarts no PostgreSQL").isEqualTo(postmaster);
      assertThat(awaitSteady()).as("an upgrade moves no primary").isEqualTo(primary);
      assertThat(writer.gaps()).as("an upgrade stops no writes").isEmpty();
      assertNothingLost(writer);
    }
  }

  @Test
  @Order(6)
  void failsOverAndRemovesAHost() throws IOException, InterruptedException, SQLException {
    String primary = awaitSteady();
    try (ChaosWriter writer = startWriter(onAllNodes("shop", readPassword()))) {
      String _ =
          shell(
              "ssh %s kill -KILL %s"
                  .formatted(primary, postmaster(primary).lines().findFirst().orElseThrow()));
      assertThat(writer.awaitGap(0, TIMEOUT)).as("a failover").isPresent();
      String promoted = awaitSteady();
      assertPoolersLeadTo(promoted);
      // This restores a backup from before the switchover and the failover.
      assertTimerActsOn(promoted, "verify");
      assertTimerActsOn(promoted, "diff");
      assertThat(shell("primacy status")).contains("the last backup ended");

      String removal = readGuide(REMOVE_HOST);
      assertThat(shell("! " + removal.lines().findFirst().orElseThrow()))
          .contains("Nothing was changed", "-e accept=durability");
      System.out.println(shell(removal.replace("node=pg3", "node=pg3 -e accept=durability")));
      String _ = shell("ssh root@pg3 '! pgrep postgres && test ! -e /etc/primacy/operator'");
      assertThat(shell("primacy status")).doesNotContain("pg3:5432", "pg3:7400");
      assertThat(shell("ssh pg3 systemctl list-timers --all")).doesNotContain("primacy-backup");
      assertNothingLost(writer);
    }
  }

  @Test
  @Order(7)
  @Tag("nightly")
  void refusesAHostWithItsOwnRepository() throws IOException, InterruptedException {
    String _ = shell("ssh pg3 mount -t tmpfs tmpfs " + DebianHosts.SHARED);
    assertThat(shell("! " + readGuide(ADD_HOST) + " --check --limit pg2,pg3"))
        .contains("is not shared: the stanza orders is visible on pg2, but not on pg3");
    String _ = shell("ssh pg3 umount " + DebianHosts.SHARED);
  }

  @Test
  @Order(8)
  @Tag("nightly")
  void addsAHost() throws IOException, InterruptedException, SQLException {
    try (ChaosWriter writer = startWriter(onAllNodes("shop", readPassword()))) {
      // The same run also has to renew a certificate of pg1, to change a setting of pg2 and one of
      // the cluster, to add a database, and to spare the client file of other managers.
      String _ =
          shell(
              """
              primacy cert issue agent orders/pg1 --host pg1 --days 50
              scp primacy-tls/agent-orders.pg1.pem pg1:/etc/primacy/tls/
              sed -i 's/shared_buffers: 256MB/&\\n        temp_buffers: 9MB/; s/owner: app/&\\n      - name: stock/' hosts.yml
              echo 'managers: [other:7400]' >other.yaml
              echo 'primacy_parameters: {shared_buffers: 256MB, work_mem: 7MB}' >host_vars/pg2.yml
              """);
      assertThat(shell("PRIMACY_CLIENT_FILE=$PWD/other.yaml " + readGuide(ADD_HOST)))
          .contains("create database", "export PRIMACY_CLIENT_FILE=");
      assertThat(directory.resolve("other.yaml")).hasContent("managers: [other:7400]");
      assertThat(query(awaitSteady(), "show temp_buffers")).isEqualTo("9MB");
      String _ =
          shell(
              "ssh pg1 cat /etc/primacy/tls/agent-orders.pg1.pem | openssl x509 -noout -checkend "
                  + Duration.ofDays(300).toSeconds());
      assertThat(query("pg2", "show work_mem")).isEqualTo("7MB");
      assertThat(shell("primacy status")).contains("pg3:5432", "pg3:7400");
      String _ = shell("ssh pg3 systemctl is-active primacy-backup-full.timer");
      System.out.println("gaps: " + writer.gaps());
      assertNothingLost(writer);
    }
  }

  @Test
  @Order(9)
  @Tag("nightly")
  void aSecondRunChangesNothing() throws IOException, InterruptedException {
    // One host with each kind of pooler.
    assertThat(shell(readGuide(ADD_HOST) + " --limit pg2,pg3")).matches(NOTHING_CHANGED);
    assertThat(shell(readGuide(SHOW_VARIABLES))).contains("primacy_parameters");
  }

  @Test
  @Order(10)
  @Tag("nightly")
  void restoresTheClusterToAnEarlierTime() throws IOException, InterruptedException {
    String primary = awaitSteady();
    List<String> standbys =
        DebianHosts.NAMES.stream().filter(host -> !host.equals(primary)).toList();
    String _ = query(primary, "create table kept ()");
    String target = query(primary, "select now()");
    String _ = query(primary, "create table undone ()");
    String _ = runAsPostgres(primary, "pgbackrest --stanza=orders check");

    Iterator<String> guide = commands(Path.of("../../docs/guides/restore.md")).iterator();
    String variables = guide.next().replaceAll("TARGET=.*", "TARGET='" + target + "'");
    String _ = shell(guide.next());
    String stop = variables + guide.next();
    for (String host : List.of(primary, standbys.getFirst(), standbys.getLast())) {
      String _ = runAsPostgres(host, stop);
    }
    String _ = runAsPostgres(standbys.getFirst(), variables + guide.next());
    String _ = shell(guide.next().replace("pg2,pg3", primary + "," + standbys.getLast()));

    assertThat(awaitSteady()).isEqualTo(standbys.getFirst());
    assertThat(query(primary, "\\dt")).contains("kept").doesNotContain("undone");
  }

  private static String runAsPostgres(String host, String commands)
      throws IOException, InterruptedException {
    return shell("ssh %s sudo -iu postgres sh -e <<'GUIDE'%n%s%nGUIDE".formatted(host, commands));
  }

  /** Returns the new primary. pgbench fails at its first error, and runs until its alarm. */
  private static String switchOverUnderPgbench(String primary)
      throws IOException, InterruptedException {
    String said =
        shell(
            """
            ssh pg1 bash -e <<'END'
            export %s PGHOST=pg2 PGPORT=6432
            pgbench --initialize --quiet
            pgbench --client 4 --rate 40 --time 600 --no-vacuum &
            rows() { psql -Atc 'select count(*) from pgbench_history'; }
            await_rows() { while [ "$(rows)" -lt $1 ]; do kill -0 $!; sleep 0.2; done; }
            await_rows 40
            primacy switchover --yes </dev/null
            await_rows $(($(rows) + 40))
            kill -ALRM $!
            wait $!
            echo "rows: $(rows)"
            END
            """
                .formatted(VERIFYING_CLIENT));
    System.out.println(said);
    assertThat(said)
        .contains("number of failed transactions: 0 ")
        .containsPattern("(?s)actually processed: (\\d+)\n.*rows: \\1\n");
    String next = awaitSteady();
    assertThat(next).isNotEqualTo(primary);
    return next;
  }

  private static void assertPoolersLeadTo(String primary) throws IOException, InterruptedException {
    String ask =
        "ssh pg1 \"%s psql -Atc 'select inet_server_addr(), ssl from pg_stat_ssl where pid = pg_backend_pid()'\" "
            .formatted(VERIFYING_CLIENT);
    String answer = DebianHosts.address(primary) + "|t\n";
    assertThat(shell(ask + "-h pg1 -p 6432")).as("PgBouncer").isEqualTo(answer);
    assertThat(shell(ask + "-h pg3 -p 5000")).as("HAProxy").isEqualTo(answer);
    // This port follows the health checks alone.
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(shell(ask + "-h pg3 -p 5001")).isNotEqualTo(answer));
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> assertThat(shell(ask + "-h pg1 -p 6432 -d shop_ro")).isNotEqualTo(answer));
  }

  private static void keepsWhatAnOperatorHasSet(String dryRun)
      throws IOException, InterruptedException {
    String _ = shell("primacy config set parameters.work_mem=5MB");
    assertThat(shell(dryRun)).contains("- parameters.work_mem: 5MB").matches(NOTHING_CHANGED);
    assertThat(shell("! " + dryRun + " -e '{primacy_configuration: {failover: {delay: 3s}}}'"))
        .contains("was changed both in the inventory and outside it");
  }

  private static String query(String host, String sql) throws IOException, InterruptedException {
    return shell(
            "echo '%s' | ssh %s sudo -iu postgres psql -At -h /run/postgresql".formatted(sql, host))
        .strip();
  }

  /** Returns the status that a load balancer gets from an agent. */
  private static int withoutCertificate(String host, String path) throws IOException {
    URI uri = URI.create("http://" + DebianHosts.address(host) + ":8008" + path);
    return ((HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY)).getResponseCode();
  }

  private static String readGuide(int block) throws IOException {
    return commands(Path.of("../../docs/guides/ansible.md")).get(block).strip();
  }

  private static String readPassword() throws IOException {
    return Files.readString(directory.resolve("app.password")).strip();
  }

  /** Does on all hosts what their timers do, and expects that only the primary's host acts. */
  private static void assertTimerActsOn(String primary, String job)
      throws IOException, InterruptedException {
    for (String host : DebianHosts.NAMES) {
      String said =
          shell(
              """
              ssh %s bash -e <<'END'
              unit=primacy-backup-%s
              systemctl is-active $unit.timer
              begun=$(date +%%s.%%6N)
              trap 'journalctl --sync; journalctl --unit $unit --since @$begun' EXIT
              systemctl start $unit
              END
              """
                  .formatted(host, job));
      assertThat(said).as(host).contains(host.equals(primary) ? "Finished" : "Skipped");
    }
  }

  /** Makes a package with another checksum, as a new build does. */
  private static void changePackage() throws IOException {
    Path built = findPackage();
    Path next = Files.copy(built, directory.resolve("next.deb"));
    Files.writeString(next, "\n", StandardOpenOption.APPEND);
    Files.move(next, built, StandardCopyOption.REPLACE_EXISTING);
  }
}
