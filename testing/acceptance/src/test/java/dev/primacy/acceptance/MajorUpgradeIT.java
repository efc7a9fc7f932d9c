package dev.primacy.acceptance;

import static dev.primacy.acceptance.UpgradeClients.awaitRow;
import static dev.primacy.acceptance.UpgradeClients.isLinked;
import static dev.primacy.acceptance.UpgradeClients.query;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Runs the playbook of docs/guides/major-upgrade.md with faults, while one pgbench must see no
 * error. The playbook site has made the cluster, with other paths on each host. {@link
 * AdoptionOnDebianIT} has the upgrade without a fault.
 *
 * <p>The upgrade is from the hosts' own version to 18, or with {@code -Dpostgresql=19} from 18 to
 * 19.
 */
@Tag("nightly")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MajorUpgradeIT extends OnFreshHosts {

  private static final int NEW = Math.max(18, Integer.getInteger("postgresql", 18));
  private static final int OLD = NEW > 18 ? 18 : DebianHosts.POSTGRESQL;

  // The blocks of commands in the guide.
  private static final int CHECK = 0;
  private static final int UPGRADE = 1;

  private String primary;
  private String good;
  private String bad;
  private UpgradeClients clients;

  @BeforeAll
  void install() throws IOException, InterruptedException {
    installOldVersion();
    primary = awaitSteady();
    List<String> standbys =
        DebianHosts.NAMES.stream().filter(host -> !host.equals(primary)).toList();
    good = standbys.getFirst();
    bad = standbys.getLast();
    clients = startClients();
  }

  @BeforeEach
  void prepareSchema() throws IOException, InterruptedException {
    UpgradeClients.removeNewerColumnOptions(primary);
  }

  /** Leaves an inventory that names the new version. */
  static void installOldVersion() throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ansible-galaxy collection install primacy-postgresql-*.tar.gz
            tar -xOf primacy-postgresql-*.tar.gz example.yml | sed '/^primacy_haproxy/,$d' >hosts.yml
            mkdir group_vars
            cat >group_vars/primacy_nodes.yml <<END
            primacy_postgresql_version: %1$d
            primacy_data_dir: /var/lib/postgresql/{{ inventory_hostname }}-%1$d
            primacy_postgres: {wal_dir: "/var/lib/postgresql/wal-{{ inventory_hostname }}"}
            primacy_pgbouncer_settings: {query_wait_timeout: 600}
            END
            for host in pg1 pg2 pg3; do ssh $host "ln -s /opt/postgresql-18 /usr/lib/postgresql/18; install -d -o postgres /var/lib/postgresql/wal-$host"; done
            ansible-playbook -i hosts.yml primacy.postgresql.site
            for host in pg1 pg2 pg3; do ssh $host ln -sfn /opt/postgresql-%2$d /usr/lib/postgresql/%2$d; done
            sed -i s/%1$d/%2$d/ group_vars/primacy_nodes.yml
            """
                .formatted(OLD, NEW));
  }

  static UpgradeClients startClients() throws IOException, InterruptedException {
    return new UpgradeClients(Files.readString(directory.resolve("app.password")).strip(), NEW);
  }

  @Test
  @Order(1)
  void theCheckNamesTheWaitAndAPlannedClone() throws IOException, InterruptedException {
    assertThat(shell(readGuide(CHECK) + " -e clone=" + bad))
        .contains(
            "All checks have passed",
            "Clients will wait about",
            bad + ": This standby will be cloned");
  }

  @Test
  @Order(2)
  void goesBackIfNoStandbyHasTheShutdownCheckpoint() throws IOException, InterruptedException {
    pauseReplayAfterTheRelease(good);
    pauseReplayAfterTheRelease(bad);
    assertThat(shell("! " + readGuide(UPGRADE)))
        .contains("-e accept=standbys", "The old cluster runs");
    clients.awaitCommits();
  }

  @Test
  @Order(3)
  void goesBackAfterOneStandbyWasConverted() throws IOException, InterruptedException {
    String file = query(primary, "create table lost (); select pg_relation_filepath('lost')");
    // PostgreSQL would crash if it still had to sync the file.
    String _ = query(primary, "checkpoint; alter table lost rename to synced");
    awaitRow(bad, "select to_regclass('synced')");
    String _ = query(bad, "checkpoint");
    String _ = shell("ssh %1$s rm /var/lib/postgresql/%1$s-%2$d/%3$s".formatted(bad, OLD, file));
    // The catalogs must also reach the standbys through sudo, and without pipelining.
    String _ =
        shell(
            """
            for host in pg1 pg2 pg3; do
              ssh $host 'useradd -m -p "*" dba && cp -r .ssh ~dba && chown -R dba ~dba && echo "dba ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/dba'
            done
            """);
    assertThat(
            shell("! " + readGuide(UPGRADE) + " -e ansible_user=dba -e ansible_pipelining=false"))
        .contains(bad + ": This standby lacks", "The old cluster runs");
    clients.awaitCommits();
    assertThat(isLinked(good)).isFalse();
    String _ = query(primary, "drop table synced");
  }

  @Test
  @Order(4)
  void clonesOnlyTheStandbyWithoutProofAndSurvivesAnInterruption()
      throws IOException, InterruptedException {
    pauseReplayAfterTheRelease(bad);
    // The start of the converted standby hangs. The first run gives it up, and is then killed.
    String _ =
        shell(
            """
            ssh %1$s 'mkfifo /run/gate; printf "#!/bin/sh\\ntouch /run/arrived; cat /run/gate; rm \\$0; exit 1" | install /dev/stdin /usr/local/bin/systemd-run'
            PYTHONUNBUFFERED=1 setsid %2$s >first.log 2>&1 &
            until ssh %1$s test -e /run/arrived && grep -q '^fatal: .%1$s' first.log; do kill -0 $! || { cat first.log; exit 1; }; sleep 2; done
            kill -KILL -$!
            ssh %1$s 'echo >/run/gate'
            ssh %3$s 'sudo -iu postgres psql -h /run/postgresql -c "create table first ()" shop >/dev/null 2>&1 &'
            """
                .formatted(good, readGuide(UPGRADE), primary));
    awaitRow(
        primary,
        "select 1 from pg_stat_activity where wait_event = 'SyncRep' and query like '%%first%%' and version() like 'PostgreSQL %d%%'"
            .formatted(NEW));

    String said = shell(readGuide(UPGRADE));
    System.out.println(said);
    clients.stopAndVerify(primary);
    assertThat(said)
        .contains(
            bad
                + " needs a clone, because it has not stopped at the primary's shutdown checkpoint");
    assertThat(isLinked(good)).isTrue();
    assertThat(isLinked(bad)).isFalse();
    assertThat(shell("ssh %1$s readlink /var/lib/postgresql/%1$s-%2$d/pg_wal".formatted(good, NEW)))
        .contains("/wal-" + good);
  }

  @Test
  @Order(5)
  void theConvertedStandbyCanBePrimary() throws IOException, InterruptedException {
    String _ =
        shell(
            "ssh %1$s /var/lib/primacy/major-upgrade/delete-old-version; primacy switchover --yes --to %1$s"
                .formatted(good));
    assertThat(awaitSteady()).isEqualTo(good);
    assertThat(query(good, "insert into cache default values; select count(*) from cache"))
        .isEqualTo("1");
  }

  /** The standby goes on receiving WAL, and acknowledging commits. */
  private static void pauseReplayAfterTheRelease(String host)
      throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ssh %1$s sudo -iu postgres sh <<END
            (while [ -e %1$s-%2$d/primacy.token ]; do sleep 0.2; done; psql -h /run/postgresql -c 'select pg_wal_replay_pause()') >/dev/null 2>&1 &
            END
            """
                .formatted(host, OLD));
  }

  private static String readGuide(int block) throws IOException {
    return commands(Path.of("../../docs/guides/major-upgrade.md")).get(block).strip();
  }
}
