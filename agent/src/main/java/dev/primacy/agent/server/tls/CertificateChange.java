package dev.primacy.agent.server.tls;

import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.util.Optional;

/**
 * Checks parameters that choose another certificate or other CAs. Standbys that refuse the new
 * certificate would keep their present stream, so writes would stop only later, at the next
 * failover.
 */
public final class CertificateChange {

  private CertificateChange() {}

  /** Says why the other nodes could no longer verify this server. */
  public static Optional<String> findProblem(LocalServerSettings before, LocalServerSettings after)
      throws IOException {
    return before.tlsDirectory().isRequired() && findFault(before).isEmpty()
        ? findFault(after)
        : Optional.empty();
  }

  private static Optional<String> findFault(LocalServerSettings config) {
    return ServerTlsSettings.of(config).flatMap(tls -> findFault(tls, config.tls().host()));
  }

  private static Optional<String> findFault(ServerTlsSettings tls, String host) {
    return new ServerCertificate(
            CertificateInstaller.read(tls.certificateFile()),
            tls.listCaFiles().stream()
                .flatMap(file -> CertificateInstaller.read(file).stream())
                .toList())
        .findFault(host)
        .map(fault ->
            ("standbys would refuse this server with %s, because %s; it needs a certificate with its"
                    + " name, from a CA in agent.postgres.tls.ca_file or ssl_ca_file")
                .formatted(tls.certificateFile(), fault));
  }
}
