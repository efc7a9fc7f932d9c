package dev.primacy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests certificates by real connections between two sides. */
class TlsFilesTest {

  private static final CertificateHolder MANAGER =
      new CertificateHolder(CertificateRole.MANAGER, "m1");
  private static final CertificateHolder AGENT =
      new CertificateHolder(CertificateRole.AGENT, "orders/pg1");
  private static final CertificateHolder OPERATOR =
      new CertificateHolder(CertificateRole.OPERATOR, "alice");
  private static final int YEAR = 365;

  @TempDir static Path directory;
  private static TestCa ca;

  private final List<String> warnings = Collections.synchronizedList(new ArrayList<>());

  @BeforeAll
  static void issue() throws IOException {
    ca = TestCa.create(directory);
    ca.issue(MANAGER, YEAR);
    ca.issue(AGENT, YEAR);
    ca.issue(OPERATOR, YEAR);
  }

  private TlsFiles open(CertificateHolder holder) throws IOException {
    return TlsFiles.open(directory, holder, warnings::add);
  }

  /** Connects a client to a server. Returns the holder of the certificate that the server saw. */
  static CertificateHolder connect(SSLContext server, SSLContext client) throws Exception {
    try (SSLServerSocket port =
        (SSLServerSocket)
            server
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port.setNeedClientAuth(true);
      FutureTask<CertificateHolder> accepted =
          new FutureTask<>(() -> {
            try (SSLSocket peer = (SSLSocket) port.accept()) {
              peer.startHandshake();
              peer.getOutputStream().write(1);
              return CertificateHolder.of(
                  (X509Certificate) peer.getSession().getPeerCertificates()[0]);
            }
          });
      new Thread(accepted).start();
      try (Socket socket =
          client.getSocketFactory().createSocket(port.getInetAddress(), port.getLocalPort())) {
        assertThat(socket.getInputStream().read()).isEqualTo(1);
      }
      return accepted.get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  @Test
  void bothSidesKnowWhoTheOtherIs() throws Exception {
    SSLContext manager = open(MANAGER).createSslContext(EnumSet.of(CertificateRole.AGENT));
    assertThat(connect(manager, open(AGENT).createSslContext(Set.of(CertificateRole.MANAGER))))
        .isEqualTo(AGENT);
    assertThat(warnings).isEmpty();
  }

  @Test
  void aPeerWithAnotherRoleIsRefused() throws Exception {
    SSLContext raft = open(MANAGER).createSslContext(Set.of(CertificateRole.MANAGER));
    SSLContext agent = open(AGENT).createSslContext(Set.of(CertificateRole.MANAGER));
    assertThatThrownBy(() -> connect(raft, agent)).isInstanceOf(IOException.class);
    assertThat(warnings)
        .containsExactly(
            "refused agent orders/pg1: the certificate has a role that may not connect here");
  }

  @Test
  void aPeerOfAnotherDomainIsRefused(@TempDir Path staging) throws Exception {
    copyCa(staging);
    new TestCa(staging, "staging").issue(AGENT, YEAR);
    SSLContext manager = open(MANAGER).createSslContext(Set.of(CertificateRole.AGENT));
    TlsFiles agent = TlsFiles.open(staging, AGENT, ignored -> {});
    assertThatThrownBy(
            () -> connect(manager, agent.createSslContext(Set.of(CertificateRole.MANAGER))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void anUntrustedPeerCannotFloodTheWarnings(@TempDir Path other) throws Exception {
    TestCa.create(other).issue(AGENT, YEAR);
    SSLContext manager = open(MANAGER).createSslContext(Set.of(CertificateRole.AGENT));
    SSLContext untrusted =
        TlsFiles.open(other, AGENT, ignored -> {})
            .createSslContext(Set.of(CertificateRole.MANAGER));
    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() -> connect(manager, untrusted)).isInstanceOf(IOException.class);
    }
    assertThat(warnings).hasSizeLessThan(2);
  }

  @Test
  void aCertificateOfAnotherCaIsRefused(@TempDir Path other) throws Exception {
    TestCa.create(other).issue(AGENT, YEAR);
    SSLContext manager = open(MANAGER).createSslContext(Set.of(CertificateRole.AGENT));
    TlsFiles untrusted = TlsFiles.open(other, AGENT, ignored -> {});
    assertThatThrownBy(
            () -> connect(manager, untrusted.createSslContext(Set.of(CertificateRole.MANAGER))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void expiredMembersAreAcceptedForAWhileButNoOperator(@TempDir Path old) throws Exception {
    copyCa(old);
    TestCa.open(old).issue(AGENT, 3, 1);
    TestCa.open(old).issue(OPERATOR, 3, 1);
    SSLContext manager = open(MANAGER).createSslContext(EnumSet.allOf(CertificateRole.class));
    TlsFiles agent = TlsFiles.open(old, AGENT, warnings::add);
    assertThat(agent.remainingValidity()).isNegative();
    assertThat(connect(manager, agent.createSslContext(Set.of(CertificateRole.MANAGER))))
        .isEqualTo(AGENT);
    assertThat(warnings).singleElement().asString().contains("has expired, and is accepted until");
    TlsFiles operator = TlsFiles.open(old, OPERATOR, warnings::add);
    assertThatThrownBy(
            () -> connect(manager, operator.createSslContext(Set.of(CertificateRole.MANAGER))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void theGraceOfAnExpiredMemberEnds(@TempDir Path old) throws Exception {
    copyCa(old);
    TestCa.open(old).issue(AGENT, 32, 1);
    SSLContext manager = open(MANAGER).createSslContext(Set.of(CertificateRole.AGENT));
    SSLContext agent =
        TlsFiles.open(old, AGENT, ignored -> {}).createSslContext(Set.of(CertificateRole.MANAGER));

    assertThatThrownBy(() -> connect(manager, agent)).isInstanceOf(IOException.class);
  }

  @Test
  void aNewCertificateOfANewCaIsUsedAtTheNextConnection(@TempDir Path hosts) throws Exception {
    copyCa(hosts);
    TestCa.open(hosts).issue(MANAGER, YEAR);
    TestCa.open(hosts).issue(AGENT, YEAR);
    TlsFiles manager = TlsFiles.open(hosts, MANAGER, warnings::add);
    SSLContext server = manager.createSslContext(Set.of(CertificateRole.AGENT));
    SSLContext client =
        TlsFiles.open(hosts, AGENT, warnings::add)
            .createSslContext(Set.of(CertificateRole.MANAGER));
    connect(server, client);
    Files.delete(hosts.resolve(TestCa.FILE));
    TestCa next = TestCa.create(hosts); // both roots are trusted now
    touch(hosts.resolve(TlsFiles.ROOTS));
    next.issue(MANAGER, 2 * YEAR);
    connect(server, client);
    assertThat(manager.remainingValidity().toDays()).isGreaterThan(YEAR);
    assertThat(PemFile.read(hosts.resolve(TlsFiles.ROOTS)).parseCertificates()).hasSize(2);
    assertThat(warnings).isEmpty();
  }

  @Test
  void aDamagedFileChangesNothing(@TempDir Path hosts) throws Exception {
    copyCa(hosts);
    Path file = TestCa.open(hosts).issue(AGENT, YEAR);
    TlsFiles agent = TlsFiles.open(hosts, AGENT, warnings::add);
    Files.writeString(file, "half a fi");
    touch(file);
    connect(
        open(MANAGER).createSslContext(Set.of(CertificateRole.AGENT)),
        agent.createSslContext(Set.of(CertificateRole.MANAGER)));
    assertThat(warnings)
        .isNotEmpty()
        .allMatch(w -> w.startsWith("the previous certificate stays in use: " + file));
  }

  @Test
  void theCertificateOfSomebodyElseIsNotTakenOver(@TempDir Path hosts) throws Exception {
    copyCa(hosts);
    TestCa.open(hosts).issue(MANAGER, YEAR);
    TlsFiles manager = TlsFiles.open(hosts, MANAGER, warnings::add);
    Path file = hosts.resolve(MANAGER.fileName());
    Files.copy(directory.resolve(AGENT.fileName()), file, StandardCopyOption.REPLACE_EXISTING);
    touch(file);
    SSLContext server = manager.createSslContext(Set.of(CertificateRole.AGENT));
    assertThat(connect(server, open(AGENT).createSslContext(Set.of(CertificateRole.MANAGER))))
        .isEqualTo(AGENT);
    assertThat(warnings).first().asString().contains("is the certificate of agent orders/pg1");
  }

  @Test
  void saysWhatIsWrongWithAFile(@TempDir Path hosts) throws Exception {
    assertThatThrownBy(() -> TlsFiles.open(hosts, AGENT, warnings::add))
        .hasMessageContaining("agent-orders.pg1.pem does not exist; to create it: primacy cert");
    copyCa(hosts);
    TestCa.open(hosts).issue(MANAGER, YEAR);
    Files.move(hosts.resolve(MANAGER.fileName()), hosts.resolve(AGENT.fileName()));
    assertThatThrownBy(() -> TlsFiles.open(hosts, AGENT, warnings::add))
        .hasMessageContaining("is the certificate of manager m1; issue one for agent orders/pg1");
    X509Certificate certificate =
        PemFile.read(hosts.resolve(AGENT.fileName())).parseCertificates().get(0);
    PemFile other = PemFile.read(directory.resolve(AGENT.fileName()));
    Files.writeString(
        hosts.resolve(AGENT.fileName()),
        PemFile.format(other.parsePrivateKey("EC")) + PemFile.format(certificate));
    assertThatThrownBy(() -> TlsFiles.open(hosts, AGENT, warnings::add))
        .hasMessageContaining("the private key does not belong to the certificate");
  }

  /** Its peers would refuse the new certificate, because they have the same roots. */
  @Test
  void aCertificateOfAnUnknownCaIsNotUsed(@TempDir Path hosts) throws Exception {
    copyCa(hosts);
    TestCa.open(hosts).issue(AGENT, YEAR);
    Files.delete(hosts.resolve(TlsFiles.ROOTS));
    Files.delete(hosts.resolve(TestCa.FILE));
    TestCa.create(hosts);
    assertThatThrownBy(() -> TlsFiles.open(hosts, AGENT, warnings::add))
        .hasMessageContaining("agent-orders.pg1.pem: the certificate is not valid");
  }

  private static void copyCa(Path to) throws IOException {
    for (String file : List.of(TestCa.FILE, TlsFiles.ROOTS)) {
      Files.copy(directory.resolve(file), to.resolve(file));
    }
  }

  /** The time of a file that changes twice within one tick of the clock would not show it. */
  private static void touch(Path file) throws IOException {
    Files.setLastModifiedTime(file, FileTime.fromMillis(System.currentTimeMillis() + 1000));
  }
}
