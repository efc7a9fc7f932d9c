package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.AcknowledgedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands of docs/guides/installation.md on three fresh hosts, and then breaks the
 * cluster.
 */
@Tag("nightly")
class InstallationIT extends OnFreshHosts {

  @BeforeAll
  static void install() throws IOException, InterruptedException {
    List<String> blocks = commands(Path.of("../../docs/guides/installation.md"));
    // With -Dprevious.package=FILE, the hosts begin with an older build, and are upgraded to this
    // one.
    usePackage(
        Path.of(System.getProperty("previous.package", ReleaseFiles.find("*.deb").toString())));
    System.out.println(
        shell(withSelectedPostgresql(String.join("", blocks.subList(1, blocks.size())))));
  }

  /** {@link AnsibleIT} covers Debian's own PostgreSQL. */
  private static String withSelectedPostgresql(String commands) {
    String debians = "bin_dir: /usr/lib/postgresql/" + POSTGRESQL;
    assertThat(commands).contains(debians);
    assertThat(DebianHosts.SELECTED_POSTGRESQL).as("installed by .ci/run").isDirectory();
    return commands.replace(debians, "bin_dir: " + DebianHosts.SELECTED_POSTGRESQL);
  }

  @Test
  void losesNoRowWhateverHappensToItsHosts()
      throws IOException, InterruptedException, SQLException {
    DebianHosts all = hosts.orElseThrow();
    String primary = awaitSteady();
    try (ChaosWriter writer = startWriter(createDatabase(primary))) {
      String first = postmaster("pg1");
      upgrade(primary); // before the faults, which are meant for this build
      assertThat(postmaster("pg1")).as("an upgrade restarts no PostgreSQL").isEqualTo(first);
      assertThat(awaitSteady()).as("an upgrade moves no primary").isEqualTo(primary);

      primary = failOver(writer, "its host loses power", primary, all::kill, all::start);
      primary = failOver(writer, "its host freezes", primary, all::freeze, all::resume);
      primary = failOver(writer, "its host loses the network", primary, all::unplug, all::plugIn);

      int gaps = writer.gaps().size();
      all.reboot(primary);
      String next = awaitSteady();
      assertThat(next).as("another node takes over before a shutdown").isNotEqualTo(primary);
      assertThat(shell("primacy history")).contains("by the shutdown of " + primary);
      assertThat(shell("ssh %s journalctl -u primacy-agent -g PostgreSQL".formatted(primary)))
          .contains("PostgreSQL has stopped");
      System.out.println("its host is restarted: " + after(writer, gaps));

      String before = postmaster(next);
      disableDebiansCluster(next);
      disturbAgent(next);
      renewCertificates();
      replaceManager();
      assertThat(postmaster(next)).as("PostgreSQL was not restarted").isEqualTo(before);
      assertThat(awaitSteady()).isEqualTo(next);
      switchOverBehindPgBouncer(next);
      assertNothingLost(writer);
    }
  }

  /** Breaks the primary's host, and fixes it after the failover. Returns the new primary. */
  private static String failOver(
      ChaosWriter writer,
      String fault,
      String primary,
      Consumer<String> breaks,
      Consumer<String> fixes)
      throws IOException, InterruptedException {
    int gaps = writer.gaps().size();
    breaks.accept(primary);
    assertThat(writer.awaitGap(gaps, TIMEOUT)).as(fault).isPresent();
    assertThat(writer.awaitMore(10, TIMEOUT)).as("rows on the next primary").isTrue();
    System.out.println(fault + ": " + after(writer, gaps));
    fixes.accept(primary);
    String next = awaitSteady();
    assertThat(next).as(fault).isNotEqualTo(primary);
    return next;
  }

  private static List<AcknowledgedWriter.Gap> after(ChaosWriter writer, int gaps) {
    return writer.gaps().subList(gaps, writer.gaps().size());
  }

  /** Debian's tools know the managed data. The advice of {@code check} keeps them away. */
  private static void disableDebiansCluster(String host) throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ssh %s sh -e <<END
            mkdir -p /etc/postgresql/$major/old
            echo "data_directory = '/var/lib/postgresql/orders'" >/etc/postgresql/$major/old/postgresql.conf
            END
            """
                .formatted(host));
    String advice = "echo disabled >/etc/postgresql/%d/old/start.conf".formatted(POSTGRESQL);
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> shell("primacy check >said || cat said").contains(advice));
    assertThat(shell("ssh %s '%s && ! pg_ctlcluster '$major' old restart'".formatted(host, advice)))
        .contains("disabled");
  }

  /** The agent crashes. Then the scripts of an upgrade of PostgreSQL run, and Debian's restart. */
  private static void disturbAgent(String host) throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ssh %s 'systemctl kill --kill-who=main -s KILL primacy-agent &&
              dpkg-reconfigure -f noninteractive postgresql-'$major' && systemctl restart postgresql'
            """
                .formatted(host));
    awaitSteady();
  }

  /** As docs/guides/security.md says. Nothing is restarted. */
  private static void renewCertificates() throws IOException, InterruptedException {
    System.out.println(
        shell(
            """
            for i in 1 2 3; do
              primacy cert issue manager m$i --host pg$i --days 200
              primacy cert issue agent orders/pg$i --host pg$i --days 100
              scp primacy-tls/manager-m$i.pem primacy-tls/agent-orders.pg$i.pem pg$i:/etc/primacy/tls/
              ssh pg$i 'cd /etc/primacy/tls && chown primacy manager-* && chown postgres agent-*'
            done
            """));
    awaitSteady();
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> shell("primacy status").contains("expires in 99 days (agent"));
  }

  private static void replaceManager() throws IOException, InterruptedException {
    System.out.println(
        shell(
            """
            ssh pg1 'systemctl stop primacy-manager && rm -r /var/lib/primacy/manager/* &&
              systemctl start primacy-manager'
            primacy managers replace m1
            """));
    awaitSteady();
  }

  /** Upgrades one host after the other. To the same build, one host is enough. */
  private static void upgrade(String primary) throws IOException, InterruptedException {
    usePackage(ReleaseFiles.find("*.deb"));
    List<String> names =
        System.getProperty("previous.package") == null ? List.of("pg1") : DebianHosts.NAMES;
    for (String name : names.stream().sorted(Comparator.comparing(primary::equals)).toList()) {
      System.out.println(
          shell(
              """
              scp primacy_*.deb %1$s:primacy.deb
              ssh %1$s 'dpkg -i primacy.deb && systemctl restart primacy-manager &&
                systemctl restart primacy-agent'
              """
                  .formatted(name)));
      awaitSteady();
    }
  }

  /**
   * Runs the steps of docs/guides/applications.md on pg1, so the adapter has TLS and its systemd
   * unit.
   */
  private static void switchOverBehindPgBouncer(String primary)
      throws IOException, InterruptedException {
    List<String> steps =
        Pattern.compile("(?s)```(?:sh|ini)\n(.*?)```")
            .matcher(Files.readString(Path.of("../../docs/guides/applications.md")))
            .results()
            .map(step -> step.group(1).stripIndent())
            .toList();
    Files.writeString(directory.resolve("databases.sh"), steps.get(0));
    Files.writeString(directory.resolve("pgbouncer.ini"), steps.get(1) + steps.get(6));
    Files.writeString(directory.resolve("roles.sh"), steps.get(5));
    Files.writeString(directory.resolve("adapter.sh"), steps.get(3));
    String _ = shell(steps.get(2).replace("HOST", "pg1"));
    assertThat(shell("! primacy check --poolers 1"))
        .contains("0 of 1 pooler adapters are connected");
    String said =
        shell(
            """
            ssh %1$s sudo -iu postgres createdb -O app shop
            ssh pg1 sh -e <databases.sh
            ssh pg1 'cat >>/etc/pgbouncer/pgbouncer.ini' <pgbouncer.ini
            ssh %1$s sh -e <roles.sh | ssh pg1 'cat >/etc/pgbouncer/userlist.txt && systemctl reload pgbouncer'
            ssh pg1 sh -e <adapter.sh
            %2$s
            { echo 'create table before ();'; primacy switchover --yes >&2; echo 'create table after ();'; } |
              ssh pg1 psql -v ON_ERROR_STOP=1 postgresql://app:secret@localhost:6432/shop
            ssh pg1 journalctl -u primacy-pooler@orders
            """
                .formatted(primary, steps.get(4)));
    System.out.println(said);
    String next = awaitSteady();
    assertThat(next).isNotEqualTo(primary);
    assertThat(said).contains("PgBouncer leads to " + next);
  }

  private static void usePackage(Path file) throws IOException {
    Path link = findPackage();
    Files.delete(link);
    Files.createSymbolicLink(link, file.toRealPath());
  }
}
