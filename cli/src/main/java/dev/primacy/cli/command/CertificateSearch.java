package dev.primacy.cli.command;

import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the certificate that allows most, among those that this user may read. */
record CertificateSearch(List<Path> directories, Consumer<String> warnings) {

  /**
   * @param arguments those of the command. If one names a cluster, an agent of that cluster is
   *     preferred, because an agent's certificate reads no other
   */
  TlsFiles openBest(List<String> arguments) throws IOException {
    if (!listReadable("operator-").isEmpty()) {
      return openForRole(CertificateRole.OPERATOR);
    }
    List<Path> found = new ArrayList<>(listReadable("manager-"));
    arguments.forEach(word -> found.addAll(listReadable("agent-" + word + ".")));
    List<Path> agents = listReadable("agent-");
    if (found.isEmpty() && agents.size() > 1) {
      warnings.accept(
          "%s reads only its own cluster; to see another one, add its name to the command"
              .formatted(agents.getFirst()));
    }
    found.addAll(agents);
    found.addAll(listReadable("client-"));
    if (found.isEmpty()) {
      throw new IOException(
          ("the managers need a certificate, and user %s can read none in %s. On a host of the cluster, use sudo."
                  + " Or give a directory with your own (primacy cert issue operator NAME): --certificates DIR")
              .formatted(
                  System.getProperty("user.name"),
                  directories.stream().map(Path::toString).collect(Collectors.joining(" or "))));
    }
    return TlsFiles.open(found.getFirst(), warnings);
  }

  /**
   * Opens the only certificate of this role. If a command chose among several certificates, it
   * might act under the wrong name.
   */
  TlsFiles openForRole(CertificateRole role) throws IOException {
    Path directory =
        directories.stream()
            .filter(each -> !listReadable(each, role.label() + "-").isEmpty())
            .findFirst()
            .orElse(directories.getLast());
    return TlsFiles.open(directory, role, warnings);
  }

  private List<Path> listReadable(String prefix) {
    return directories.stream().flatMap(each -> listReadable(each, prefix).stream()).toList();
  }

  private static List<Path> listReadable(Path directory, String prefix) {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(prefix))
          .filter(file -> file.toString().endsWith(".pem") && Files.isReadable(file))
          .sorted()
          .toList();
    } catch (IOException e) {
      return List.of(); // it does not exist, or belongs to another user
    }
  }
}
