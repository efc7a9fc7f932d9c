package dev.primacy.agent.server.tls;

import dev.primacy.core.id.Address;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;

/** What another server offers to this node. Finding that out needs no login. */
public enum OfferedTls {
  NONE,
  UNVERIFIED,
  VERIFIED;

  /** Fails if the server does not answer. */
  public static OfferedTls probe(Address server, LocalServerSettings config) throws IOException {
    List<X509Certificate> chain = ServerHandshake.fetchCertificateChain(server);
    if (chain.isEmpty()) {
      return NONE;
    }
    List<X509Certificate> roots = CertificateInstaller.read(config.tlsDirectory().rootsFile());
    return !roots.isEmpty()
            && new ServerCertificate(chain, roots).findFault(server.host()).isEmpty()
        ? VERIFIED
        : UNVERIFIED;
  }
}
