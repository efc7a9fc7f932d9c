package dev.primacy.agent.server.tls;

import dev.primacy.core.id.Address;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.PrimacyDatabase;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds out whether this node could verify a server, before a failover depends on it. */
final class ServerVerifier {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Map<Address, ServerCertificate> acceptedByLibpq = new HashMap<>();

  /** What a server has shown. */
  sealed interface Result {}

  record Verified(ServerCertificate certificate) implements Result {}

  /** The certificate's CA and name are right, but its date is not. */
  record Expired(String reason) implements Result {}

  record Refused(String reason) implements Result {}

  record Silent() implements Result {}

  Result verify(LocalServerSettings config, Address server) {
    try {
      ServerCertificate shown =
          new ServerCertificate(
              ServerHandshake.fetchCertificateChain(server),
              CertificateInstaller.read(config.tlsDirectory().rootsFile()));
      Optional<Result> wrong =
          shown
              .findFault(server.host())
              .<Result>map(Refused::new)
              .or(() -> shown.checkValidityDates().map(Expired::new));
      if (wrong.isPresent()) {
        return wrong.get();
      }
      return shown.equals(acceptedByLibpq.get(server))
          ? new Verified(shown)
          : verifyWithLibpq(config, server, shown);
    } catch (IOException e) {
      return new Silent();
    }
  }

  /** The WAL receiver uses libpq, which may be stricter than Java but does not say why. */
  private Result verifyWithLibpq(
      LocalServerSettings config, Address server, ServerCertificate shown) throws IOException {
    ConnInfo plain =
        new ConnInfo(Map.of("host", server.host()))
            .with("port", Integer.toString(server.port()))
            .with("user", config.replication().user())
            .with("dbname", PrimacyDatabase.NAME);
    ConnInfo verifying = plain.withAll(config.tlsDirectory().buildVerifyingOptions());
    // A server that is just starting must not count as one with a wrong certificate.
    if (!isReady(config, plain)) {
      return new Silent();
    }
    if (isReady(config, verifying)) {
      acceptedByLibpq.put(server, shown);
      return new Verified(shown);
    }
    return isReady(config, plain)
        ? new Refused(
            "libpq refuses its certificate (to see why: psql \"%s\")".formatted(verifying.format()))
        : new Silent();
  }

  private static boolean isReady(LocalServerSettings config, ConnInfo server) {
    return ProgramRunner.run(
            List.of(
                config.binaryPath("pg_isready").toString(),
                "--timeout=0",
                "--dbname=" + server.format()),
            "",
            TIMEOUT)
        .succeeded();
  }
}
