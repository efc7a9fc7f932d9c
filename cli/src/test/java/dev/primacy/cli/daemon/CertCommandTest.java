package dev.primacy.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.PemFile;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CertCommandTest extends CommandFixture {

  @TempDir private Path directory;

  private X509Certificate issue(String options) throws Exception {
    assertThat(run(("cert issue operator ada --dir " + directory + options).split(" ")))
        .as(err())
        .isZero();
    return PemFile.read(directory.resolve("operator-ada.pem")).parseCertificates().getFirst();
  }

  @Test
  void aRenewalKeepsTheLimitsAndTheOldSerialNumber() throws Exception {
    PrivateCa.create(directory);
    X509Certificate first = issue(" --clusters wages,orders --read-only");
    assertThat(CertificateLimits.of(issue("")))
        .hasToString("the clusters orders, wages, read-only");
    assertThat(CertificateLimits.of(issue(" --clusters shop")))
        .hasToString("the cluster shop, read-only");
    assertThat(CertificateLimits.of(issue(" --reset-limits"))).isEqualTo(CertificateLimits.NONE);
    assertThat(directory.resolve(PrivateCa.ISSUED))
        .content()
        .contains(CertificateId.of(first).toString());
  }

  @Test
  void aRenewalKeepsTheUseByAServerAndTheValidity() throws Exception {
    PrivateCa.create(directory);
    assertThat(countDays(issue(""))).isEqualTo(365);
    assertThat(issue("").getExtendedKeyUsage()).as("only for a client").hasSize(1);
    var _ = issue(" --server --days 90");

    X509Certificate renewed = issue(" --reset-limits");

    assertThat(renewed.getExtendedKeyUsage()).as("for any use").isNull();
    assertThat(countDays(renewed)).isEqualTo(90);
  }

  private static long countDays(X509Certificate issued) {
    return Duration.between(issued.getNotBefore().toInstant(), issued.getNotAfter().toInstant())
        .toDays();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          issue operator ada --clusters ,      | is not a cluster's name
          issue operator ada --clusters=       | is not a cluster's name
          issue operator ada --clusters a.b    | is not a cluster's name
          issue manager m1 --read-only        | only for operators and clients
          revoke operator ada                 | Serial numbers are in
          revoke operator ada 4G              | is not a serial number
          revoke admin ada 4F                 | write ROLE NAME SERIAL
          revoke operator ada 4F              | needs --yes
          """)
  void aMistakeGetsOneMessage(String arguments, String message) {
    assertThat(run(("cert " + arguments).split(" "))).isEqualTo(2);
    assertThat(err()).contains(message);
  }
}
