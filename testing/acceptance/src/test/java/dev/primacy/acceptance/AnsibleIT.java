package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.AcknowledgedWriter;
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
import org.junit.jupiter.api.Test;

/**
 * Runs the commands of docs/guides/ansible.md on three fresh hosts, while an application writes.
 */
class AnsibleIT extends OnFreshHosts {

  private static final String VIRTUAL_IP = DebianHosts.address("pg90");
  // For runs that change nothing. The hosts are alike, and share the cores of this machine.
  private static final String ONE_HOST = " --limit pg1";
  private static final String NOTHING_CHANGED = "(?s).*PLAY RECAP(?!.*changed=[1-9]).*";

  @Test
  void installsUpgradesAndRemovesAndAddsAHostWithoutLosingARow()
      throws IOException, InterruptedException, SQLException {
    Files.createSymbolicLink(directory.resolve("ansible"), Path.of("../../ansible").toRealPath());
    Iterator<String> blocks = commands(Path.of("../../docs/guides/ansible.md")).listIterator(1);
    String install = blocks.next();
    Files.writeString(
        Files.createDirectory(directory.resolve("group_vars")).resolve("primacy_nodes.yml"),
        "primacy_plain_health: true\nprimacy_virtual_ip: " + VIRTUAL_IP);
    String version = useNewestPostgresql();
    assertThat(shell(install.strip() + " --check --diff" + ONE_HOST))
        .as("a dry run on fresh hosts")
        .contains("+  cluster: orders");
    String _ = shell("test ! -e primacy-tls && ssh pg1 test ! -e /etc/primacy");
    System.out.println(shell(install));
    assertThat(shell(blocks.next())).contains("certificates: the first one expires in 364 days");
    assertThat(shell("ssh pg1 cat /var/lib/postgresql/orders/PG_VERSION")).startsWith(version);
    String primary = awaitSteady();
    for (String host : DebianHosts.NAMES) {
      assertThat(withoutCertificate(host, "/primary")).isEqualTo(host.equals(primary) ? 200 : 503);
      assertThat(withoutCertificate(host, "/metrics")).isNotEqualTo(200);
      assertThat(
              shell(
                  "ssh %s systemctl is-enabled primacy-manager primacy-agent primacy-virtual-ip@%s"
                      .formatted(host, VIRTUAL_IP)))
          .isEqualTo("enabled\n".repeat(3));
    }
    ConnectionString database = createDatabase(primary);
    ConnectionString byVirtualIp =
        new ConnectionString(
            List.of(new Address(VIRTUAL_IP, 5432)),
            database.user(),
            database.database(),
            database.password());
    try (AcknowledgedWriter writer = startPatientWriter(byVirtualIp)) {
      String dryRun = blocks.next().strip() + ONE_HOST;
      assertThat(shell(dryRun)).as("a dry run after the installation").matches(NOTHING_CHANGED);
      String mistake = "-e '{primacy_parameters: {work_mm: 8MB}}'";
      assertThat(shell("! " + dryRun.replace("--check --diff", mistake)))
          .contains("did you mean work_mem?");
      String _ = shell("ssh pg1 '! grep work_mm /etc/primacy/primacy.yaml'");

      String postmaster = postmaster(primary);
      changePackage();
      System.out.println(shell(blocks.next()));
      assertThat(postmaster(primary)).as("an upgrade restarts no PostgreSQL").isEqualTo(postmaster);
      assertThat(awaitSteady()).as("an upgrade moves no primary").isEqualTo(primary);
      assertThat(writer.gaps()).as("an upgrade stops no writes").isEmpty();
      assertNothingLost(writer);
    }
    try (AcknowledgedWriter writer = startWriter(database)) {
      String _ =
          shell(
              "ssh %s kill -KILL %s"
                  .formatted(primary, postmaster(primary).lines().findFirst().orElseThrow()));
      assertThat(writer.awaitGap(0, TIMEOUT)).as("a failover").isPresent();
      awaitSteady();

      System.out.println(shell(blocks.next()));
      String _ = shell("ssh root@pg3 '! pgrep postgres'");
      assertThat(shell("primacy status")).doesNotContain("pg3");
      String add = blocks.next();
      // The same run also has to renew a certificate of pg1, and to change a setting of pg2.
      String _ =
          shell(
              """
              primacy cert issue agent orders/pg1 --host pg1 --days 50
              scp primacy-tls/agent-orders.pg1.pem pg1:/etc/primacy/tls/
              mkdir host_vars
              echo 'primacy_parameters: {shared_buffers: 256MB, work_mem: 7MB}' >host_vars/pg2.yml
              """);
      System.out.println(shell(add));
      awaitSteady();
      String _ =
          shell(
              "ssh pg1 cat /etc/primacy/tls/agent-orders.pg1.pem | openssl x509 -noout -checkend "
                  + Duration.ofDays(300).toSeconds());
      assertThat(shell("ssh pg2 \"sudo -u postgres psql -h /run/postgresql -c 'show work_mem'\""))
          .contains("7MB");
      assertThat(shell("primacy status")).contains("pg3:5432", "pg3:7400");
      assertThat(shell(add)).as("a second run").matches(NOTHING_CHANGED);
      assertThat(shell(blocks.next())).contains("primacy_parameters");
      System.out.println("pauses: " + writer.gaps());
      assertNothingLost(writer);
    }
  }

  /** Returns the status that a load balancer gets from an agent. */
  private static int withoutCertificate(String host, String path) throws IOException {
    URI uri = URI.create("http://" + DebianHosts.address(host) + ":8008" + path);
    return ((HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY)).getResponseCode();
  }

  /** Returns the major version that the hosts will use. {@link InstallationIT} uses Debian's. */
  private static String useNewestPostgresql() throws IOException, InterruptedException {
    if (Files.notExists(DebianHosts.NEWEST_POSTGRESQL)) {
      System.out.println(
          DebianHosts.NEWEST_POSTGRESQL + " is missing, so this test uses PostgreSQL 15");
      return "15";
    }
    return shell(
        """
        version=$(%1$s/bin/postgres -V | grep -oE '[0-9]+' | head -n 1)
        for i in 1 2 3; do ssh pg$i ln -s %1$s /usr/lib/postgresql/$version; done
        echo "primacy_postgresql_version: $version" >group_vars/all.yml
        echo $version
        """
            .formatted(DebianHosts.NEWEST_POSTGRESQL));
  }

  /** Makes a package with another checksum, as a new build does. */
  private static void changePackage() throws IOException {
    Path built = directory.resolve("packages/target/primacy.deb");
    Path next = Files.copy(built, directory.resolve("next.deb"));
    Files.writeString(next, "\n", StandardOpenOption.APPEND);
    Files.move(next, built, StandardCopyOption.REPLACE_EXISTING);
  }
}
