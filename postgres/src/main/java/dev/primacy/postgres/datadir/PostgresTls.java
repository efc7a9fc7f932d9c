package dev.primacy.postgres.datadir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What a host's configuration says about TLS on PostgreSQL's port.
 *
 * @param host the name or IP address at which the other nodes reach this server
 * @param own the files that {@code agent.postgres.tls} names
 * @param agent the agent's certificate, which PostgreSQL presents if the operator names no other
 * @param caFiles the files with the CAs that may issue the certificate of a node
 */
public record PostgresTls(
    Mode mode, String host, Optional<KeyFiles> own, Optional<KeyFiles> agent, List<Path> caFiles) {
  public static final PostgresTls OFF =
      new PostgresTls(Mode.OFF, "", Optional.empty(), Optional.empty(), List.of());

  public PostgresTls {
    caFiles = List.copyOf(caFiles);
  }

  /** Whether replication needs TLS. */
  public enum Mode {
    /** A new node requires it at once. An existing one does when it has verified all nodes. */
    AUTO,
    /** The server offers TLS, but this node neither requires nor verifies it. */
    OPTIONAL,
    /** Primacy sets nothing that concerns TLS. */
    OFF
  }

  /** A certificate and its private key. They may be in the same file. */
  public record KeyFiles(Path certFile, Path keyFile) {}
}
