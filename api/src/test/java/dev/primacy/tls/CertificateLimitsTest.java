package dev.primacy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CertificateLimitsTest {

  private static final CertificateHolder ADA =
      new CertificateHolder(CertificateRole.OPERATOR, "ada");

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          operator/ada                               | all clusters
          read-only/operator/ada                     | all clusters, read-only
          clusters/wages.orders/client/shop          | the clusters orders, wages
          read-only/clusters/operator/operator/ada   | the cluster operator, read-only
          agent/orders/pg1                           | the cluster orders
          """)
  void theUriNameStatesThem(String path, String limits) throws Exception {
    TestCa.create(directory).issueAndOpen(path);
    Path file = directory.resolve(path.replace('/', '_') + ".pem");
    assertThat(CertificateLimits.of(PemFile.read(file).parseCertificates().get(0)))
        .hasToString(limits);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "operator/ada/read-only",
        "readonly/operator/ada",
        "clusters/operator/ada",
        "clusters/./operator/ada",
        "clusters/Orders/operator/ada",
        "clusters/orders/read-only/operator/ada",
        "read-only/manager/m1",
        "clusters/wages/agent/orders/pg1"
      })
  void aMistakeNeverMeansNoLimit(String path) {
    assertThatThrownBy(() -> TestCa.create(directory).issueAndOpen(path))
        .hasMessageContaining(".pem: the certificate ");
  }

  @Test
  void aProgramThatKnowsNoLimitsFindsNoRole() {
    Pattern older =
        Pattern.compile("spiffe://[^/]+/primacy/(manager|agent|operator|client)/[^/]+(/[^/]+)?");
    assertThat(ADA.toUri("local", CertificateLimits.NONE)).matches(older);
    assertThat(ADA.toUri("local", new CertificateLimits(List.of(), true))).doesNotMatch(older);
    assertThat(ADA.toUri("local", new CertificateLimits(List.of("a"), false))).doesNotMatch(older);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0A4F", "a4f", "00:0a:4f"})
  void aSerialNumberMayBeWrittenAsAnyToolPrintsIt(String serial) {
    assertThat(CertificateId.parse("operator ada " + serial)).hasToString("operator ada 0A4F");
  }
}
