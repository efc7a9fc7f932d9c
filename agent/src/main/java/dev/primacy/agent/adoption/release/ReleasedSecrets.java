package dev.primacy.agent.adoption.release;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the password file and the certificates that the server uses out of Primacy's directories.
 */
record ReleasedSecrets(LocalServerSettings config) {

  private static final Logger LOGGER = LoggerFactory.getLogger(ReleasedSecrets.class);
  private static final String HOST_DIRECTORY = "/etc/primacy/";

  /**
   * Makes the copies, and names them in {@code primacy.conf}.
   *
   * @return the settings that {@code postgresql.auto.conf} needs for them
   */
  Map<String, String> copy() throws IOException {
    Path ownFile = new HostOwnedFiles(config).ownConfFile();
    AutoConf own = AutoConf.parse(DurableFiles.read(ownFile).orElse(""));
    Map<String, String> moved = copyTlsFiles(own.settings());
    if (!moved.isEmpty()) {
      DurableFiles.writeIfChanged(ownFile, own.with(moved).format());
    }
    Map<String, String> inForce = ConfigurationFiles.readEffectiveValues(config);
    Map<String, String> settings = copyTlsFiles(inForce);
    String conninfo = inForce.getOrDefault(OwnedSettings.PRIMARY_CONNINFO, "");
    if (needsPrimacy(conninfo) && !ConnInfo.hasSecret(conninfo)) {
      settings.put(OwnedSettings.PRIMARY_CONNINFO, copyFilesOf(ConnInfo.parse(conninfo)).format());
    }
    // These files are also copied on a primary, which needs them when it becomes a standby.
    for (Path file : List.of(config.passFile(), config.tlsDirectory().rootsFile())) {
      String _ = copySecretFile(file);
    }
    inForce.forEach((name, value) -> {
      if (needsPrimacy(value) && !settings.containsKey(name)) {
        LOGGER.warn(
            "{} names one of Primacy's directories; change it before you remove Primacy", name);
      }
    });
    return settings;
  }

  private Map<String, String> copyTlsFiles(Map<String, String> settings) throws IOException {
    Map<String, String> moved = new TreeMap<>();
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      if (setting.getKey().matches("ssl_\\w+_file") && needsPrimacy(setting.getValue())) {
        moved.put(setting.getKey(), copySecretFile(Path.of(setting.getValue())));
      }
    }
    return moved;
  }

  private ConnInfo copyFilesOf(ConnInfo conninfo) throws IOException {
    Map<String, String> options = new LinkedHashMap<>(conninfo.withoutCascade().parameters());
    // After the release, no agent would keep the IP address up to date.
    options.remove("hostaddr");
    for (Map.Entry<String, String> option : options.entrySet()) {
      if (needsPrimacy(option.getValue())) {
        option.setValue(copySecretFile(Path.of(option.getValue())));
      }
    }
    return new ConnInfo(options);
  }

  private boolean needsPrimacy(String value) {
    String others = value.replace(config.dataDir().toString(), "");
    return others.contains(config.stateDir() + "/") || others.contains(HOST_DIRECTORY);
  }

  /** Returns the path of the copy. Some options name a missing file on purpose. */
  private String copySecretFile(Path file) throws IOException {
    String name =
        file.startsWith(config.stateDir()) ? String.valueOf(file.getFileName()) : toFileName(file);
    Path copy = directory().resolve(name);
    if (Files.exists(file)) {
      DurableFiles.createPrivateDirectories(directory());
      DurableFiles.write(copy, Files.readAllBytes(file));
    }
    return copy.toString();
  }

  private Path directory() throws IOException {
    return chooseDirectory(ReplacementPaths.of(config), Path.of(System.getProperty("user.home")));
  }

  /**
   * The data directory is the last choice: there the replication role can read the key, and a
   * rewind by hand deletes it.
   */
  static Path chooseDirectory(ReplacementPaths paths, Path home) throws IOException {
    Path data = paths.dataDir().toRealPath();
    String name = AgentFile.RELEASED_SECRETS.fileName(String.valueOf(data.getFileName()));
    if (Files.isWritable(DurableFiles.parentOf(data))) {
      return data.resolveSibling(name);
    }
    return Files.isWritable(home) && !home.toRealPath().startsWith(data)
        ? home.resolve(AgentFile.RELEASED_SECRETS.fileName(toFileName(data)))
        : paths.workDirectory().resolve(name);
  }

  private static String toFileName(Path path) {
    return path.toString().substring(1).replace('/', '-');
  }
}
