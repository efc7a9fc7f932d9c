package dev.primacy.core.document;

import dev.primacy.core.config.Policy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The keys of the document, and the values that each one takes. */
public final class ConfigurationKeys {

  public static final String DELAY = "failover.delay";
  public static final String MAX_LAG_LAST_SEEN = "failover.max_lag_last_seen";
  public static final String MAX_DATA_LOSS = "failover.max_data_loss";
  public static final String MAX_IN_A_ROW = "failover.max_in_a_row";
  public static final String ISOLATION_LIMIT = "failover.isolation_limit";
  public static final String FENCE = "failover.fence";
  public static final String WHEN_DEGRADED = "failover.when_degraded";
  public static final String ANALYZE = "failover.analyze";
  public static final String STANDBYS = "synchronous.standbys";
  public static final String FALLBACK = "synchronous.fallback";
  public static final String REMOTE_APPLY = "synchronous.remote_apply";
  public static final String OTHER_ZONE = "synchronous.other_zone";
  public static final String RESTORE_COMMAND = "backup.restore_command";
  public static final String MAX_ARCHIVE_DELAY = "backup.max_archive_delay";
  public static final String VERIFY_COMMAND = "backup.verify_command";
  public static final String MAX_VERIFY_AGE = "backup.max_verify_age";
  public static final String HISTORY_COPIED_UP_TO = "backup.history_copied_up_to";
  public static final String CLONE_COMMAND = "clone.command";
  public static final String CLONE_FROM = "clone.from";
  public static final String CLONE_MAX_RATE = "clone.max_rate";
  public static final String PREWARM_MAX_RATE = "prewarm.max_rate";
  public static final String SOURCE_HOSTS = "source.hosts";
  public static final String SOURCE_ARCHIVE = "source.archive";
  public static final String SOURCE_SLOT = "source.slot";
  public static final String SOURCE_MAX_DATA_LOSS = "source.max_data_loss";
  public static final String HBA = "hba";
  public static final String IDENT = "ident";

  /** What the key of each parameter begins with. */
  public static final String PARAMETERS = "parameters.";

  /** What the key of each option of initdb begins with. */
  public static final String INITDB = "initdb.";

  public static final List<String> SECTIONS =
      List.of(
          "failover",
          "synchronous",
          "backup",
          "clone",
          "prewarm",
          "source",
          "parameters",
          "initdb");

  private static final int SPARE_WAL_SENDERS = 5;
  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
  private static final Pattern PARAMETER =
      Pattern.compile("parameters(\\.[a-z_][a-z0-9_]{0,62}){1,4}");
  private static final SequencedMap<String, ValueType> TYPES = buildTypes();

  private static final List<Map.Entry<String, String>> OF_PATRONI =
      List.of(
          Map.entry("ttl", DELAY),
          Map.entry("loop_wait", DELAY),
          Map.entry("retry_timeout", DELAY),
          Map.entry("maximum_lag_on_failover", MAX_LAG_LAST_SEEN),
          Map.entry("watchdog", FENCE),
          Map.entry("synchronous_mode", STANDBYS),
          Map.entry("synchronous_node_count", STANDBYS),
          Map.entry("synchronous_mode_strict", FALLBACK),
          Map.entry("create_replica_methods", CLONE_COMMAND),
          Map.entry("archive_command", PARAMETERS + "archive_command"),
          Map.entry("standby_cluster", SOURCE_HOSTS),
          Map.entry("pg_hba", HBA),
          Map.entry("pg_ident", IDENT));

  private ConfigurationKeys() {}

  private static SequencedMap<String, ValueType> buildTypes() {
    SequencedMap<String, ValueType> types = new LinkedHashMap<>();
    types.put(DELAY, ValueType.ofTime(Policy.Times.MIN_DELAY, Duration.ofHours(1)));
    types.put(MAX_LAG_LAST_SEEN, ValueType.ofWords("auto").or(ValueType.SIZE));
    types.put(MAX_DATA_LOSS, ValueType.ofWords("auto").or(ValueType.SIZE));
    types.put(MAX_IN_A_ROW, ValueType.ofNumber(1, 1_000_000));
    types.put(WHEN_DEGRADED, ValueType.SWITCH);
    types.put(ANALYZE, ValueType.SWITCH);
    types.put(
        ISOLATION_LIMIT,
        ValueType.ofWords("never").or(ValueType.ofTime(Policy.MIN_ISOLATION_TIMEOUT, MAX_TIMEOUT)));
    types.put(FENCE, ValueType.ofWords("lease", "watchdog", "command"));
    types.put(STANDBYS, ValueType.ofNumber(0, 100));
    types.put(
        FALLBACK,
        ValueType.ofWords("auto", "never")
            .or(ValueType.ofTime(Duration.ofSeconds(1), MAX_TIMEOUT)));
    types.put(REMOTE_APPLY, ValueType.SWITCH);
    types.put(OTHER_ZONE, ValueType.SWITCH);
    types.put(RESTORE_COMMAND, ValueType.TEXT);
    types.put(MAX_ARCHIVE_DELAY, ValueType.ofTime(Duration.ofSeconds(1), MAX_TIMEOUT));
    types.put(VERIFY_COMMAND, ValueType.TEXT);
    types.put(
        MAX_VERIFY_AGE,
        ValueType.ofWords("never")
            .or(ValueType.ofTime(Duration.ofSeconds(1), Duration.ofDays(365))));
    types.put(HISTORY_COPIED_UP_TO, ValueType.ofNumber(1, 1_000_000));
    types.put(CLONE_COMMAND, ValueType.TEXT);
    types.put(CLONE_FROM, ValueType.ofWords("primary", "standby"));
    types.put(CLONE_MAX_RATE, ValueType.ofWords("unlimited").or(ValueType.RATE));
    types.put(PREWARM_MAX_RATE, ValueType.ofWords("off").or(ValueType.RATE));
    types.put(SOURCE_HOSTS, ValueType.SERVERS);
    types.put(SOURCE_ARCHIVE, ValueType.SWITCH);
    types.put(SOURCE_SLOT, ValueType.SLOT);
    types.put(SOURCE_MAX_DATA_LOSS, ValueType.SIZE);
    types.put(HBA, ValueType.TEXT);
    types.put(IDENT, ValueType.TEXT);
    types.put(INITDB + "encoding", ValueType.ofName("UTF8"));
    for (String locale :
        List.of("locale", "lc_collate", "lc_ctype", "lc_monetary", "lc_numeric", "lc_time")) {
      types.put(INITDB + locale, ValueType.ofName("en_US.UTF-8"));
    }
    types.put(INITDB + "locale_provider", ValueType.ofWords("libc", "icu", "builtin"));
    types.put(INITDB + "icu_locale", ValueType.ofName("en-US"));
    types.put(INITDB + "builtin_locale", ValueType.ofName("C.UTF-8"));
    types.put(INITDB + "text_search_config", ValueType.ofName("english"));
    types.put(INITDB + "wal_segsize", ValueType.WAL_SEGMENT);
    types.put(INITDB + "data_checksums", ValueType.SWITCH);
    return types;
  }

  /** All keys except those of parameters. */
  static List<String> names() {
    return List.copyOf(TYPES.keySet());
  }

  /** Whether the key has a list of lines instead of one value. */
  public static boolean hasLines(String key) {
    return key.equals(HBA) || key.equals(IDENT);
  }

  public static boolean isKeyOrSection(String word) {
    return SECTIONS.contains(word) || typeOf(word).isPresent();
  }

  static Optional<ValueType> typeOf(String key) {
    return PARAMETER.matcher(key).matches()
        ? Optional.of(ValueType.TEXT)
        : Optional.ofNullable(TYPES.get(key));
  }

  /** Says what a command lacks. It may hold a password, so the message does not quote it. */
  static Optional<String> findMissingPlaceholder(String key, String value) {
    String command = value.replace("%%", "");
    if (key.equals(RESTORE_COMMAND) && !(command.contains("%f") && command.contains("%p"))) {
      return Optional.of(
          "needs %f for the name of the file and %p for where to put it, as in: cp /archive/%f \"%p\"");
    }
    if ((key.equals(VERIFY_COMMAND) || key.equals(CLONE_COMMAND)) && !command.contains("%d")) {
      return Optional.of(
          "needs %d for the directory to restore into, as in: pgbackrest --stanza=orders restore --pg1-path=\"%d\"");
    }
    return Optional.empty();
  }

  /** Says why all nodes together must not have a value that PostgreSQL accepts. */
  static Optional<String> describeHarm(String key, String value) {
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
    // The agents judge a relative path, which Debian's postgresql.conf has.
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
    if (SECTIONS.contains(key)) {
      return "is a section; write " + key + ".KEY=VALUE, or in a file KEY: VALUE below it";
    }
    if (key.startsWith(PARAMETERS)) {
      return "is not a name of a parameter; these consist of letters, digits, _ and dots";
    }
    return "there is no such key; "
        + guessIntendedKey(key)
            .map(meant -> "did you mean " + meant + "?")
            .orElseGet(() -> describeValidKeys(key));
  }

  private static Optional<String> guessIntendedKey(String key) {
    if (key.contains("." + PARAMETERS)) {
      return Optional.of(key.substring(key.indexOf(PARAMETERS)));
    }
    String last = key.substring(key.lastIndexOf('.') + 1);
    return OF_PATRONI.stream()
        .filter(e -> e.getKey().equals(last))
        .map(Map.Entry::getValue)
        .findFirst()
        .or(() -> names().stream().filter(name -> ("." + name).endsWith("." + last)).findFirst())
        .or(() -> SpellingSuggestion.findClosest(key, names()))
        .or(() ->
            SpellingSuggestion.findClosest(sectionOf(key), List.of(PARAMETERS))
                .map(meant -> meant + key.substring(sectionOf(key).length())));
  }

  private static String describeValidKeys(String key) {
    List<String> beside = names().stream().filter(name -> name.startsWith(sectionOf(key))).toList();
    return sectionOf(key).isEmpty() || beside.isEmpty()
        ? "if it is a parameter of PostgreSQL, write " + PARAMETERS + key
        : "there are " + String.join(", ", beside);
  }

  /** The first part of a key with its dot; empty if it has only one part. */
  private static String sectionOf(String key) {
    return key.substring(0, key.indexOf('.') + 1);
  }
}
