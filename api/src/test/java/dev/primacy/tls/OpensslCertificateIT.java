package dev.primacy.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands that docs/guides/security.md gives to those who have their own CA. */
class OpensslCertificateIT {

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
        TlsFiles.open(own, holder, System.out::println).context(Set.of(CertificateRole.MANAGER));
    assertThat(TlsFilesTest.connect(manager, manager)).isEqualTo(holder);
  }
}
