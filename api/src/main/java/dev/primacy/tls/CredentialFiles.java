package dev.primacy.tls;

import dev.primacy.tls.PresentedCertificate.Credential;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** A certificate and its key in two files, which are read again when the certificate changes. */
public final class CredentialFiles {

  private final Path certificate;
  private final Path key;
  private Credential current;

  private CredentialFiles(Path certificate, Path key) throws IOException {
    this.certificate = certificate;
    this.key = key;
    current = readCredential(PemFile.read(certificate).parseCertificates(), key);
  }

  private static Credential readCredential(List<X509Certificate> chain, Path key)
      throws IOException {
    return new Credential(PemFile.read(key).parsePrivateKeyFor(chain.get(0)), chain);
  }

  private synchronized Credential readIfChanged() {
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

  /** Presents a certificate of any CA, and follows its renewals. */
  public static SSLContext createSslContext(Path certificate, Path key) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {
            new PresentedCertificate(new CredentialFiles(certificate, key)::readIfChanged)
          },
          new TrustManager[0],
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has TLS", e);
    }
  }
}
