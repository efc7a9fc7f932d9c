package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Runs the commands of docs/guides/patching.md on the hosts of the example inventory, under load.
 * Each test begins with the primary on pg1, which also has one of the two PgBouncers.
 */
@Tag("nightly")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PatchIT extends OnFreshHosts {

  private static final Path GUIDE = Path.of("../../docs/guides/patching.md");

  @BeforeAll
  static void install() throws IOException, InterruptedException {
    Files.copy(Path.of("src/publish-updates"), directory.resolve("publish-updates"));
    choosePostgresql();
    String _ =
        shell(
            "echo 'primacy_virtual_ip: %s' >group_vars/primacy_nodes.yml"
                .formatted(DebianHosts.address("pg90")));
    System.out.println(shell(commands(Path.of("../../docs/guides/ansible.md")).get(1)));
    hosts.orElseThrow().allowReboots();
    String _ =
        shell(
            """
            echo 'create table ledger (id int primary key)' | ssh pg1 psql postgresql://app:$(cat app.password)@pg1:6432/shop
            # A smaller database is not prewarmed.
            ssh pg1 pgbench --initialize --quiet --scale 4 postgresql://app:$(cat app.password)@pg1:6432/shop
            ssh pg1 'cp /var/cache/nftables/*.deb %1$s'
            ssh pg1 sh -s %1$s 0 <publish-updates
            for host in pg1 pg2 pg3; do
              ssh $host 'echo "deb [trusted=yes] file:%1$s ./" >/etc/apt/sources.list && dpkg -i %1$s/fragile.deb'
              ssh $host 'printf x >/var/boots && echo "w+! /var/boots - - - - x" >/etc/tmpfiles.d/boots.conf'
            done
            ssh pg1 sh -s %1$s 1 <publish-updates
            """
                .formatted(DebianHosts.SHARED));
  }

  @BeforeEach
  void movePrimaryToFirstHost() throws IOException, InterruptedException {
    String _ = shell("primacy switchover --to pg1 --yes");
    assertThat(awaitSteady("--poolers 4")).isEqualTo("pg1");
  }

  @AfterEach
  void printHistory() throws IOException, InterruptedException {
    System.out.println(shell("primacy history"));
  }

  @Test
  @Order(1)
  void aRoundThatStopsTwiceMakesOneSwitchoverAndNoError()
      throws IOException, InterruptedException, SQLException {
    assertThat(shell(commands(GUIDE).getFirst()))
        .contains("Updates: fragile pgbouncer postgresql-" + POSTGRESQL + ".")
        .doesNotContain("the only")
        .matches(NOTHING_CHANGED);
    int epoch = readEpoch();
    try (var application =
            new PoolerClients(
                List.of("pg1", "pg2"), readPassword(), 100, 8, Duration.ofSeconds(15));
        PoolerClients onFirst = startLastingClient("pg1");
        PoolerClients onSecond = startLastingClient("pg2");
        var report = new LossReport(application, directory.resolve("patch.log"))) {
      report.beginPhase("before the round");
      // If this loses seconds already, the machine is too busy for the later figure.
      await().atMost(TIMEOUT).until(() -> application.countRows() > 1000);
      System.out.println("before the round: " + application.describeLostSeconds());

      report.beginPhase("the update fails on pg2");
      patchUntilUpdateFailsOn("pg2");
      assertThat(countBoots()).containsExactly(1, 1, 1);
      assertThat(onSecond.listErrors()).as("the new PgBouncer's script restarts nothing").isEmpty();

      report.beginPhase("pg2 and pg3 reboot, the primary moves, and the update fails on pg1");
      patchUntilUpdateFailsOn("pg1");
      assertThat(countBoots()).containsExactly(1, 2, 2);
      assertThat(readEpoch()).isEqualTo(epoch + 1);
      assertThat(onFirst.listErrors()).as("two reboots and the switchover").isEmpty();

      report.beginPhase("pg1 reboots");
      // Now the new primary has an update again.
      String _ = shell("ssh pg1 sh -s %s 2 <publish-updates".formatted(DebianHosts.SHARED));
      System.out.println(runPlaybook(installTimer()));
      report.beginPhase("after the round");
      System.out.println("the round: " + application.describeLostSeconds());

      assertThat(countBoots()).containsExactly(2, 2, 2);
      assertThat(readEpoch()).isEqualTo(epoch + 1);
      assertWorks(application, 0);
      assertWorks(onFirst, 1);
      assertWorks(onSecond, 1);
    }
    for (String host : DebianHosts.NAMES) {
      assertThat(
              shell(
                  "ssh %s dpkg-query --show | grep -E '^(pgbouncer|postgresql|primacy)'"
                      .formatted(host)))
          .containsPattern("(?s)pgbouncer\t\\S+patched.*postgresql-" + POSTGRESQL + "\t\\S+patched")
          .doesNotContain("\t99", "postgresql-29");
    }
    assertThat(shell(commands(GUIDE).get(1).strip() + " --limit pg1"))
        .contains("up to date")
        .matches(NOTHING_CHANGED);
  }

  /** PgBouncer's file still names pg1 when the host boots. */
  @Test
  @Order(2)
  void aPlainRebootOfThePrimaryCutsOnlyItsOwnPooler()
      throws IOException, InterruptedException, SQLException {
    try (PoolerClients onFirst = startLastingClient("pg1");
        PoolerClients onSecond = startLastingClient("pg2");
        var report = new LossReport(onSecond, directory.resolve("patch.log"))) {
      report.beginPhase("pg1 shuts down");
      String _ = shell("ssh pg1 systemd-run --on-active=1 --timer-property=AccuracySec=1 reboot");
      await().atMost(TIMEOUT).until(() -> !onFirst.listErrors().isEmpty());

      report.beginPhase("its PgBouncer has stopped");
      assertWorks(onFirst, 1);
      report.beginPhase("its PgBouncer serves again");
      String primary = awaitSteady("--poolers 4");
      assertThat(primary).isNotEqualTo("pg1");
      System.out.println("a plain reboot: " + onSecond.describeLostSeconds());
      assertWorks(onSecond, 0);
      assertThat(
              shell(
                  "ssh pg1 'journalctl --output cat _SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID pgbouncer)'"))
          .contains("process up", "@" + DebianHosts.address(primary) + ":5432 ")
          .doesNotContain("@" + DebianHosts.address("pg1") + ":5432 ");
    }
  }

  /** Ansible gets a low priority, because it would have a machine of its own. */
  private static String runPlaybook(String command) throws IOException, InterruptedException {
    return shell(
        "export TZ=UTC ANSIBLE_LOG_PATH=$PWD/patch.log; renice 10 $$ >/dev/null || true\n"
            + command);
  }

  private static void patchUntilUpdateFailsOn(String host)
      throws IOException, InterruptedException {
    String _ = shell("ssh %s touch /etc/fragile".formatted(host));
    String said = runPlaybook("! " + commands(GUIDE).get(1));
    System.out.println(said);
    assertThat(said).containsPattern("apt-get has failed.*fragile.*The round stops at " + host);
    String _ = shell("ssh %s rm /etc/fragile".formatted(host));
  }

  /**
   * Returns the command of its service. Only the hosts have systemd, and only this machine has
   * Ansible.
   */
  private static String installTimer() throws IOException, InterruptedException {
    List<String> units =
        Pattern.compile("(?s)```ini\n(.*?)```")
            .matcher(Files.readString(GUIDE))
            .results()
            .map(unit -> unit.group(1))
            .toList();
    Files.writeString(directory.resolve("primacy-patch.service"), units.getFirst());
    Files.writeString(directory.resolve("primacy-patch.timer"), units.getLast());
    String _ =
        shell("scp primacy-patch.* pg3:/etc/systemd/system && ssh pg3 " + commands(GUIDE).get(2));
    assertThat(shell("ssh pg3 systemctl list-timers"))
        .containsPattern("Tue .* 10:00.*primacy-patch.service");
    return shell("sed -n 's/^ExecStart=//p' primacy-patch.service");
  }

  /**
   * It knows one pooler, and never gives up its connection. So the reboot of that host must cut it
   * once.
   */
  private static PoolerClients startLastingClient(String host) throws IOException {
    return new PoolerClients(List.of(host), readPassword(), 10, 1, Duration.ofDays(1));
  }

  private static void assertWorks(PoolerClients clients, int errors) throws SQLException {
    int rows = clients.countRows();
    await().atMost(TIMEOUT).until(() -> clients.countRows() > rows + 10);
    System.out.printf("%d rows acknowledged; errors: %s%n", rows, clients.listErrors());
    assertThat(clients.findLostRows()).isEmpty();
    assertThat(clients.listErrors()).hasSize(errors);
  }

  private static List<Integer> countBoots() throws IOException, InterruptedException {
    return shell("for host in pg1 pg2 pg3; do ssh $host wc -c /var/boots | cut -c 1; done")
        .lines()
        .map(Integer::valueOf)
        .toList();
  }

  private static int readEpoch() throws IOException, InterruptedException {
    return Integer.parseInt(
        shell("primacy status --output json 2>&1 | grep -Po -m 1 '\"epoch\": \"\\K[0-9]+'")
            .strip());
  }

  private static String readPassword() throws IOException {
    return Files.readString(directory.resolve("app.password")).strip();
  }
}
