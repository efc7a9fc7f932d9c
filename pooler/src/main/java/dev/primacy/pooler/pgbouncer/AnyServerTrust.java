package dev.primacy.pooler.pgbouncer;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import javax.net.ssl.X509TrustManager;

/** Accepts the certificate of any server, and passes it on. */
record AnyServerTrust(Consumer<X509Certificate> onShown) implements X509TrustManager {

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) {
    onShown.accept(chain[0]);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("this is no server");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
