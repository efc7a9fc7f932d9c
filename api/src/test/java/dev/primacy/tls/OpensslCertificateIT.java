package dev.primacy.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands that docs/guides/security.md gives to those who have their own CA. */
class OpensslCertificateIT {

  @ParameterizedTest
  @ValueSource(strings = {"rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256"})
  void readsKeysInTheOlderFormats(String kind, @TempDir Path own) throws Exception {
    String commands =
        "openssl req -x509 -nodes -subj /CN=a -keyout key -out crt -newkey "
            + kind
            + "; openssl pkey -traditional -in key -out older";
    assertThat(new ProcessBuilder("sh", "-ec", commands).directory(own.toFile()).start().waitFor())
        .isZero();
    X509Certificate certificate = PemFile.read(own.resolve("crt")).parseCertificates().get(0);
    Files.writeString(
        own.resolve("copy"),
        PemFile.format(PemFile.read(own.resolve("older")).parsePrivateKeyFor(certificate)));
    assertThat(
            new ProcessBuilder("openssl", "pkey", "-check", "-in", "copy")
                .directory(own.toFile())
                .start()
                .waitFor())
        .isZero();
  }

  @Test
  void theDocumentedCommandsMakeAUsableCertificate(@TempDir Path own) throws Exception {
    String page = Files.readString(Path.of("../docs/guides/security.md"));
    int begin = page.indexOf("umask", page.indexOf("With `openssl`"));
    String commands = page.substring(begin, page.indexOf("```", begin));
    assertThat(new ProcessBuilder("sh", "-ec", commands).directory(own.toFile()).start().waitFor())
        .as(commands)
        .isZero();

    CertificateHolder holder = new CertificateHolder(CertificateRole.MANAGER, "m1");
    SSLContext manager =
        TlsFiles.open(own, holder, System.out::println)
            .createSslContext(Set.of(CertificateRole.MANAGER));
    assertThat(TlsFilesTest.connect(manager, manager)).isEqualTo(holder);

    // The same commands, with the line for a limited certificate.
    Matcher limited =
        Pattern.compile("spiffe://example.com/primacy/read-only/[\\w./]+").matcher(page);
    assertThat(limited.find()).isTrue();
    String forReader = commands.replace(holder.toUri("example.com"), limited.group());
    forReader += "openssl x509 -noout -serial -in m1.crt >serial";
    assertThat(new ProcessBuilder("sh", "-ec", forReader).directory(own.toFile()).start().waitFor())
        .isZero();
    X509Certificate made = PemFile.read(own.resolve("m1.crt")).parseCertificates().get(0);
    assertThat(CertificateLimits.of(made)).hasToString("the clusters orders, wages, read-only");
    assertThat(own.resolve("serial")).hasContent("serial=" + CertificateId.of(made).serial());
  }
}
