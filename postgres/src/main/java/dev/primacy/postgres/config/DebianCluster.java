package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DEBIAN_CLUSTER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A cluster of Debian's own tools, which keep its configuration below {@code /etc/postgresql}. They
 * create one when PostgreSQL is installed. They start it at once, at every boot, and after every
 * upgrade of PostgreSQL.
 *
 * @param directory its configuration
 * @param name such as {@code 15/main}
 */
public record DebianCluster(Path directory, String name) {

  private static final Pattern DATA = Pattern.compile("/var/lib/postgresql/(\\d+)/([^/]+)");

  private static final Path CONFIGURATIONS = Path.of("/etc/postgresql");
  private static final Pattern DATA_SETTING =
      Pattern.compile("(?m)^\\s*data_directory\\s*=?\\s*'([^']+)'");
  private static final Pattern START_MODE =
      Pattern.compile("(?m)^[ \\t]*(?=(auto|manual|disabled)\\b)");
  // This text is inserted before the former start mode, which thereby becomes a comment.
  private static final String DISABLED = "disabled # by Primacy; after a release: ";

  /** Finds the clusters with this data directory that Debian's tools would start or stop. */
  public static List<ServerFinding> review(Path dataDir) throws IOException {
    return review(dataDir, CONFIGURATIONS);
  }

  static List<ServerFinding> review(Path dataDir, Path configurations) throws IOException {
    List<ServerFinding> findings = new ArrayList<>();
    for (DebianCluster cluster : of(dataDir, configurations)) {
      if (!cluster.isDisabled()) {
        findings.add(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_DEBIAN_CLUSTER)
                .setName(cluster.name())
                .setCause(cluster.startConfFile().toString())
                .build());
      }
    }
    return List.copyOf(findings);
  }

  /** Returns the clusters with this data directory, even if it is missing at present. */
  public static List<DebianCluster> of(Path dataDir) throws IOException {
    return of(dataDir, CONFIGURATIONS);
  }

  private static List<DebianCluster> of(Path dataDir, Path configurations) throws IOException {
    List<DebianCluster> clusters = new ArrayList<>();
    for (Path directory :
        listEntries(configurations).flatMap(DebianCluster::listEntries).toList()) {
      if (isFor(dataDir, directory.resolve("postgresql.conf"))) {
        clusters.add(new DebianCluster(directory, configurations.relativize(directory).toString()));
      }
    }
    return List.copyOf(clusters);
  }

  /** The clusters of other users may be closed to the agent. */
  private static Stream<Path> listEntries(Path directory) {
    return Stream.ofNullable(directory.toFile().list())
        .flatMap(Stream::of)
        .sorted()
        .map(directory::resolve);
  }

  private static boolean isFor(Path dataDir, Path configuration) throws IOException {
    if (!Files.isReadable(configuration)) {
      return false;
    }
    Matcher setting = DATA_SETTING.matcher(Files.readString(configuration, ISO_8859_1));
    Path data = setting.find() ? Path.of(setting.group(1)) : configuration.resolveSibling("pgdata");
    return data.equals(dataDir)
        || (Files.exists(data) && Files.exists(dataDir) && Files.isSameFile(data, dataDir));
  }

  public String unitName() {
    return "postgresql@" + name.replace('/', '-') + ".service";
  }

  public Path startConfFile() {
    return directory.resolve("start.conf");
  }

  /** Returns {@code auto}, {@code manual} or {@code disabled}. */
  public String readStartMode() throws IOException {
    Matcher mode = START_MODE.matcher(readStartFile());
    return mode.find() ? mode.group(1) : "manual";
  }

  public boolean isDisabled() throws IOException {
    return readStartMode().equals("disabled");
  }

  /** Keeps Debian's tools from starting the server. A running one does not notice it. */
  public void disable() throws IOException {
    String text = readStartFile();
    Matcher mode = START_MODE.matcher(text);
    if (!isDisabled()) {
      writeStartFile(mode.find() ? mode.replaceFirst(DISABLED) : DISABLED + "manual\n" + text);
    }
  }

  /** Undoes {@link #disable}. What an operator has disabled stays so. */
  public void restoreStartMode() throws IOException {
    String text = readStartFile();
    if (text.contains(DISABLED)) {
      writeStartFile(text.replace(DISABLED, ""));
    }
  }

  private String readStartFile() throws IOException {
    return DurableFiles.read(startConfFile()).orElse("auto\n");
  }

  /**
   * Writes the file so that all users can read it, because any user may run {@code pg_lsclusters}.
   */
  private void writeStartFile(String text) throws IOException {
    DurableFiles.write(startConfFile(), text, PosixFilePermissions.fromString("rw-r--r--"));
  }

  /**
   * Says how to make room for a new node if the data directory contains such a cluster; otherwise
   * an empty text.
   */
  public static String describeHowToDelete(Path dataDir) {
    Matcher path = DATA.matcher(dataDir.toString());
    return path.matches()
        ? "; if these are the empty data that Debian creates with PostgreSQL, delete them: sudo"
            + " pg_dropcluster --stop %s %s".formatted(path.group(1), path.group(2))
        : "";
  }
}
