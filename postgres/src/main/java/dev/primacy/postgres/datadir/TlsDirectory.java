package dev.primacy.postgres.datadir;

import dev.primacy.core.id.Address;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of the agent's state that says how this node secures replication. Every connection with
 * the replication password takes its options from here.
 */
public record TlsDirectory(Path path) {
  public static final String VERIFY = "verify-full";

  private static final String OPTIONAL = "optional\n";

  /** Returns the checked copy of the key and the certificate that PostgreSQL presents. */
  public Path certificateFile() {
    return path.resolve("server.pem");
  }

  /** Returns the checked copy of all trusted CAs. */
  public Path rootsFile() {
    return path.resolve("roots.pem");
  }

  /** Returns whether it was ever decided if this node requires TLS. */
  public boolean isDecided() {
    return Files.exists(decisionFile());
  }

  /** Returns whether this node verifies other servers, and admits replication only with TLS. */
  public boolean isRequired() throws IOException {
    return !DurableFiles.read(decisionFile()).orElse(OPTIONAL).equals(OPTIONAL);
  }

  public void setRequired(boolean required) throws IOException {
    Files.createDirectories(path);
    if (DurableFiles.writeIfChanged(decisionFile(), required ? "required\n" : OPTIONAL)) {
      DurableFiles.syncDirectory(DurableFiles.parentOf(path));
    }
  }

  /**
   * Returns whether replication needs TLS even while certificates are not verified, as after an
   * adoption.
   */
  public boolean isEncrypted() {
    return Files.exists(path.resolve("encrypted"));
  }

  public void setEncrypted(boolean always) throws IOException {
    if (always) {
      Files.createDirectories(path);
      DurableFiles.writeIfChanged(path.resolve("encrypted"), "");
      DurableFiles.syncDirectory(DurableFiles.parentOf(path));
    } else {
      DurableFiles.delete(path.resolve("encrypted"));
    }
  }

  boolean verifiesSource() throws IOException {
    return isRequired() || Files.exists(path.resolve("offered"));
  }

  /**
   * Records whether this server offers TLS. If it does, it verifies the other site's servers even
   * before it verifies the nodes of its own cluster.
   */
  public void setOffered(boolean offered) throws IOException {
    if (offered) {
      DurableFiles.writeIfChanged(path.resolve("offered"), "");
    } else {
      DurableFiles.delete(path.resolve("offered"));
    }
  }

  private Path decisionFile() {
    return path.resolve("replication");
  }

  /** Notes whether the date is wrong in a server's certificate, whose CA and name are right. */
  public void recordExpired(Address server, boolean expired) throws IOException {
    if (expired) {
      DurableFiles.writeIfChanged(expiryMarkerFile(server), "");
    } else {
      DurableFiles.delete(expiryMarkerFile(server));
    }
  }

  private Path expiryMarkerFile(Address server) {
    return path.resolve("expired-" + server);
  }

  /** Returns libpq's options for a connection to this server. They always have the same keys. */
  public SortedMap<String, String> buildLibpqOptions(Address server) throws IOException {
    // If the file with the CAs exists, libpq verifies in every mode.
    Path noRoots = path.resolve("none");
    if (!isRequired()) {
      return isEncrypted()
          ? buildLibpqOptions("require", noRoots, "require")
          : buildLibpqOptions("prefer", noRoots, "prefer");
    }
    // A certificate with invalid dates is not verified. libpq cannot ignore only the dates, and
    // commits would wait for ever for a standby that it locks out. Instead, channel binding makes
    // the server prove that it knows the role's secret.
    return Files.exists(expiryMarkerFile(server))
        ? buildLibpqOptions("require", noRoots, "require")
        : buildVerifyingOptions();
  }

  private SortedMap<String, String> buildLibpqOptions(String mode, Path roots, String binding) {
    SortedMap<String, String> options = new TreeMap<>();
    options.put("sslmode", mode);
    options.put("sslrootcert", roots.toString());
    options.put("channel_binding", binding);
    // libpq would look in the home directory, and fail if it may not read that.
    options.put("sslcert", path.resolve("none").toString());
    options.put("gssencmode", "disable"); // Kerberos would be used instead of TLS
    return options;
  }

  public SortedMap<String, String> buildVerifyingOptions() {
    return buildLibpqOptions(VERIFY, rootsFile(), "prefer");
  }
}
