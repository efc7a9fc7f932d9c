package dev.primacy.postgres;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AdoptionNote;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Defines the PostgreSQL settings that Primacy owns, and writes them to {@code
 * postgresql.auto.conf}. Settings that never change are also passed on the command line, which
 * overrides every file while the server runs.
 */
public final class OwnedSettings {

  public static final String STANDBY_NAMES = "synchronous_standby_names";
  public static final String PRIMARY_CONNINFO = "primary_conninfo";
  public static final String PRIMARY_SLOT = "primary_slot_name";
  public static final String RESTORE_COMMAND = "restore_command";
  public static final List<String> RECOVERY_TARGETS =
      Stream.of("", "_lsn", "_name", "_time", "_xid")
          .map(kind -> "recovery_target" + kind)
          .toList();

  public static final String COMMIT = "synchronous_commit";
  private static final String FULL_PAGES = "full_page_writes";

  private static final Duration INTERVAL = Duration.ofMillis(1);
  private static final String ALTER_SYSTEM_IS_OFF = "0A000"; // see allow_alter_system
  private static final int FIRST_WITH_SYNCFS = 14;

  private static final int LAST_WITH_TRIGGER_FILE = 15;
  private static final String LOADED =
      "select current_setting('%s'), current_setting('%s'), current_setting('%s')"
          .formatted(STANDBY_NAMES, PRIMARY_CONNINFO, RESTORE_COMMAND);

  private final LocalInstance instance;

  public OwnedSettings(LocalInstance instance) {
    this.instance = instance;
  }

  /**
   * Returns the settings that never change. Without them an acknowledged commit might be on no
   * disk, or the server might restart without its agent. {@code ALTER SYSTEM} cannot change them,
   * because they are on the command line.
   */
  public static SortedMap<String, String> constants(LocalServerSettings config) {
    SortedMap<String, String> settings = new TreeMap<>();
    settings.put(COMMIT, commitLevel(config));
    settings.put("fsync", "on");
    // A file system without torn pages does not need it; the host's configuration can switch it
    // off.
    settings.put(FULL_PAGES, config.parameters().getOrDefault(FULL_PAGES, "on"));
    // After a failed sync the data may be lost, even if the next sync succeeds.
    settings.put("data_sync_retry", "off");
    // The agent decides on a restart, not the postmaster. Crash recovery can make commits visible
    // that no other node has.
    settings.put("restart_after_crash", "off");
    return settings;
  }

  /**
   * Returns the settings for the command line: the constants, and nothing that ends recovery early.
   * A recovery target that is left from a restore would keep a standby from its newest WAL. It is
   * not cleared in the files, because then it would be cleared in every restored backup as well.
   */
  public static SortedMap<String, String> commandLine(
      LocalServerSettings config, int majorVersion) {
    SortedMap<String, String> settings = constants(config);
    settings.put(COMMIT, "on");
    RECOVERY_TARGETS.forEach(name -> settings.put(name, ""));
    if (majorVersion <= LAST_WITH_TRIGGER_FILE) {
      settings.put("promote_trigger_file", "");
    }
    return settings;
  }

  /**
   * Returns all owned settings for a server without an order to be primary: no upstream, and the
   * sentinel as durability rule.
   */
  public static SortedMap<String, String> detached(LocalServerSettings config, int majorVersion) {
    SortedMap<String, String> settings = constants(config);
    settings.put(STANDBY_NAMES, DurabilityRule.SENTINEL);
    settings.put(PRIMARY_CONNINFO, "");
    settings.put(RESTORE_COMMAND, "");
    settings.put(PRIMARY_SLOT, "");
    settings.put("recovery_target_timeline", "latest");
    // With the default of 5 s, a standby would notice a promotion or a new upstream that much
    // later.
    settings.put("wal_retrieve_retry_interval", "100ms");
    settings.put("wal_receiver_status_interval", "1s");
    if (majorVersion >= FIRST_WITH_SYNCFS) {
      // Otherwise a start after a crash syncs each file, which takes ten times as long.
      settings.put("recovery_init_sync_method", "syncfs");
    }
    return settings;
  }

  /** Sessions from before an adoption follow the files, and must not lose {@code remote_apply}. */
  public static String commitLevel(LocalServerSettings config) {
    return config.cluster().policy().remoteApply()
            && AdoptionNote.says(config.dataDir(), AdoptionNote.Fact.REMOTE_APPLY)
        ? "remote_apply"
        : "on";
  }

  /** Makes the settings durable, and loads them if the server is running. */
  public EffectOutcome put(Map<String, String> wanted, Deadline deadline)
      throws SQLException, IOException {
    Optional<Postmaster> running = instance.postmaster();
    if (running.isEmpty()) {
      write(wanted);
      return EffectOutcome.DONE;
    }
    SuperuserSession session = instance.session();
    boolean changed = alter(session, wanted);
    if (changed || !isLoaded(session, wanted)) {
      running.get().signal(Libc.SIGHUP);
    }
    return deadline.await(INTERVAL, () -> isLoaded(session, wanted))
        ? EffectOutcome.DONE
        : EffectOutcome.failed("the server did not load its settings: " + fileErrors(session));
  }

  /** Gives a setting the value that it had in the file before; if that is empty, removes it. */
  public void giveBack(String name, Optional<String> before) throws SQLException, IOException {
    Optional<Postmaster> running = instance.postmaster();
    String change =
        before.map(value -> "set " + name + " = " + SqlText.literal(value)).orElse("reset " + name);
    if (running.filter(Postmaster::acceptsSessions).isEmpty()
        || !alterSystem(instance.session(), change)) {
      AutoConf file = instance.directory().autoConf().without(List.of(name));
      DurableFiles.ensure(
          instance.directory().autoConfFile(),
          before.map(value -> file.with(Map.of(name, value))).orElse(file).text());
    }
    running.ifPresent(server -> server.signal(Libc.SIGHUP));
  }

  /** Returns false if the server does not allow that statement. */
  private static boolean alterSystem(SuperuserSession session, String change) throws SQLException {
    try {
      session.execute("alter system " + change);
      return true;
    } catch (SQLException e) {
      if (!ALTER_SYSTEM_IS_OFF.equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }

  /** Writes the whole file at once. Used while the server is down or does not answer. */
  public void write(Map<String, String> wanted) throws IOException {
    DataDirectory directory = instance.directory();
    DurableFiles.ensure(directory.autoConfFile(), directory.autoConf().with(wanted).text());
  }

  /**
   * Lets the server change the file, because it locks the file against changes by other sessions.
   */
  private boolean alter(SuperuserSession session, Map<String, String> wanted)
      throws SQLException, IOException {
    AutoConf file = instance.directory().autoConf();
    boolean changed = false;
    for (Map.Entry<String, String> setting : wanted.entrySet()) {
      if (file.value(setting.getKey()).filter(setting.getValue()::equals).isEmpty()) {
        if (!alterSystem(
            session,
            "set %s = %s".formatted(setting.getKey(), SqlText.literal(setting.getValue())))) {
          write(wanted); // no other session can change the file either
          return true;
        }
        changed = true;
      }
    }
    return changed;
  }

  /**
   * Returns whether this session sees the wanted values. Checks only the settings that change while
   * the server runs.
   */
  private static boolean isLoaded(SuperuserSession session, Map<String, String> wanted)
      throws SQLException {
    Map<String, String> loaded =
        session.one(
            LOADED,
            row ->
                Map.of(
                    STANDBY_NAMES, row.getString(1),
                    PRIMARY_CONNINFO, row.getString(2),
                    RESTORE_COMMAND, row.getString(3)));
    return loaded.entrySet().stream()
        .allMatch(s -> wanted.getOrDefault(s.getKey(), s.getValue()).equals(s.getValue()));
  }

  /**
   * Returns whether a reload has any effect. A single unknown name or syntax error in any file
   * makes PostgreSQL ignore the whole reload silently.
   */
  public static boolean filesAreGood(SuperuserSession session) throws SQLException {
    return session.one(
        "select coalesce(bool_or(applied), false) from pg_file_settings", row -> row.getBoolean(1));
  }

  public static String fileErrors(SuperuserSession session) throws SQLException {
    return session.one(
        """
        select coalesce(string_agg(format('%s:%s: %s: %s', sourcefile, sourceline, name, error), '; '), 'no error shown')
        from pg_file_settings where error is not null
        """,
        row -> row.getString(1));
  }
}
