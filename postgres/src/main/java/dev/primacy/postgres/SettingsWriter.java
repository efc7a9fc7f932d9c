package dev.primacy.postgres;

import static dev.primacy.postgres.OwnedSettings.PRIMARY_CONNINFO;
import static dev.primacy.postgres.OwnedSettings.RESTORE_COMMAND;
import static dev.primacy.postgres.OwnedSettings.STANDBY_NAMES;
import static dev.primacy.postgres.OwnedSettings.readFileErrors;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Writes the server's {@code postgresql.auto.conf} and its {@link DurabilityFile}, and reloads the
 * server. It takes the {@link ServerStateLock}, so that no writer undoes another's change, and no
 * observation sees half of one.
 */
public record SettingsWriter(LocalInstance instance) {
  private static final Duration INTERVAL = Duration.ofMillis(1);
  private static final String ALTER_SYSTEM_IS_OFF = "0A000"; // see allow_alter_system
  private static final String LOADED =
      "select current_setting('%s'), current_setting('%s'), current_setting('%s')"
          .formatted(STANDBY_NAMES, PRIMARY_CONNINFO, RESTORE_COMMAND);

  /** Makes the settings durable, and loads them if the server is running. */
  public EffectOutcome writeAndReload(Map<String, String> wanted, Deadline deadline)
      throws SQLException, IOException {
    return instance.lock().runEffect(() -> putLocked(wanted, deadline));
  }

  private EffectOutcome putLocked(Map<String, String> wanted, Deadline deadline)
      throws SQLException, IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    if (running.isEmpty()) {
      write(wanted);
      return EffectOutcome.DONE;
    }
    SuperuserSession session = instance.session();
    new DurabilityFile(instance.directory()).write(wanted);
    boolean changed = writeWithAlterSystem(session, wanted);
    if (changed || !isLoaded(session, wanted)) {
      reload(running.get());
    }
    return deadline.await(INTERVAL, () -> isLoaded(session, wanted))
        ? EffectOutcome.DONE
        : EffectOutcome.failed("the server did not load its settings: " + readFileErrors(session));
  }

  /** Gives a setting the value that it had in the file before; if that is empty, removes it. */
  public void restore(String name, Optional<String> before) throws SQLException, IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    String change =
        before
            .map(value -> "set " + name + " = " + SqlText.quoteLiteral(value))
            .orElse("reset " + name);
    if (running.filter(Postmaster::acceptsSessions).isEmpty()
        || !instance.lock().runEffect(() -> alterSystem(instance.session(), change))) {
      edit(file ->
          file.without(List.of(name))
              .with(before.map(value -> Map.of(name, value)).orElse(Map.of())));
    }
    reload();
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
    instance.lock().lock();
    try {
      new DurabilityFile(instance.directory()).write(wanted);
      edit(file -> file.with(wanted));
    } finally {
      instance.lock().unlock();
    }
  }

  /** Changes the file without a reload. */
  public void edit(UnaryOperator<AutoConf> change) throws IOException {
    instance.lock().lock();
    try {
      DataDirectory directory = instance.directory();
      DurableFiles.writeIfChanged(
          directory.autoConfFile(), change.apply(directory.readAutoConf()).format());
    } finally {
      instance.lock().unlock();
    }
  }

  /** Lets the server read all its files again, if it runs. */
  public void reload() throws IOException {
    instance.findPostmaster().ifPresent(SettingsWriter::reload);
  }

  /** Returns false if that postmaster has ended. */
  public static boolean reload(Postmaster postmaster) {
    return postmaster.signal(Libc.SIGHUP);
  }

  /**
   * Changes the file with {@code ALTER SYSTEM}, because the server then locks the file against
   * changes by other sessions.
   */
  private boolean writeWithAlterSystem(SuperuserSession session, Map<String, String> wanted)
      throws SQLException, IOException {
    AutoConf file = instance.directory().readAutoConf();
    boolean changed = false;
    for (Map.Entry<String, String> setting : wanted.entrySet()) {
      if (file.getValue(setting.getKey()).filter(setting.getValue()::equals).isEmpty()) {
        if (!alterSystem(
            session,
            "set %s = %s".formatted(setting.getKey(), SqlText.quoteLiteral(setting.getValue())))) {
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
        session.queryOne(
            LOADED,
            row ->
                Map.of(
                    STANDBY_NAMES, row.getString(1),
                    PRIMARY_CONNINFO, row.getString(2),
                    RESTORE_COMMAND, row.getString(3)));
    return loaded.entrySet().stream()
        .allMatch(s -> wanted.getOrDefault(s.getKey(), s.getValue()).equals(s.getValue()));
  }
}
