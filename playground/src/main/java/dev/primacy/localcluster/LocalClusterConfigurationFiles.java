package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.DurableFiles;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the configuration files and passwords of a local cluster, in the format of a real
 * installation.
 */
public record LocalClusterConfigurationFiles(LocalClusterLayout plan) {

  private static final String LETTERS = "abcdefghjkmnpqrstuvwxyzABCDEFGHJKMNPQRSTUVWXYZ23456789";
  private static final int PASSWORD_LENGTH = 24;
  private static final List<String> SECRETS =
      List.of("replication", LocalClusterLayout.APPLICATION);

  /** Creates the directories of all managers and nodes, with their files. */
  public void write() throws IOException {
    setMode(Files.createDirectories(plan.directory()), "rwx------");
    for (String name : SECRETS) {
      writeSecret(plan.secretFile(name));
    }
    for (PlannedManager manager : plan.managers()) {
      Files.createDirectories(manager.directory());
      Files.writeString(manager.configFile(), formatConfiguration(manager));
    }
    for (PlannedNode node : plan.nodes()) {
      Files.createDirectories(node.stateDir());
      Files.createDirectories(node.socketDir());
      Files.writeString(node.configFile(), formatConfiguration(node));
    }
  }

  private static void writeSecret(Path file) throws IOException {
    SecureRandom random = new SecureRandom();
    String password =
        random
            .ints(PASSWORD_LENGTH, 0, LETTERS.length())
            .mapToObj(i -> LETTERS.substring(i, i + 1))
            .collect(Collectors.joining());
    Files.createDirectories(file.resolveSibling("."));
    DurableFiles.write(file, password + "\n");
  }

  /**
   * Returns the settings for TLS or for an insecure network. Without TLS, only loopback counts as
   * secure, so a network that was made for this cluster is accepted explicitly.
   */
  private String formatNetworkSettings(Address address) {
    if (plan.hasTls()) {
      return "tls: \"%s\"\n".formatted(plan.tlsDirectory());
    }
    return address.isLoopback() ? "" : "insecure_network: accepted\n";
  }

  private String formatConfiguration(PlannedManager manager) {
    String peers =
        plan.managers().stream()
            .map(peer ->
                "    - {id: %s, api: \"%s\", raft: \"%s\", http: \"%s\"}\n"
                    .formatted(peer.id(), peer.api(), peer.raft(), peer.http()))
            .collect(Collectors.joining());
    return formatNetworkSettings(manager.api())
        + """
        manager:
          id: %s
          data_dir: "%s"
          peers:
        %s\
        """
            .formatted(manager.id(), manager.dataDir(), peers);
  }

  private String formatConfiguration(PlannedNode node) {
    return formatNetworkSettings(node.postgres())
        + """
        agent:
          cluster: %s
          node: %s
          managers: [%s]
          state_dir: "%s"
          http: "%s"
          postgres:
            bin_dir: "%s"
            data_dir: "%s"
            listen: "%s"
            address: "%s"
            admin: {socket: "%s", user: "%s"}
            replication: {password_file: "%s"}
            parameters: {max_connections: "65", shared_buffers: 32MB}
            hba: ["host all all %s scram-sha-256"]
        """
            .formatted(
                plan.cluster(),
                node.id(),
                plan.managerAddresses().stream()
                    .map(Address::toString)
                    .collect(Collectors.joining("\", \"", "\"", "\"")),
                node.stateDir(),
                node.http(),
                plan.binDir(),
                node.dataDir(),
                // A host with a network of its own may get a virtual IP address.
                node.postgres().isLoopback()
                    ? node.postgres()
                    : new Address("0.0.0.0", node.postgres().port()),
                node.postgres(),
                node.socketDir(),
                plan.user().name(),
                plan.secretFile("replication"),
                node.postgres().isLoopback() ? "127.0.0.1/32" : "samenet");
  }

  /**
   * Gives the files to the user that runs the processes. Root keeps the files that it reads or
   * writes later, and the directories above them, so that this user cannot put links in their
   * place.
   */
  void transferOwnership() throws IOException {
    if (plan.user().isCaller()) {
      return;
    }
    UserPrincipal owner =
        plan.directory()
            .getFileSystem()
            .getUserPrincipalLookupService()
            .lookupPrincipalByName(plan.user().name());
    try (Stream<Path> files = Files.walk(plan.directory())) {
      // A directory comes after its content, which its new owner could replace by links.
      for (Path file : files.toList().reversed()) {
        Optional<String> mode = findModeForRoot(file);
        if (mode.isPresent()) {
          setMode(file, mode.get());
        } else {
          if (Files.isDirectory(file)) {
            setMode(file, "rwx------"); // regardless of root's umask
          }
          Files.setOwner(file, owner);
        }
      }
    }
  }

  /** Returns the permissions of a file that root keeps; empty for any other file. */
  private Optional<String> findModeForRoot(Path file) {
    if (plan.secretFile(LocalClusterLayout.APPLICATION).startsWith(file)) {
      return Optional.of(Files.isDirectory(file) ? "rwx--x--x" : "rw-------");
    }
    if (!file.startsWith(plan.tlsDirectory())) {
      return Optional.empty();
    }
    String name = plan.tlsDirectory().relativize(file).toString();
    return switch (name) {
      case "" -> Optional.of("rwxr-xr-x");
      case TlsFiles.ROOTS -> Optional.of("rw-r--r--");
      default ->
          name.matches("(manager|agent|client)-.*") ? Optional.empty() : Optional.of("rw-------");
    };
  }

  private static void setMode(Path file, String mode) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }
}
