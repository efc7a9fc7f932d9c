package dev.primacy.tls;

import dev.primacy.tls.PresentedCertificate.Credential;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;

/** A certificate and its key in two files, which are read again when the certificate changes. */
final class CredentialFiles implements Supplier<Credential> {

  private final Path certificate;
  private final Path key;
  private Credential current;

  CredentialFiles(Path certificate, Path key) throws IOException {
    this.certificate = certificate;
    this.key = key;
    current = readCredential(PemFile.read(certificate).parseCertificates(), key);
  }

  private static Credential readCredential(List<X509Certificate> chain, Path key)
      throws IOException {
    return new Credential(PemFile.read(key).parsePrivateKeyFor(chain.get(0)), chain);
  }

  @Override
  public synchronized Credential get() {
    try {
      List<X509Certificate> chain = PemFile.read(certificate).parseCertificates();
      if (!chain.equals(current.chain())) {
        current = readCredential(chain, key);
      }
      return current;
    } catch (IOException e) {
      return current; // a renewal has replaced only one of the files so far
    }
  }
}
