package dev.primacy.agent.local;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CERTIFICATE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_EFFECT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_TLS_NOT_REQUIRED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.wal.Lineage;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.monitor.client.LargePacketProbe;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.session.SessionOptions;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Replication between real servers is encrypted and verified, and gets there without a stop. */
@ExtendWith(OrdinaryUser.class)
class PostgresTlsIT {
  private static final String HOST = "127.0.0.1";
  private static final int VALID = 365;
  private static final int EXPIRED = 1;
  private static final String ENCRYPTED =
      "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl and state = 'streaming'";

  private final List<TestServer> observed = new ArrayList<>();

  @Test
  void aParameterThatTheCertificateOverridesIsReported() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestServer a = cluster.primary("a");
      observed.add(a);
      give(a, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      a.local.reconfigure(
          a.config
              .withTls(tls(a, ca, PostgresTls.Mode.AUTO))
              .with(Map.of("ssl", "off"), a.config.hba()));
      awaitFinding(a, SERVER_FINDING_KIND_NO_EFFECT, "parameters.ssl has no effect");
    }
  }

  @Test
  void nodesRequireTlsWhenAllHaveItAndNeverGoBackByThemselves() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 11);
      observed.addAll(List.of(a, b));
      Files.writeString(
          a.config.hbaFile(), "host all,replication all all trust\n", StandardOpenOption.APPEND);

      give(b, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      awaitFinding(
          b,
          SERVER_FINDING_KIND_TLS_NOT_REQUIRED,
          "(a: it offers no TLS); to switch TLS on: primacy config set parameters.ssl=on");
      TestCluster.attach(b, a, 12);
      logInWithoutTls(a, "primacy?");

      give(a, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      awaitVerifiedStream(a, b);
      for (String target :
          List.of("primacy?", "postgres?", "?replication=true&assumeMinServerVersion=13&")) {
        await(() -> refusesClearText(a, target));
      }
      assertThat(
              new ConnectionProbe(TestServer.WAIT_TIMEOUT, TestServer.WAIT_TIMEOUT)
                  .probe(a.config.listen()))
          .hasValue(ProbeResult.Answer.ANSWERED);
      assertThat(LargePacketProbe.probe(a.config.listen(), a.config.replication().user()))
          .hasValue(PeerProbeResult.State.REACHED);

      // The cluster is older than its certificates, so applications without TLS are not locked out.
      TestServer added = cluster.server("c", true);
      give(added, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      startClone(added, a);
      for (TestServer server : List.of(a, b, added)) {
        logInAsApplication(server, "disable");
      }

      a.local.reconfigure(a.config);
      b.restartAgent(b.config.withTls(tls(b, ca, PostgresTls.Mode.AUTO)));
      awaitFinding(b, SERVER_FINDING_KIND_UNVERIFIED_SERVER, "it offers no TLS");
      assertThat(List.of("a", "b")).filteredOn(b.local::refusesCertificateOf).containsExactly("a");
      assertThat(b.facts().refusedServers()).containsExactly("a");
      refusesToStream(b, a, "server does not support SSL");

      b.local.reconfigure(b.config.withTls(tls(b, ca, PostgresTls.Mode.OPTIONAL)));
      await(() -> b.standby().receiving());
    }
  }

  @Test
  void aClusterThatIsCreatedWithCertificatesAdmitsApplicationsOnlyWithTls() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestServer a = cluster.server("a", true);
      TestServer added = cluster.server("b", true);
      give(a, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      give(added, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      a.does(new CreateDatabaseCluster(cluster.number()));
      a.does(new LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
      startClone(added, a);

      for (TestServer server : List.of(a, added)) {
        var _ = server.facts();
        logInAsApplication(server, "require");
        assertThatThrownBy(() -> logInAsApplication(server, "disable"))
            .hasMessageContaining("no pg_hba.conf entry");
      }
      var checked =
          a.local.checkConfiguration(ClusterConfigurationIT.version(2, "hba=local b b peer"));
      assertThat(checked.getProblemsList()).isEmpty();
      assertThat(checked.getLosesDefaultRule()).isTrue();

      // A major upgrade keeps only pg_hba.conf, and ends with an adoption.
      Files.delete(AgentFile.CLIENTS_NEED_TLS.pathIn(a.config.dataDir()));
      Files.createFile(AgentFile.ADOPTED.pathIn(a.config.dataDir()));
      assertThat(new HostOwnedFiles(a.config).buildClientRules())
          .last()
          .asString()
          .startsWith("hostssl all all samenet");
    }
  }

  private static void startClone(TestServer added, TestServer primary) {
    added.does(new Clone(primary.address(), 30));
    added.does(new StartDetached());
  }

  private static void logInAsApplication(TestServer server, String sslMode) throws SQLException {
    String url = "jdbc:postgresql://%s/app?sslmode=%s".formatted(server.address(), sslMode);
    DriverManager.getConnection(url, "app", "pass:app").close();
  }

  @Test
  @Tag("nightly")
  void streamCloneAndRewindRefuseAWrongCertificateButNotAnExpiredOne() throws Exception {
    try (DivergedServers parted = new DivergedServers()) {
      TestCa ca = TestCa.create(parted.cluster.root().resolve("ca"));
      TestCa other = TestCa.create(parted.cluster.root().resolve("other"));
      TestServer source = parted.b;
      // Such a server asks its clients for a certificate.
      source.parameter("ssl_ca_file", ca.directory().resolve(TlsFiles.ROOTS).toString());
      TestServer fresh = parted.cluster.server("c");
      fresh.restartAgent(alsoListening(fresh.config, "127.0.0.7"));
      TestServer standby = parted.cluster.detached("d");
      parted.a.config.tlsDirectory().setRequired(true);
      standby.config.tlsDirectory().setRequired(true);
      for (TestServer server : List.of(parted.a, fresh, standby)) {
        give(server, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      }
      observed.addAll(List.of(source, standby));
      parted.a.does(new Stop());

      record Wrong(
          TestCa issuer, String host, KeyPurposeId purpose, String finding, String libpq) {}
      for (Wrong wrong :
          List.of(
              new Wrong(
                  other, HOST, id_kp_serverAuth, "does not trust", "certificate verify failed"),
              new Wrong(
                  ca, "127.0.0.9", id_kp_serverAuth, "lacks the name", "does not match host name"),
              new Wrong(
                  ca,
                  HOST,
                  id_kp_clientAuth,
                  "not valid for a server",
                  "certificate verify failed"))) {
        presentByHand(source, wrong.issuer().issueForHost(wrong.host(), VALID, wrong.purpose()));
        awaitFinding(standby, SERVER_FINDING_KIND_UNVERIFIED_SERVER, wrong.finding());
        refusesToStream(standby, source, wrong.libpq());
        fresh.refuses(new Clone(source.address(), 41));
        assertThat(fresh.facts().describeTrouble().orElseThrow())
            .contains("certificate is refused");
        parted.a.refuses(new Rewind(source.address(), 41));
        assertThat(parted.a.facts().describeTrouble().orElseThrow())
            .contains("certificate is refused");
        // The programs connect by themselves, and an attacker may step in only then.
        var program =
            new ProgramRunner(
                    List.of(
                        fresh.config.binaryPath("pg_basebackup").toString(),
                        "-D",
                        fresh.config.dataDir().toString(),
                        "-d",
                        "postgresql://" + source.address()))
                .withEnvironment(
                    SessionOptions.buildEnvironment(fresh.config, source.config.listen()))
                .withEnglishOutput();
        assertThat(program.run(Deadline.after(TestServer.WAIT_TIMEOUT)).failure().orElseThrow())
            .contains(wrong.libpq());
      }

      presentByHand(source, ca.issueForHost(HOST, EXPIRED, id_kp_serverAuth));
      observed.add(parted.a);
      awaitFinding(parted.a, SERVER_FINDING_KIND_CERTIFICATE, "expired at");
      parted.a.does(new Rewind(source.address(), 41));
      parted.follows();
      assertThat(parted.a.sql("show primary_conninfo")).contains("channel_binding='require'");

      presentByHand(source, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      await(() -> parted.a.sql("show primary_conninfo").contains("verify-full"));
      fresh.does(new Clone(source.address(), 41));
      fresh.does(new StartDetached());
      assertThat(fresh.sql("show ssl_cert_file")).startsWith(fresh.config.stateDir().toString());
      // It answers at its second address too, but its certificate does not name that one.
      Address second = new Address("127.0.0.7", fresh.config.listen().port());
      assertThatThrownBy(new CopySource(standby.config, second)::readTablespaces)
          .hasMessageContaining("127.0.0.7 could not be verified");
    }
  }

  /** An impostor with a stolen certificate would do that, to learn the password. */
  @Test
  @Tag("version-dependent")
  void noLoginGoesOnIfTheServerAvoidsScram() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 11);
      observed.addAll(List.of(a, b));
      give(a, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      give(b, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      awaitVerifiedStream(a, b);
      String rules = Files.readString(a.config.hbaFile());
      String libpq = b.config.readMajorVersion() < 16 ? "channel binding" : "method requirement";
      var program =
          new ProgramRunner(
                  List.of(
                      b.config.binaryPath("psql").toString(),
                      "-Xc",
                      "select",
                      "postgresql://primacy_replication@" + a.address() + "/primacy"))
              .withEnvironment(SessionOptions.buildEnvironment(b.config, a.config.listen()))
              .withEnglishOutput();

      for (String method : List.of("password", "trust")) {
        DurableFiles.write(
            a.config.hbaFile(), "host all,replication all all " + method + "\n" + rules);
        a.execute("select pg_reload_conf()");
        awaitAsserted(() ->
            assertThat(program.run(Deadline.after(TestServer.WAIT_TIMEOUT)).failure())
                .hasValueSatisfying(failure -> assertThat(failure).contains(libpq)));
        assertThatThrownBy(new CopySource(b.config, a.config.listen())::identifySystem)
            .hasMessageContaining("does not use SCRAM");
        refusesToStream(b, a, libpq);
      }
      await(() -> b.facts().describeTrouble().orElse("").contains("does not use SCRAM"));

      // With channel binding, as after an adoption, the driver refuses in other words.
      b.config.tlsDirectory().setRequired(false);
      b.config.tlsDirectory().setEncrypted(true);
      assertThatThrownBy(new CopySource(b.config, a.config.listen())::identifySystem)
          .hasMessageContaining("does not use SCRAM");
    }
  }

  @Test
  void renewalsApplyUnlessTheyWouldLockStandbysOut() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 11);
      observed.addAll(List.of(a, b));
      Path byHand = presentByHand(b, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      give(b, ca, ca.issueForHost("unused", VALID, id_kp_serverAuth));
      give(a, ca, ca.issueForHost(HOST, 11, id_kp_serverAuth));
      awaitVerifiedStream(a, b);
      awaitFinding(a, SERVER_FINDING_KIND_CERTIFICATE, "expires at");

      give(a, ca, ca.issueForHost("elsewhere", VALID, id_kp_serverAuth));
      awaitFinding(a, SERVER_FINDING_KIND_CERTIFICATE, "lacks the name");
      give(a, ca, ca.directory().resolve(TlsFiles.ROOTS));
      awaitFinding(a, SERVER_FINDING_KIND_CERTIFICATE, "needs one private key");
      TestCluster.attach(b, a, 12);

      Files.delete(ca.directory().resolve(TlsFiles.ROOTS));
      TestCa next = TestCa.create(ca.directory());
      give(a, next, next.issueForHost(HOST, VALID, id_kp_serverAuth));
      awaitFinding(a, SERVER_FINDING_KIND_UNVERIFIED_SERVER, "on b cannot be verified");
      DurableFiles.copy(next.issueForHost(HOST, VALID, id_kp_serverAuth), byHand);
      await(() -> a.details().getFindingsCount() + b.details().getFindingsCount() == 0);
      TestCluster.attach(b, a, 13);
    }
  }

  @Test
  @Tag("nightly")
  void parametersCannotChooseACertificateThatStandbysRefuse() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestCa ca = TestCa.create(cluster.root().resolve("ca"));
      TestCa other = TestCa.create(cluster.root().resolve("other"));
      TestServer a = cluster.primary("a");
      a.config.tlsDirectory().setRequired(true);
      give(a, ca, ca.issueForHost(HOST, VALID, id_kp_serverAuth));
      a.local.prepareTls();
      Path file = a.config.stateDir().resolve("own.pem");
      DurableFiles.copy(other.issueForHost(HOST, VALID, id_kp_serverAuth), file);
      String own = "ssl=on;ssl_cert_file=%1$s;ssl_key_file=%1$s".formatted(file);
      String withCa = own + ";ssl_ca_file=" + other.directory().resolve(TlsFiles.ROOTS);

      assertThat(
              a.local.checkConfiguration(ClusterConfigurationIT.version(2, own)).getProblemsList())
          .singleElement()
          .asString()
          .contains("standbys would refuse", "does not trust");
      assertThat(
              a.local
                  .checkConfiguration(ClusterConfigurationIT.version(2, withCa))
                  .getProblemsList())
          .isEmpty();
    }
  }

  /** Gives an agent a certificate, in a file that PostgreSQL itself would refuse as too open. */
  private static void give(TestServer server, TestCa trusted, Path issued) throws IOException {
    PostgresTls tls = tls(server, trusted, PostgresTls.Mode.AUTO);
    DurableFiles.write(
        tls.agent().orElseThrow().keyFile(),
        Files.readString(issued),
        PosixFilePermissions.fromString("rw-r-----"));
    server.local.reconfigure(server.config.withTls(tls));
  }

  private static PostgresTls tls(TestServer server, TestCa trusted, PostgresTls.Mode mode) {
    Path file = trusted.directory().resolve(server.node + ".pem");
    return new PostgresTls(
        mode,
        HOST,
        Optional.empty(),
        Optional.of(new PostgresTls.KeyFiles(file, file)),
        List.of(trusted.directory().resolve(TlsFiles.ROOTS)));
  }

  private static LocalServerSettings alsoListening(LocalServerSettings c, String host) {
    return TestServer.changed(c, c.binDir(), c.walDir(), List.of(host), c.cluster(), c.times());
  }

  private static Path presentByHand(TestServer server, Path issued) throws Exception {
    Path file = server.config.stateDir().resolve("by-hand.pem");
    DurableFiles.copy(issued, file);
    server.execute(
        "alter system set ssl_cert_file = '" + file + "'",
        "alter system set ssl_key_file = '" + file + "'",
        "alter system set ssl = on",
        "select pg_reload_conf()");
    return file;
  }

  private void refusesToStream(TestServer standby, TestServer from, String why) throws IOException {
    standby.does(new Detach());
    int logged = standby.log().length();
    standby.does(
        new Attach(new ObservedServer.Upstream(from.address(), "refused"), 20, Lineage.FIRST));
    awaitAsserted(() -> assertThat(standby.log().substring(logged)).contains(why));
  }

  private static void logInWithoutTls(TestServer server, String target) throws SQLException {
    DriverManager.getConnection(
            "jdbc:postgresql://%s/%ssslmode=disable".formatted(server.address(), target),
            "primacy_replication",
            "pass:replication")
        .close();
  }

  private static boolean refusesClearText(TestServer server, String target) {
    try {
      logInWithoutTls(server, target);
      return false;
    } catch (SQLException e) {
      return String.valueOf(e.getMessage()).contains("pg_hba.conf rejects");
    }
  }

  private void awaitVerifiedStream(TestServer primary, TestServer standby) {
    await(() ->
        standby
                .sql("select string_agg(conninfo, '') from pg_stat_wal_receiver")
                .contains("sslmode=verify-full")
            && primary.sql(ENCRYPTED).equals("1")
            && primary.config.tlsDirectory().isRequired());
  }

  private void awaitFinding(TestServer server, ServerFindingKind kind, String words) {
    awaitAsserted(() ->
        assertThat(server.details().getFindingsList())
            .anyMatch(f -> f.getKind() == kind && Findings.describe(f).contains(words)));
  }

  private void await(Callable<Boolean> condition) {
    awaitAsserted(() -> assertThat(condition.call()).isTrue());
  }

  /** Lets the agents work meanwhile, without their pauses between two rounds. */
  private void awaitAsserted(ThrowingRunnable assertion) {
    Map<String, String> nodes =
        observed.stream()
            .collect(Collectors.toMap(server -> server.node.name(), TestServer::address));
    TestCluster.await()
        .pollInterval(Duration.ofMillis(150))
        .untilAsserted(() -> {
          for (TestServer server : observed) {
            server.local.setNodes(nodes);
            server.local.checkCertificatesSoon();
            var _ = server.facts();
          }
          assertion.run();
        });
  }
}
