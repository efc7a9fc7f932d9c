package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DEBIAN_CLUSTER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.api.v1.ServerFinding;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A cluster of Debian's own tools, which keep its configuration below {@code /etc/postgresql}. They
 * create one when PostgreSQL is installed. They start it at once, at every boot, and after every
 * upgrade of PostgreSQL.
 */
public final class DebianCluster {

  private static final Pattern DATA = Pattern.compile("/var/lib/postgresql/(\\d+)/([^/]+)");

  private static final Path CONFIGURATIONS = Path.of("/etc/postgresql");
  private static final Pattern DATA_SETTING =
      Pattern.compile("(?m)^\\s*data_directory\\s*=?\\s*'([^']+)'");
  private static final Pattern NEVER_STARTED = Pattern.compile("(?m)^\\s*disabled\\b");

  private DebianCluster() {}

  /** Finds the clusters with this data directory that Debian's tools would start or stop. */
  public static List<ServerFinding> review(Path dataDir) throws IOException {
    return review(dataDir, CONFIGURATIONS);
  }

  static List<ServerFinding> review(Path dataDir, Path configurations) throws IOException {
    if (!Files.isDirectory(configurations)) {
      return List.of();
    }
    // The files are VERSION/NAME/postgresql.conf.
    List<Path> files;
    try (Stream<Path> found =
        Files.find(configurations, 3, (file, _) -> file.endsWith("postgresql.conf"))) {
      files = found.sorted().toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    List<ServerFinding> findings = new ArrayList<>();
    for (Path file : files) {
      Path start = file.resolveSibling("start.conf");
      if (isFor(dataDir, file) && !isDisabled(start)) {
        String name = configurations.relativize(file.getParent()).toString();
        findings.add(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_DEBIAN_CLUSTER)
                .setName(name)
                .setCause(start.toString())
                .build());
      }
    }
    return List.copyOf(findings);
  }

  private static boolean isFor(Path dataDir, Path configuration) throws IOException {
    Matcher setting = DATA_SETTING.matcher(Files.readString(configuration, ISO_8859_1));
    Path data = setting.find() ? Path.of(setting.group(1)) : Path.of("/");
    return Files.exists(data) && Files.exists(dataDir) && Files.isSameFile(data, dataDir);
  }

  private static boolean isDisabled(Path start) throws IOException {
    return Files.exists(start) && NEVER_STARTED.matcher(Files.readString(start)).find();
  }

  /**
   * Says how to make room for a new node if the data directory contains such a cluster; otherwise
   * an empty text.
   */
  public static String howToDelete(Path dataDir) {
    Matcher path = DATA.matcher(dataDir.toString());
    return path.matches()
        ? "; if these are the empty data that Debian creates with PostgreSQL, delete them: sudo"
            + " pg_dropcluster --stop %s %s".formatted(path.group(1), path.group(2))
        : "";
  }
}
