package dev.primacy.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.PemFile;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PrivateCaTest {

  private static final CertificateHolder AGENT =
      new CertificateHolder(CertificateRole.AGENT, "orders/" + "n".repeat(100));

  @TempDir private Path directory;

  @Test
  void aCertificateNamesItsHolderAndHostsAndKeysAreSecret() throws Exception {
    Path file =
        PrivateCa.create(directory).issue(AGENT, List.of("pg-1.example", "10.0.0.1", "::1"), 2);

    assertThat(TlsFiles.open(directory, AGENT, _ -> {}).remainingValidity().toHours())
        .isEqualTo(46);
    X509Certificate certificate = PemFile.read(file).parseCertificates().getFirst();
    assertThat(certificate.getSubjectAlternativeNames())
        .containsExactly(
            List.of(6, AGENT.toUri("local")),
            List.of(2, "pg-1.example"),
            List.of(7, "10.0.0.1"),
            List.of(7, "0:0:0:0:0:0:0:1"));
    assertThat(certificate.getBasicConstraints()).as("it is no CA").isNegative();
    for (Path key : List.of(file, directory.resolve(PrivateCa.FILE))) {
      assertThat(Files.getPosixFilePermissions(key))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(directory.resolve(TlsFiles.ROOTS)).content().doesNotContain("PRIVATE KEY");
  }

  @Test
  void theCertificateOfAClientOrAnOperatorIsNotValidForAServer() throws Exception {
    PrivateCa ca = PrivateCa.create(directory);
    for (CertificateRole role : List.of(CertificateRole.CLIENT, CertificateRole.OPERATOR)) {
      Path file = ca.issue(new CertificateHolder(role, "shop"), List.of("pg1"), 2);
      assertThat(PemFile.read(file).parseCertificates().getFirst().getExtendedKeyUsage())
          .containsExactly("1.3.6.1.5.5.7.3.2");
    }
  }

  @Test
  void aCaIsNeverOverwrittenAndStaysTrustedBesideTheNextOne() throws IOException {
    PrivateCa.create(directory).issue(AGENT, List.of(), 2);
    assertThatThrownBy(() -> PrivateCa.create(directory)).hasMessageContaining("exists already");

    Files.delete(directory.resolve(PrivateCa.FILE));
    PrivateCa next = PrivateCa.create(directory);
    assertThat(TlsFiles.open(directory, AGENT, _ -> {}).remainingValidity().toDays()).isEqualTo(1);
    next.issue(AGENT, List.of(), 9);
    assertThat(TlsFiles.open(directory, AGENT, _ -> {}).remainingValidity().toDays()).isEqualTo(8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "two words", "10.0.0.256", "pg1:5432", "a..b"})
  void refusesWhatIsNoHost(String host) {
    assertThatThrownBy(() -> PrivateCa.create(directory).issue(AGENT, List.of(host), 1))
        .hasMessageContaining("is no DNS name or IP address");
  }
}
