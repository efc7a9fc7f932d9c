package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.LosslessText;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps this host's configuration files, certificates and keys while a rewind or a clone replaces
 * its data directory. They are in the agent's state directory meanwhile, so that they also survive
 * a rewind that is interrupted.
 */
public final class HostFileBackup {

  private static final Pattern NAMED_BY_RULE =
      Pattern.compile("(?:^\\s*include\\w*\\s+|[\\s,]@)\"?([^\\s,\"#]+)");

  private final LocalServerSettings config;
  private final Path backup;

  public HostFileBackup(LocalServerSettings config) {
    this.config = config;
    this.backup = AgentFile.HOST_FILES.pathIn(config);
  }

  /** Saves the files of the data directory. If there is none, an earlier backup stays. */
  public void save() throws IOException {
    Path data = config.dataDir();
    if (!(config.directory().inspectContents() instanceof DataDirectory.Contents.Data)) {
      return;
    }
    Path draft = AgentFile.HOST_FILES_DRAFT.pathIn(config);
    DurableFiles.deleteTree(draft);
    DurableFiles.createPrivateDirectories(draft);
    for (Path file : listHostFiles(data)) {
      copy(data.resolve(file), draft.resolve(file));
    }
    for (Path file :
        List.of(config.configFile(), config.hbaFile(), config.directory().autoConfFile())) {
      if (file.startsWith(data) && Files.exists(file)) {
        copy(file.toRealPath(), draft.resolve(data.relativize(file)));
      }
    }
    delete();
    DurableFiles.move(draft, backup);
  }

  /**
   * Removes the saved files from data that are about to be rewound. {@code pg_rewind} fails
   * half-way at a file that it may not write, such as a read-only key.
   */
  public void removeFrom(Path directory) throws IOException {
    remove(directory, listHostFiles(directory));
  }

  /**
   * Puts the saved files in place of another node's. A node without a backup takes over that node's
   * settings and the authorities that it trusts, but never its certificate or keys.
   *
   * @return the saved files to which Primacy has to add its own lines
   */
  public EditedFiles restoreInto(Path copy) throws IOException {
    remove(copy, filterExisting(copy, listTlsFiles(new ConfigurationFiles(config, copy))));
    if (Files.notExists(backup)) {
      return EditedFiles.NONE;
    }
    ConfigurationFiles own = new ConfigurationFiles(config, backup);
    remove(copy, filterExisting(copy, listTlsFiles(own)));
    remove(copy, filterExisting(copy, new ConfigurationFiles(config, copy).included().stream()));
    try (Stream<Path> saved = Files.walk(backup)) {
      for (Path file : saved.skip(1).toList()) {
        copy(file, copy.resolve(backup.relativize(file)));
      }
    }
    return EditedFiles.of(config, backup);
  }

  /** Deletes the backup. Call it when the new data are in place. */
  public void delete() throws IOException {
    DurableFiles.deleteTree(backup);
  }

  /** Returns the files with which a server proves who it is. */
  private Stream<Path> listTlsFiles(ConfigurationFiles files) {
    List<String> names = new ArrayList<>(List.of("server.crt", "server.key"));
    names.addAll(files.listValues("ssl_cert_file", "ssl_key_file"));
    files
        .listValues("krb_server_keyfile")
        .forEach(name -> names.add(name.replaceFirst("^(WR)?FILE:", "")));
    files
        .listValues("ssl_passphrase_command")
        .forEach(command -> names.addAll(List.of(command.split("[\\s'\"<]+"))));
    return resolvePaths(names);
  }

  private SortedSet<Path> listHostFiles(Path directory) throws IOException {
    ConfigurationFiles files = new ConfigurationFiles(config, directory);
    List<Path> all = new ArrayList<>(files.included());
    listTlsFiles(files).forEach(all::add);
    resolvePaths(
            files.listValues("ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", "ssl_dh_params_file"))
        .forEach(all::add);
    resolvePaths(files.listValues("ssl_crl_dir"))
        .forEach(lists -> all.addAll(files.listFiles(lists, ".*\\.(r\\d+|crl|pem)")));
    List<Path> rules =
        new ArrayList<>(List.of(config.hbaFile(), config.dataDir().resolve("pg_ident.conf")));
    resolvePaths(files.listValues("ident_file")).forEach(rules::add);
    for (int i = 0; i < rules.size(); i++) {
      listIncludedFiles(rules.get(i), files).stream()
          .filter(file -> !rules.contains(file))
          .forEach(rules::add);
    }
    all.addAll(rules);
    if (config.source().isConfigured()) {
      // A copy of the other site's data would not contain the adoption marker.
      all.add(AgentFile.ADOPTED.pathIn(config));
    }
    return filterExisting(directory, all.stream());
  }

  /** Returns the files that a file or directory of client rules includes. */
  private static List<Path> listIncludedFiles(Path rules, ConfigurationFiles files) {
    List<Path> named = new ArrayList<>(files.listFiles(rules, ".*\\.conf"));
    files.readLines(rules).stream()
        .filter(line -> !line.strip().startsWith("#"))
        .flatMap(line -> NAMED_BY_RULE.matcher(line).results())
        .flatMap(name -> ConfigurationFiles.resolve(DurableFiles.parentOf(rules), name.group(1)))
        .forEach(named::add);
    return named;
  }

  private Stream<Path> resolvePaths(List<String> names) {
    return names.stream().flatMap(name -> ConfigurationFiles.resolve(config.dataDir(), name));
  }

  /**
   * Returns those files that exist in the directory, relative to it. For a path through a link, it
   * returns the link, and its target if that is in the directory too.
   */
  private SortedSet<Path> filterExisting(Path directory, Stream<Path> files) throws IOException {
    SortedSet<Path> found = new TreeSet<>();
    List<Path> homes =
        List.of(config.dataDir().normalize(), ReplacementPaths.of(config).dataDir().normalize());
    Deque<Path> open = new ArrayDeque<>(files.toList());
    while (!open.isEmpty()) {
      Path file = open.remove();
      Optional<Path> inside =
          homes.stream()
              .filter(home -> file.startsWith(home) && !file.equals(home))
              .map(home -> home.relativize(file))
              .filter(name -> !name.startsWith("pg_wal") && !name.startsWith("pg_tblspc"))
              .findFirst();
      if (inside.isEmpty()) {
        continue;
      }
      Path name = truncateAtFirstLink(directory, inside.get());
      Path here = directory.resolve(name);
      if (Files.exists(here, LinkOption.NOFOLLOW_LINKS)) {
        found.add(name);
      }
      if (Files.isSymbolicLink(here) && Files.exists(here)) {
        open.add(
            config
                .dataDir()
                .resolve(name)
                .resolveSibling(Files.readSymbolicLink(here))
                .resolve(name.relativize(inside.get()))
                .normalize());
      }
    }
    return found;
  }

  private static Path truncateAtFirstLink(Path directory, Path name) {
    int count = 1;
    while (count < name.getNameCount()
        && !Files.isSymbolicLink(directory.resolve(name.subpath(0, count)))) {
      count++;
    }
    return name.subpath(0, count);
  }

  // Directories stay, because they may also hold data.
  private static void remove(Path directory, SortedSet<Path> files) throws IOException {
    for (Path file : files) {
      if (!Files.isDirectory(directory.resolve(file), LinkOption.NOFOLLOW_LINKS)) {
        DurableFiles.delete(directory.resolve(file));
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    DurableFiles.createPrivateDirectories(DurableFiles.parentOf(to));
    if (Files.isSymbolicLink(from)) {
      DurableFiles.deleteTree(to);
      Files.createSymbolicLink(to, Files.readSymbolicLink(from));
      DurableFiles.syncDirectory(DurableFiles.parentOf(to));
    } else if (Files.isDirectory(from)) {
      DurableFiles.createPrivateDirectories(to);
    } else if (Files.isRegularFile(from)) {
      DurableFiles.write(
          to,
          LosslessText.decode(Files.readAllBytes(from)),
          PosixFilePermissions.fromString(Files.isExecutable(from) ? "rwx------" : "rw-------"));
    }
  }
}
