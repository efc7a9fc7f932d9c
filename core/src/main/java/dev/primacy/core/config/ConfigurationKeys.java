package dev.primacy.core.config;

import static dev.primacy.core.config.ValueType.LINES;
import static dev.primacy.core.config.ValueType.RATE;
import static dev.primacy.core.config.ValueType.SERVERS;
import static dev.primacy.core.config.ValueType.SIZE;
import static dev.primacy.core.config.ValueType.SLOT;
import static dev.primacy.core.config.ValueType.SWITCH;
import static dev.primacy.core.config.ValueType.TEXT;
import static dev.primacy.core.config.ValueType.WAL_SEGMENT;
import static dev.primacy.core.config.ValueType.ofEnum;
import static dev.primacy.core.config.ValueType.ofFallback;
import static dev.primacy.core.config.ValueType.ofName;
import static dev.primacy.core.config.ValueType.ofNumber;
import static dev.primacy.core.config.ValueType.ofTime;
import static dev.primacy.core.config.ValueType.ofWords;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Declares each key of a cluster's configuration: its name, type, default, field and text. Parsing,
 * printing, the defaults of the records and the tables of docs/reference/cluster-configuration.md
 * all follow from these declarations, in their order.
 *
 * <p>A new key also needs a field that is named after it, both in a record of this package and in
 * {@code policy.proto}. The record takes its value with {@link KeyValues#get}, and {@code
 * ConfigurationMapper} converts it. {@code ConfigurationMapperTest} says which of these is missing.
 * The Raft log stores the field, so entries that set it need a higher feature level in {@code
 * EntryCodec.levelOf}.
 *
 * <p>A default must not use a constant of those records, because their constants are made from the
 * defaults.
 */
public final class ConfigurationKeys {

  /** What the key of each parameter of PostgreSQL begins with. These keys are not declared. */
  public static final String PARAMETERS = "parameters.";

  /** What the key of each option of initdb begins with. */
  public static final String INITDB = "initdb.";

  /** An idle standby reports twice a second, and must not count as silent in between. */
  public static final Duration MIN_FAILOVER_DELAY = Duration.ofSeconds(1);

  /**
   * Managers answer an agent about once a second, but not while they elect a leader. A shorter
   * limit would stop primaries that are not isolated.
   */
  static final Duration MIN_ISOLATION_LIMIT = Duration.ofSeconds(5);

  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
  private static final Pattern PARAMETER =
      Pattern.compile("parameters(_primary|_standby)?(\\.[a-z_][a-z0-9_]{0,62}){1,4}");
  private static final Pattern ROLE =
      Pattern.compile("^(parameters|hba|ident)_(?:primary|standby)\\b");
  private static final List<ConfigurationKey<?>> ALL = new ArrayList<>();

  /**
   * The default allows for virtual machines, which stall for seconds, for example in a live
   * migration.
   */
  public static final ConfigurationKey<Duration> FAILOVER_DELAY =
      define(
          "failover.delay",
          ofTime(MIN_FAILOVER_DELAY, Duration.ofHours(1)),
          Duration.ofSeconds(5),
          c -> c.policy().times().failoverDelay(),
          "[how long](../guides/failover-settings.md) to wait for a primary that does not "
              + "respond, before a failover. On physical hosts, take `1200ms`");

  public static final ConfigurationKey<Optional<Long>> FAILOVER_MAX_LAG_LAST_SEEN =
      define(
          "failover.max_lag_last_seen",
          SIZE.withWordForEmpty("auto"),
          Optional.empty(),
          c -> c.policy().loss().maxLagLastSeen(),
          "how far the best standby may have been behind, like Patroni's "
              + "`maximum_lag_on_failover`");

  public static final ConfigurationKey<Optional<Long>> FAILOVER_MAX_DATA_LOSS =
      define(
          "failover.max_data_loss",
          SIZE.withWordForEmpty("auto"),
          Optional.empty(),
          c -> c.policy().loss().maxDataLoss(),
          "the strict limit on data loss (RPO), which also counts what the primary may have "
              + "written since it was last seen");

  public static final ConfigurationKey<Integer> FAILOVER_MAX_IN_A_ROW =
      define(
          "failover.max_in_a_row",
          ofNumber(1, 1_000_000),
          5,
          c -> c.policy().budget().maxInARow(),
          "how many failovers in a row happen [without a "
              + "delay](detection.md#after-too-many-failovers)");

  public static final ConfigurationKey<Boolean> FAILOVER_WHEN_DEGRADED =
      define(
          "failover.when_degraded",
          SWITCH,
          true,
          c -> c.policy().failoverWhenDegraded(),
          "whether the managers [replace a primary that still "
              + "runs](detection.md#leaving-a-running-primary), but has a slow volume or network, has "
              + "a hung tablespace, or refuses clients");

  public static final ConfigurationKey<Boolean> FAILOVER_ANALYZE =
      define(
          "failover.analyze",
          SWITCH,
          true,
          c -> c.policy().failoverAnalyze(),
          "whether a new primary [restores the counters of "
              + "autovacuum](postgresql.md#autovacuum-after-a-promotion), also after a switchover");

  public static final ConfigurationKey<Optional<Duration>> FAILOVER_ISOLATION_LIMIT =
      define(
          "failover.isolation_limit",
          ofTime(MIN_ISOLATION_LIMIT, MAX_TIMEOUT).withWordForEmpty("never"),
          Optional.of(Duration.ofSeconds(30)),
          c -> c.policy().isolationLimit(),
          "how long [an isolated primary](configuration.md#reads-on-an-isolated-primary) serves "
              + "reads");

  public static final ConfigurationKey<LossPolicy.Fence> FAILOVER_FENCE =
      define(
          "failover.fence",
          ofEnum(LossPolicy.Fence.class),
          LossPolicy.Fence.LEASE,
          c -> c.policy().loss().fence(),
          "the weakest [fence](../guides/fencing.md) that a failover accepts when it may lose "
              + "commits");

  public static final ConfigurationKey<Integer> SYNCHRONOUS_STANDBYS =
      define(
          "synchronous.standbys",
          ofNumber(0, 100),
          1,
          c -> c.policy().synchronousStandbys(),
          "how many standbys must flush a commit; with `0`, a failover can lose commits");

  public static final ConfigurationKey<AsyncFallbackPolicy> SYNCHRONOUS_FALLBACK =
      define(
          "synchronous.fallback",
          ofFallback(ofTime(Duration.ofSeconds(1), MAX_TIMEOUT)),
          new AsyncFallbackPolicy.BySize(),
          c -> c.policy().synchronousFallback(),
          "how long commits wait for missing standbys, before they fall back to asynchronous "
              + "replication");

  public static final ConfigurationKey<Boolean> SYNCHRONOUS_REMOTE_APPLY =
      define(
          "synchronous.remote_apply",
          SWITCH,
          false,
          c -> c.policy().remoteApply(),
          "whether commits of new sessions also wait for the replay");

  public static final ConfigurationKey<Boolean> SYNCHRONOUS_OTHER_ZONE =
      define(
          "synchronous.other_zone",
          SWITCH,
          false,
          c -> c.policy().otherZone(),
          "whether commits wait only for standbys outside the primary's "
              + "[zone](../guides/zones.md)");

  public static final ConfigurationKey<Optional<String>> BACKUP_RESTORE_COMMAND =
      defineOptional(
          "backup.restore_command",
          TEXT.toOptional(),
          Optional.empty(),
          c -> c.postgres().backup().restoreCommand(),
          "copies the file `%f` from the WAL archive to the path `%p`. PostgreSQL's own "
              + "`restore_command` stays empty");

  public static final ConfigurationKey<Duration> BACKUP_MAX_ARCHIVE_DELAY =
      define(
          "backup.max_archive_delay",
          ofTime(Duration.ofSeconds(1), MAX_TIMEOUT),
          Duration.ofMinutes(5),
          c -> c.postgres().backup().maxArchiveDelay(),
          "`primacy check` fails if a file waits longer for the archiver, or a standby cluster "
              + "lags longer");

  public static final ConfigurationKey<Optional<String>> BACKUP_VERIFY_COMMAND =
      defineOptional(
          "backup.verify_command",
          TEXT.toOptional(),
          Optional.empty(),
          c -> c.postgres().backup().verifyCommand(),
          "restores the newest backup into the directory `%d`, and its tablespaces below `%t`, "
              + "to [verify it](../guides/backups.md)");

  public static final ConfigurationKey<Optional<Duration>> BACKUP_MAX_VERIFY_AGE =
      define(
          "backup.max_verify_age",
          ofTime(Duration.ofSeconds(1), Duration.ofDays(365)).withWordForEmpty("never"),
          Optional.empty(),
          c -> c.postgres().backup().maxVerifyAge(),
          "`primacy check` fails if the last successful verification is older");

  public static final ConfigurationKey<Integer> BACKUP_HISTORY_COPIED_UP_TO =
      defineOptional(
          "backup.history_copied_up_to",
          ofNumber(1, 1_000_000),
          0,
          c -> c.postgres().backup().historyCopiedUpTo(),
          "the last [skipped timeline](../guides/archive.md#timelines) whose history file you "
              + "have copied for `pg_receivewal`");

  public static final ConfigurationKey<Optional<String>> CLONE_COMMAND =
      defineOptional(
          "clone.command",
          TEXT.toOptional(),
          Optional.empty(),
          c -> c.postgres().cloning().command(),
          "restores a backup into the directory `%d`, to [make a "
              + "standby](../guides/standbys.md). If it fails, a server is copied");

  public static final ConfigurationKey<CloneSettings.From> CLONE_FROM =
      define(
          "clone.from",
          ofEnum(CloneSettings.From.class),
          CloneSettings.From.PRIMARY,
          c -> c.postgres().cloning().from(),
          "whether `pg_basebackup` copies the `primary` or a `standby`, if no standby has the "
              + "tag `clone_source`");

  public static final ConfigurationKey<Optional<Long>> CLONE_MAX_RATE =
      define(
          "clone.max_rate",
          RATE.withWordForEmpty("unlimited"),
          Optional.empty(),
          c -> c.postgres().cloning().maxRate(),
          "how much `pg_basebackup` copies in a second");

  /** The default leaves more than half of a disk with 125 MB/s and 3,000 IOPS to replication. */
  public static final ConfigurationKey<Long> PREWARM_MAX_RATE =
      define(
          "prewarm.max_rate",
          RATE.withWord("off", 0L),
          50L << 20,
          c -> c.postgres().prewarmMaxRate(),
          "how much a standby reads in a second to [warm its "
              + "cache](../guides/switchover.md#the-target-prewarms-first)");

  public static final ConfigurationKey<List<String>> SOURCE_HOSTS =
      defineOptional(
          "source.hosts",
          SERVERS,
          List.of(),
          c -> c.postgres().source().hosts(),
          "the PostgreSQL servers of the other site. A cluster that is created with a source is "
              + "a standby cluster");

  public static final ConfigurationKey<Boolean> SOURCE_ARCHIVE =
      defineOptional(
          "source.archive",
          SWITCH,
          false,
          c -> c.postgres().source().archive(),
          "with `true`, a standby cluster always uses `backup.restore_command`, and follows "
              + "later timelines in the archive. Otherwise it does so only while its source does not "
              + "answer, and stays on its timeline");

  public static final ConfigurationKey<String> SOURCE_SLOT =
      defineOptional(
          "source.slot",
          SLOT,
          "standby_cluster",
          c -> c.postgres().source().slot(),
          "the replication slot that a standby cluster keeps at its source, if that is not to "
              + "be `standby_cluster`");

  public static final ConfigurationKey<Long> SOURCE_MAX_DATA_LOSS =
      defineOptional(
          "source.max_data_loss",
          SIZE,
          0L,
          c -> c.postgres().source().maxDataLoss(),
          "how much WAL a standby cluster may discard without asking you, although that WAL may "
              + "hold commits, [when the source lacks "
              + "it](standby-cluster.md#when-the-source-lacks-wal)");

  public static final ConfigurationKey<List<String>> HBA =
      define(
          "hba",
          LINES,
          List.of(),
          c -> c.postgres().hba(),
          "the rules of `pg_hba.conf`, with any method but `trust`");

  public static final ConfigurationKey<List<String>> IDENT =
      define("ident", LINES, List.of(), c -> c.postgres().ident(), "the maps of `pg_ident.conf`");

  public static final ConfigurationKey<List<String>> HBA_PRIMARY =
      defineOptional(
          "hba_primary",
          LINES,
          List.of(),
          c -> c.postgres().byRole().hbaPrimary(),
          "the rules that the primary has [in place of](../guides/configure.md#settings-by-role) `hba`");

  public static final ConfigurationKey<List<String>> HBA_STANDBY =
      defineOptional(
          "hba_standby",
          LINES,
          List.of(),
          c -> c.postgres().byRole().hbaStandby(),
          "the rules that standbys have [in place of](../guides/configure.md#settings-by-role) `hba`");

  public static final ConfigurationKey<List<String>> IDENT_PRIMARY =
      defineOptional(
          "ident_primary",
          LINES,
          List.of(),
          c -> c.postgres().byRole().identPrimary(),
          "the maps that the primary has [in place of](../guides/configure.md#settings-by-role) `ident`");

  public static final ConfigurationKey<List<String>> IDENT_STANDBY =
      defineOptional(
          "ident_standby",
          LINES,
          List.of(),
          c -> c.postgres().byRole().identStandby(),
          "the maps that standbys have [in place of](../guides/configure.md#settings-by-role) `ident`");

  public static final ConfigurationKey<String> INITDB_ENCODING =
      defineInitdb("initdb.encoding", ofName("UTF8"), "UTF8", "the encoding of new databases");

  public static final ConfigurationKey<String> INITDB_LOCALE =
      defineInitdb(
          "initdb.locale",
          ofName("en_US.UTF-8"),
          "C.UTF-8",
          "the locale of new databases. Each locale must be installed on every host");

  public static final ConfigurationKey<String> INITDB_DATA_CHECKSUMS =
      defineInitdb(
          "initdb.data_checksums",
          SWITCH.toText(),
          "true",
          "whether data pages have checksums. Without them, Primacy sets `wal_log_hints`, which "
              + "a rewind needs");

  public static final ConfigurationKey<String> INITDB_BUILTIN_LOCALE =
      defineInitdb(
          "initdb.builtin_locale", ofName("C.UTF-8"), "", "the locale for the provider `builtin`");

  public static final ConfigurationKey<String> INITDB_ICU_LOCALE =
      defineInitdb("initdb.icu_locale", ofName("en-US"), "", "the locale for the provider `icu`");

  public static final ConfigurationKey<String> INITDB_LC_COLLATE =
      defineInitdb("initdb.lc_collate", ofName("en_US.UTF-8"), "", "another locale for sorting");

  public static final ConfigurationKey<String> INITDB_LC_CTYPE =
      defineInitdb(
          "initdb.lc_ctype", ofName("en_US.UTF-8"), "", "another locale for classes of characters");

  public static final ConfigurationKey<String> INITDB_LC_MONETARY =
      defineInitdb(
          "initdb.lc_monetary", ofName("en_US.UTF-8"), "", "another locale for amounts of money");

  public static final ConfigurationKey<String> INITDB_LC_NUMERIC =
      defineInitdb("initdb.lc_numeric", ofName("en_US.UTF-8"), "", "another locale for numbers");

  public static final ConfigurationKey<String> INITDB_LC_TIME =
      defineInitdb(
          "initdb.lc_time", ofName("en_US.UTF-8"), "", "another locale for dates and times");

  public static final ConfigurationKey<String> INITDB_LOCALE_PROVIDER =
      defineInitdb(
          "initdb.locale_provider",
          ofWords("libc", "icu", "builtin"),
          "",
          "the provider of locales; `builtin` needs PostgreSQL 17");

  public static final ConfigurationKey<String> INITDB_TEXT_SEARCH_CONFIG =
      defineInitdb(
          "initdb.text_search_config",
          ofName("english"),
          "",
          "the default configuration for text search");

  public static final ConfigurationKey<String> INITDB_WAL_SEGSIZE =
      defineInitdb(
          "initdb.wal_segsize", WAL_SEGMENT.toText(), "", "the size of a WAL file, if not 16MB");

  private ConfigurationKeys() {}

  private static <T> ConfigurationKey<T> define(
      String name,
      ValueType<T> type,
      T defaultValue,
      Function<ClusterConfiguration, T> field,
      String meaning) {
    return add(
        new ConfigurationKey<>(name, type, defaultValue, /* showsDefault= */ true, field, meaning));
  }

  /** Declares a key that the document leaves out while its field has the value {@code unset}. */
  private static <T> ConfigurationKey<T> defineOptional(
      String name,
      ValueType<T> type,
      T unset,
      Function<ClusterConfiguration, T> field,
      String meaning) {
    return add(
        new ConfigurationKey<>(name, type, unset, /* showsDefault= */ false, field, meaning));
  }

  /** The options of initdb share one map, so a new one needs no field. "" means no default. */
  private static ConfigurationKey<String> defineInitdb(
      String name, ValueType<String> type, String defaultValue, String meaning) {
    Function<ClusterConfiguration, String> field =
        c -> c.postgres().initdb().getOrDefault(name.substring(INITDB.length()), defaultValue);
    return defaultValue.isEmpty()
        ? defineOptional(name, type, defaultValue, field, meaning)
        : define(name, type, defaultValue, field, meaning);
  }

  private static <T> ConfigurationKey<T> add(ConfigurationKey<T> key) {
    ALL.add(key);
    return key;
  }

  /** All keys except those of parameters. */
  public static List<ConfigurationKey<?>> all() {
    return Collections.unmodifiableList(ALL);
  }

  public static List<String> names() {
    return ALL.stream().map(ConfigurationKey::name).toList();
  }

  public static Optional<ConfigurationKey<?>> find(String name) {
    return ALL.stream().filter(key -> key.name().equals(name)).findFirst();
  }

  /** Returns the type of a declared key or of a parameter. */
  public static Optional<ValueType<?>> findType(String name) {
    return PARAMETER.matcher(name).matches()
        ? Optional.of(TEXT)
        : find(name).map(ConfigurationKey::type);
  }

  /** Whether the key has a list of lines instead of one value. */
  public static boolean hasLines(String name) {
    return find(name).filter(ConfigurationKey::hasLines).isPresent();
  }

  /** Whether keys begin with this word and a dot. */
  public static boolean isSection(String word) {
    String prefix = word + ".";
    return isParameterSection(word) || names().stream().anyMatch(name -> name.startsWith(prefix));
  }

  /** What the key of each parameter of one role begins with. */
  public static String getParametersPrefix(ServerRole role) {
    return role.qualify("parameters") + ".";
  }

  public static boolean isParameterSection(String word) {
    return toCommonKey(word).equals("parameters");
  }

  /**
   * Returns the key without its role: {@code parameters.jit} for {@code parameters_primary.jit}.
   */
  public static String toCommonKey(String key) {
    return ROLE.matcher(key).replaceFirst("$1");
  }

  public static boolean isKeyOrSection(String word) {
    return isSection(word) || findType(word).isPresent();
  }
}
