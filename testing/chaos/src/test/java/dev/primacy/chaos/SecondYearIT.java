package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Lets the first certificates and their grace period end, with the renewals and reloads of the
 * security guide. Once the clock has moved, only other processes may call the managers.
 */
@Tag("nightly")
final class SecondYearIT {

  private static final List<String> POOLERS = List.of("pgbouncer", "haproxy");
  private static final List<String> HOLDERS =
      List.of(
          "manager m1",
          "manager m2",
          "manager m3",
          "agent demo/n1",
          "agent demo/n2",
          "agent demo/n3",
          "client pgbouncer",
          "client haproxy");
  private static final String OPERATOR = "operator local";

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.withTls(3, new FirstDay());

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path directory = cluster.plan().directory();
  private final ShiftedClock clock = new ShiftedClock(directory);
  private final int bouncerPort = TestPorts.reserve();
  private final int proxyPort = TestPorts.reserve();

  SecondYearIT() throws IOException {}

  @Test
  void verifyingClientsFollowAFailoverThroughBothPoolers() throws IOException {
    copyCertificatesToPoolers();
    try (OtherProgram bouncer = startPgBouncer();
        OtherProgram proxy = startHaProxy();
        Run.Started _ =
            startAdapter(
                "pgbouncer",
                "--socket=%s/.s.PGSQL.%d".formatted(directory, bouncerPort),
                "--databases=" + directory.resolve("databases.ini"));
        Run.Started _ =
            startAdapter(
                "haproxy", "--socket=" + directory.resolve("haproxy.sock"), "--backend=primary")) {
      requireCheckPasses();
      var _ = query(bouncerPort, "create table days (day int)");
      var _ = writeThroughBoth(0);

      clock.setDay(340);
      awaitProblems(HOLDERS.stream().map(holder -> "the certificate of " + holder).toList());
      renewCertificates();
      awaitProblems(List.of("still shows a certificate that expires in 24 days"));
      Libc.kill((int) bouncer.process().pid(), Libc.SIGHUP);
      Libc.kill((int) proxy.process().pid(), Libc.SIGUSR2);
      requireCheckPasses();

      clock.setDay(401);
      awaitDay(401);
      // As after an upgrade, each stream needs a new handshake.
      cluster.plan().managers().forEach(manager -> cluster.killManager(manager.id()));
      cluster.plan().managers().forEach(manager -> cluster.startManager(manager.id()));
      requireCheckPasses();
      NodeId old = writeThroughBoth(401);

      cluster.killHost(old);

      assertThat(writeThroughBoth(402)).isNotEqualTo(old);
      assertThat(query(proxyPort, "select string_agg(distinct day::text, ' ') from days"))
          .isEqualTo("0 401 402");
    }
  }

  private void renewCertificates() throws IOException {
    for (String holder : Stream.concat(HOLDERS.stream(), Stream.of(OPERATOR)).toList()) {
      String command = "cert issue %s --dir %s".formatted(holder, cluster.plan().tlsDirectory());
      Run renewal = Run.ofProcess(cluster, command.split(" "));
      assertThat(renewal.exit()).as("%s", renewal).isZero();
    }
    copyCertificatesToPoolers();
  }

  private void copyCertificatesToPoolers() throws IOException {
    for (String pooler : POOLERS) {
      Path own = Files.createDirectories(directory.resolve(pooler));
      for (String name : List.of("roots.pem", "client-" + pooler + ".pem")) {
        Path draft = Files.copy(cluster.plan().tlsDirectory().resolve(name), own.resolve("draft"));
        Files.setOwner(draft, Files.getOwner(directory));
        Files.move(draft, own.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  private void requireCheckPasses() {
    try (Run.Started started = Run.start(cluster, "check", "--poolers=2", "--wait=60")) {
      Run check = started.end(RealCluster.RECOVERY_TIMEOUT);
      assertThat(check.exit()).as("%s", check).isZero();
    }
  }

  private void awaitProblems(List<String> parts) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> {
          Run check = Run.ofProcess(cluster, "check");
          assertThat(String.join("\n", check.out())).contains(parts);
          assertThat(check.exit()).isOne();
        });
  }

  private void awaitDay(int day) {
    String sql =
        "select extract(day from now() - pg_postmaster_start_time())::int / %d".formatted(day);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> assertThat(query(proxyPort, sql)).isEqualTo("1"));
  }

  /** Returns the node that has taken both rows. */
  private NodeId writeThroughBoth(int day) {
    String sql =
        "insert into days values (%d) returning inet_server_addr() || ':' || inet_server_port()"
            .formatted(day);
    List<String> servers = new ArrayList<>();
    for (int port : List.of(bouncerPort, proxyPort)) {
      await().atMost(RealCluster.SOON).untilAsserted(() -> servers.add(query(port, sql)));
    }
    assertThat(servers.getFirst()).isEqualTo(servers.getLast());
    return cluster.plan().nodes().stream()
        .filter(node ->
            servers.getFirst().equals(node.postgres().host() + "/32:" + node.postgres().port()))
        .map(PlannedNode::id)
        .findFirst()
        .orElseThrow();
  }

  private String query(int port, String sql) throws IOException {
    String target =
        "host=localhost hostaddr=127.0.0.1 port=%d user=app dbname=app sslmode=verify-full sslrootcert=tls/roots.pem"
            .formatted(port);
    String psql = TestPostgres.selected().resolve("psql").toString();
    try (OtherProgram client = start(psql, "-XAtqc", sql, target)) {
      return client.awaitSuccess().strip();
    }
  }

  private OtherProgram startPgBouncer() throws IOException {
    Files.writeString(directory.resolve("databases.ini"), "app = dbname=app\n");
    Files.writeString(
        directory.resolve("users"),
        "\"app\" \"%s\"\n".formatted(cluster.connectionString().password()));
    Path settings =
        Files.writeString(
            directory.resolve("pgbouncer.ini"),
            """
            [databases]
            %%include %1$s/databases.ini
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %2$d
            unix_socket_dir = %1$s
            pool_mode = transaction
            server_login_retry = 1
            auth_type = scram-sha-256
            auth_file = %1$s/users
            client_tls_sslmode = require
            client_tls_cert_file = %1$s/pgbouncer/client-pgbouncer.pem
            client_tls_key_file = %1$s/pgbouncer/client-pgbouncer.pem
            server_tls_sslmode = verify-full
            server_tls_ca_file = %1$s/pgbouncer/roots.pem
            """
                .formatted(directory, bouncerPort));
    return start(ProgramRunner.find("pgbouncer").orElseThrow().toString(), settings.toString());
  }

  private OtherProgram startHaProxy() throws IOException {
    String servers =
        cluster.plan().nodes().stream()
            .map(node ->
                "  server %s %s check port %d tcp-ut 10s\n"
                    .formatted(node.id(), node.postgres(), node.http().port()))
            .collect(Collectors.joining());
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        """
        global
          maxconn 100
          stats socket unix@%1$s/haproxy.sock level admin
          max-spread-checks 1ms
        defaults
          mode tcp
          timeout connect 4s
          timeout check 5s
          timeout client 30m
          timeout server 30m
          option srvtcpka
          srvtcpka-idle 4s
          srvtcpka-intvl 2s
        listen primary
          bind 127.0.0.1:%2$d
          option httpchk GET /primary
          default-server inter 1s fall 3 rise 1 on-marked-down shutdown-sessions
          default-server check-ssl crt %1$s/haproxy/client-haproxy.pem ca-file %1$s/haproxy/roots.pem
        %3$s
        """
            .formatted(directory, proxyPort, servers));
    String haproxy = ProgramRunner.find("haproxy").orElseThrow().toString();
    return start(haproxy, "-W", "-f", directory.resolve("haproxy.cfg").toString());
  }

  private Run.Started startAdapter(String pooler, String socket, String target) {
    String certificates = "--certificates=" + directory.resolve(pooler);
    return Run.start(cluster, "pooler", pooler, "demo", certificates, socket, target);
  }

  private OtherProgram start(String... command) throws IOException {
    return OtherProgram.start(cluster, clock.wrapper().toString(), command);
  }

  /** Gives the cluster its clock, and certificates for a year. */
  private static final class FirstDay implements RealCluster.StorageSetup {
    private Optional<ShiftedClock> clock = Optional.empty();

    @Override
    public void build(ChaosCluster cluster) throws IOException {
      String files = cluster.plan().tlsDirectory().toString();
      for (String holder : Stream.concat(HOLDERS.stream(), Stream.of(OPERATOR)).toList()) {
        String options = holder.equals("client pgbouncer") ? " --server --host=localhost" : "";
        String command = "cert issue %s --days=365 --dir=%s%s".formatted(holder, files, options);
        assertThat(Run.of(cluster, command.split(" ")).exit()).isZero();
      }
      SetupCommand.require(List.of("chown", "-R", cluster.plan().user().name(), files), "");
      clock = Optional.of(new ShiftedClock(cluster.plan().directory()));
      clock.get().install();
    }

    @Override
    public void remove() {
      clock.ifPresent(ShiftedClock::remove);
    }
  }
}
