package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;

/**
 * Passes the operator's settings and client rules on to a clone of adopted data that has none of
 * its own. They are not in the cluster's configuration, and a base backup lacks the files outside
 * the data directory. So each server keeps copies of those inside.
 */
public record InheritedFiles(LocalServerSettings config) {
  private static final Pattern OF_ONE_SERVER =
      Pattern.compile(
          "data_directory|(hba|ident|hosts|external_pid|promote_trigger)_file|port|primary_.*|restore_command"
              + "|recovery_(target.*|min_apply_delay)|synchron(ous_standby_names|ized_standby_slots)");

  private static final Pattern OF_ONE_SITE =
      Pattern.compile(
          "ssl(_.*(file|dir|command))?|archive_(mode|command|library|cleanup_command)|recovery_end_command|listen_addresses|unix_socket_.*|log_directory|cluster_name|sync_replication_slots");

  /**
   * Merges the settings in the copy of a source without Primacy into one file, without those that
   * name its paths, addresses or archive.
   */
  public void rewriteForeignSettings(Path copy) throws IOException {
    SortedMap<String, String> settings =
        new ConfigurationFiles(config, copy, true).readOperatorSettings();
    settings.keySet().removeIf(OF_ONE_SERVER.asMatchPredicate().or(OF_ONE_SITE.asMatchPredicate()));
    settings.put(
        "wal_log_hints",
        "on"); // the data may have no checksums, and pg_rewind needs one of the two
    DurableFiles.write(copy.resolve("postgresql.conf"), HostOwnedFiles.formatSettings(settings));
    if (Files.notExists(copy.resolve("pg_ident.conf"))) {
      DurableFiles.write(copy.resolve("pg_ident.conf"), "");
    }
  }

  /** Updates the copies. */
  void save(ConfigurationFiles files) throws IOException {
    SortedMap<String, String> settings = files.readOperatorSettings();
    settings.keySet().removeIf(OF_ONE_SERVER.asMatchPredicate());
    settings.keySet().removeAll(config.directory().readAutoConf().settings().keySet());
    save(
        AgentFile.INHERITED_SETTINGS, config.configFile(), HostOwnedFiles.formatSettings(settings));
    save(
        AgentFile.INHERITED_HBA,
        config.hbaFile(),
        new AutoConf(files.readLines(config.hbaFile())).format());
    Path maps =
        files.findOperatorValue("ident_file").map(config.dataDir()::resolve).orElse(identFile());
    save(AgentFile.INHERITED_IDENT, maps, new AutoConf(files.readLines(maps)).format());
  }

  private void save(AgentFile file, Path original, String text) throws IOException {
    if (original.startsWith(config.dataDir())) {
      DurableFiles.delete(file.pathIn(config));
    } else {
      DurableFiles.writeIfChanged(file.pathIn(config), text);
    }
  }

  /** Gives this host the files that it lacks, from the copy of another node's data. */
  void putMissing(Path copy, EditedFiles edited) throws IOException {
    if (edited.configFile().isEmpty()) {
      put(copy, config.configFile(), AgentFile.INHERITED_SETTINGS, "postgresql.conf");
      put(copy, identFile(), AgentFile.INHERITED_IDENT, "pg_ident.conf");
    }
    if (edited.hbaFile().isEmpty()) {
      put(copy, config.hbaFile(), AgentFile.INHERITED_HBA, "pg_hba.conf");
    }
  }

  private void put(Path copy, Path own, AgentFile inherited, String usual) throws IOException {
    boolean inside = own.startsWith(config.dataDir());
    Optional<String> text =
        DurableFiles.read(
            copy.resolve(Files.exists(inherited.pathIn(copy)) ? inherited.path() : usual));
    if (text.isPresent() && (inside || Files.notExists(own))) {
      DurableFiles.writeIfChanged(
          inside ? copy.resolve(usual) : own,
          inherited.equals(AgentFile.INHERITED_SETTINGS)
              ? removeServerSpecificSettings(AutoConf.parse(text.get())).format()
              : text.get());
    }
  }

  /** Returns the {@code ALTER SYSTEM} settings with which a copy begins on this host. */
  public static AutoConf chooseAlterSystemSettings(DataDirectory copy, EditedFiles edited)
      throws IOException {
    return edited.autoConf().isEmpty() && AdoptionMarkerFile.read(copy.path()).isPresent()
        ? removeServerSpecificSettings(copy.readAutoConf())
            .without(List.of(HostOwnedFiles.LISTEN, HostOwnedFiles.SOCKETS))
        : edited.readAlterSystemSettings();
  }

  private static AutoConf removeServerSpecificSettings(AutoConf file) {
    return file.without(
        file.settings().keySet().stream().filter(OF_ONE_SERVER.asMatchPredicate()).toList());
  }

  private Path identFile() {
    return config.configFile().resolveSibling("pg_ident.conf");
  }
}
