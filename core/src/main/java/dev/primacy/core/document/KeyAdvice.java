package dev.primacy.core.document;

import static dev.primacy.core.config.ConfigurationKeys.BACKUP_RESTORE_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.BACKUP_VERIFY_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.CLONE_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_DELAY;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_FENCE;
import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_MAX_LAG_LAST_SEEN;
import static dev.primacy.core.config.ConfigurationKeys.HBA;
import static dev.primacy.core.config.ConfigurationKeys.IDENT;
import static dev.primacy.core.config.ConfigurationKeys.PARAMETERS;
import static dev.primacy.core.config.ConfigurationKeys.SOURCE_HOSTS;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_FALLBACK;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_STANDBYS;

import dev.primacy.core.config.ConfigurationKeys;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells an operator what is wrong with a key or its value, where the key's type cannot tell. */
public final class KeyAdvice {

  private static final int SPARE_WAL_SENDERS = 5;

  private static final List<Map.Entry<String, String>> OF_PATRONI =
      List.of(
          Map.entry("ttl", FAILOVER_DELAY.name()),
          Map.entry("loop_wait", FAILOVER_DELAY.name()),
          Map.entry("retry_timeout", FAILOVER_DELAY.name()),
          Map.entry("maximum_lag_on_failover", FAILOVER_MAX_LAG_LAST_SEEN.name()),
          Map.entry("watchdog", FAILOVER_FENCE.name()),
          Map.entry("synchronous_mode", SYNCHRONOUS_STANDBYS.name()),
          Map.entry("synchronous_node_count", SYNCHRONOUS_STANDBYS.name()),
          Map.entry("synchronous_mode_strict", SYNCHRONOUS_FALLBACK.name()),
          Map.entry("synchronous_cross_site", ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE.name()),
          Map.entry("create_replica_methods", CLONE_COMMAND.name()),
          Map.entry("archive_command", PARAMETERS + "archive_command"),
          Map.entry("standby_cluster", SOURCE_HOSTS.name()),
          Map.entry("pg_hba", HBA.name()),
          Map.entry("pg_ident", IDENT.name()));

  // A former primary archives its WAL as a standby, standbys check the certificate of any node, and
  // the agent sets the last two when it starts the server.
  private static final Pattern SAME_IN_EACH_ROLE =
      Pattern.compile(
          "parameters\\.(archive_(command|library)|ssl.*|include.*|fsync|full_page_writes)");

  private KeyAdvice() {}

  /** Says what a command lacks. It may hold a password, so the message does not quote it. */
  static Optional<String> findMissingPlaceholder(String key, String value) {
    String command = value.replace("%%", "");
    if (key.equals(BACKUP_RESTORE_COMMAND.name())
        && !(command.contains("%f") && command.contains("%p"))) {
      return Optional.of(
          "needs %f for the name of the file and %p for where to put it, as in: cp /archive/%f \"%p\"");
    }
    if ((key.equals(BACKUP_VERIFY_COMMAND.name()) || key.equals(CLONE_COMMAND.name()))
        && !command.contains("%d")) {
      return Optional.of(
          "needs %d for the directory to restore into, as in: pgbackrest --stanza=orders restore --pg1-path=\"%d\"");
    }
    return Optional.empty();
  }

  /** Says why a value that PostgreSQL accepts must not be set on all nodes at once. */
  static Optional<String> describeHarm(String key, String value) {
    String common = ConfigurationKeys.toCommonKey(key);
    if (!common.equals(key)) {
      return SAME_IN_EACH_ROLE.matcher(common).matches()
          ? Optional.of("cannot depend on the role; write it as " + common)
          : describeHarm(common, value);
    }
    if (value.matches("0+ *[a-z]*")) {
      return Optional.empty();
    }
    if (isParameter(key, "recovery_min_apply_delay")) {
      return Optional.of(
          "on all standbys, it would stop writes for that long after a failover; set it in the file of one host");
    }
    if (isParameter(key, "pre_auth_delay", "post_auth_delay")) {
      return Optional.of("would make all servers look frozen; remove it");
    }
    if (isParameter(key, "wal_sender_timeout", "wal_receiver_timeout", "tcp_user_timeout")
        && value.matches("\\d{1,3} *(ms)?")) {
      return Optional.of(
          "is less than a second, so standbys would keep losing their connections; write a duration such as 60s");
    }
    // Only an absolute path is refused here. The agents check a relative path, such as the one in
    // Debian's postgresql.conf.
    if (isParameter(key, "include", "include_if_exists", "include_dir") && value.startsWith("/")) {
      return Optional.of(
          "would bring unchecked settings to all nodes at once; write them here, or include them in the hosts' files");
    }
    return Optional.empty();
  }

  /** Says so if {@code max_wal_senders} is set, and leaves too few spare connections. */
  public static Optional<String> adviseOnWalSenders(Map<String, String> parameters, int standbys) {
    String value = parameters.getOrDefault("max_wal_senders", "");
    int needed = standbys + SPARE_WAL_SENDERS;
    return value.matches("\\d{1,6}") && Integer.parseInt(value) < needed
        ? Optional.of(
            "is %s, but clones and the agents need %d more than the standbys and backups; write %d or more"
                .formatted(value, SPARE_WAL_SENDERS, Math.max(10, needed)))
        : Optional.empty();
  }

  private static boolean isParameter(String key, String... names) {
    return Stream.of(names).anyMatch(name -> key.equals(PARAMETERS + name));
  }

  /** Says what to write instead of a key that has no type. */
  static String explainUnknownKey(String key) {
    if (ConfigurationKeys.isSection(key)) {
      return "is a section; write " + key + ".KEY=VALUE, or in a file KEY: VALUE below it";
    }
    if (ConfigurationKeys.toCommonKey(key).startsWith(PARAMETERS)) {
      return "is not a name of a parameter; these consist of letters, digits, _ and dots";
    }
    return "there is no such key; "
        + guessIntendedKey(key)
            .map(meant -> "did you mean " + meant + "?")
            .orElseGet(() -> describeValidKeys(key));
  }

  private static Optional<String> guessIntendedKey(String key) {
    String ours =
        key.replaceFirst("^(?:postgresql\\.)?(?:pg_)?(\\w+)_replica\\b", "$1_standby")
            .replaceFirst("^(?:postgresql\\.)?(?:pg_)?(\\w+_primary)\\b", "$1");
    if (ConfigurationKeys.isKeyOrSection(ours)) {
      return Optional.of(ours);
    }
    if (key.contains("." + PARAMETERS)) {
      return Optional.of(key.substring(key.indexOf(PARAMETERS)));
    }
    String last = key.substring(key.lastIndexOf('.') + 1);
    return OF_PATRONI.stream()
        .filter(e -> e.getKey().equals(last))
        .map(Map.Entry::getValue)
        .findFirst()
        .or(() ->
            ConfigurationKeys.names().stream()
                .filter(name -> ("." + name).endsWith("." + last))
                .findFirst())
        .or(() -> SpellingSuggestion.findClosest(key, ConfigurationKeys.names()))
        .or(() ->
            SpellingSuggestion.findClosest(sectionOf(key), List.of(PARAMETERS))
                .map(meant -> meant + key.substring(sectionOf(key).length())));
  }

  private static String describeValidKeys(String key) {
    List<String> beside =
        ConfigurationKeys.names().stream().filter(name -> name.startsWith(sectionOf(key))).toList();
    return sectionOf(key).isEmpty() || beside.isEmpty()
        ? "if it is a parameter of PostgreSQL, write " + PARAMETERS + key
        : "there are " + String.join(", ", beside);
  }

  /** The first part of a key with its dot; empty if it has only one part. */
  private static String sectionOf(String key) {
    return key.substring(0, key.indexOf('.') + 1);
  }
}
