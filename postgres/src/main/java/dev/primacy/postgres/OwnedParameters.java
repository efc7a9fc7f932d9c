package dev.primacy.postgres;

import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.ParameterCheck.Refusal;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares configured parameters with what Primacy sets itself. A list from an ordinary {@code
 * postgresql.conf} names many of them. That is no mistake as long as the values agree.
 */
public final class OwnedParameters {

  private static final String SOCKETS = "unix_socket_directories";
  private static final String LISTEN = "listen_addresses";
  // A standby needs one walsender, and a clone needs two.
  private static final int MIN_WAL_SENDERS = 3;

  /** The keys with which operators choose these parameters. */
  private static final Map<String, String> KEYS =
      Map.of(
          LISTEN,
          "agent.postgres.listen",
          "port",
          "agent.postgres.listen",
          SOCKETS,
          "agent.postgres.admin.socket",
          "hba_file",
          "agent.postgres.hba_file",
          "config_file",
          "agent.postgres.config_file",
          "data_directory",
          "agent.postgres.data_dir",
          "synchronous_commit",
          "synchronous.standbys or synchronous.remote_apply",
          OwnedSettings.RESTORE_COMMAND,
          "backup.restore_command",
          OwnedSettings.STANDBY_NAMES,
          "synchronous.standbys");

  private OwnedParameters() {}

  /** Returns the parameters that contradict Primacy. */
  public static List<Refusal> findConflicts(LocalServerSettings config) {
    Map<String, String> owned = listOwnedSettings(config);
    List<Refusal> conflicts = new ArrayList<>();
    config
        .parameters()
        .forEach((name, value) -> {
          String own = owned.get(name);
          if (own == null) {
            refuseIfUnusable(name, value, config).ifPresent(conflicts::add);
          } else if (!isEquivalent(name, value, own)) {
            conflicts.add(
                new Refusal(
                    name,
                    "is set by Primacy itself" + (own.isEmpty() ? "" : ", to '" + own + "'"),
                    KEYS.containsKey(name)
                        ? Refusal.REMOVE_OR + "change " + KEYS.get(name)
                        : Refusal.REMOVE));
          }
        });
    return conflicts;
  }

  /** Returns the settings without the parameters that only repeat what is set elsewhere. */
  public static LocalServerSettings removeFrom(LocalServerSettings config) {
    Map<String, String> owned = listOwnedSettings(config);
    Map<String, String> rest = new TreeMap<>(config.parameters());
    rest.entrySet()
        .removeIf(p ->
            p.getKey().equals(SOCKETS)
                ? !isEquivalent(SOCKETS, p.getValue(), config.admin().socketDir().toString())
                : owned.containsKey(p.getKey()) || isRelativeInclude(p.getKey(), p.getValue()));
    return config.with(rest, config.hba());
  }

  private static Map<String, String> listOwnedSettings(LocalServerSettings config) {
    Map<String, String> owned = OwnedSettings.buildDetachedSettings(config);
    owned.putAll(OwnedSettings.buildCommandLineSettings(config, Integer.MAX_VALUE));
    owned.putAll(new HostOwnedFiles(config).buildRequiredSettings());
    owned.remove("full_page_writes");
    owned.put(OwnedSettings.STANDBY_NAMES, "");
    owned.put("synchronized_standby_slots", "");
    owned.put(SOCKETS, config.admin().socketDir().toString());
    owned.put("hba_file", config.hbaFile().toString());
    owned.put("config_file", config.configFile().toString());
    owned.put("data_directory", config.dataDir().toString());
    return owned;
  }

  private static boolean isEquivalent(String name, String value, String own) {
    return switch (name) {
      case LISTEN ->
          splitList(value).equals(splitList(own))
              || (value.equals("*") && own.equals("0.0.0.0,::"));
      case SOCKETS -> splitList(value).containsAll(splitList(own));
      case "synchronous_commit" -> normalize(value).equals("on") || value.equals(own);
      default -> splitList(value).equals(splitList(own));
    };
  }

  private static List<String> splitList(String list) {
    return Stream.of(list.replace("\"", "").split(","))
        .map(item -> normalize(item.strip()))
        .sorted()
        .toList();
  }

  /** Returns one spelling for values that mean the same. */
  private static String normalize(String value) {
    if (value.startsWith("/")) {
      return value.replaceFirst("^/var/run/", "/run/").replaceFirst("/+$", "");
    }
    String word = value.toLowerCase(Locale.ROOT);
    return switch (word) {
      case "true", "yes", "1" -> "on";
      case "false", "no", "0" -> "off";
      case "*" -> "0.0.0.0";
      case "localhost" -> "127.0.0.1";
      default -> word;
    };
  }

  private static Optional<Refusal> refuseIfUnusable(
      String name, String value, LocalServerSettings config) {
    if (name.equals("wal_level") && value.equalsIgnoreCase("minimal")) {
      return Optional.of(
          new Refusal(
              name, "'minimal' would make standbys impossible", "write replica or logical"));
    }
    if (name.equals("max_wal_senders")
        && value.matches("\\d")
        && Integer.parseInt(value) < MIN_WAL_SENDERS) {
      return Optional.of(
          new Refusal(name, "is too low for standbys and clones", "write 10 or more"));
    }
    if (name.equals("max_replication_slots") && value.equals("0")) {
      return Optional.of(new Refusal(name, "0 would make clones impossible", "write 10 or more"));
    }
    // Debian's postgresql.conf ends with this include_dir line. The line stays in force on hosts
    // that use that file.
    boolean isDebians =
        name.equals("include_dir")
            && value.equals("conf.d")
            && !Files.exists(config.dataDir().resolve(value));
    return isRelativeInclude(name, value) && !isDebians
        ? Optional.of(
            new Refusal(name, "is a relative path", "write the full path, or " + Refusal.REMOVE))
        : Optional.empty();
  }

  private static boolean isRelativeInclude(String name, String value) {
    return name.matches("include(_if_exists|_dir)?") && !value.startsWith("/");
  }
}
