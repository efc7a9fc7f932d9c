package dev.primacy.agent.server.lifecycle;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNLOGGED_TABLES;

import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.UnloggedFilesPlan;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.disk.UnloggedFiles;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the unlogged tables and sequences of a primary that was stopped cleanly, if it is promoted
 * again at the same WAL end. In every other case PostgreSQL empties them (decision 0046).
 */
public final class UnloggedTables
    implements Resource<UnloggedFilesPlan.Facts, UnloggedFilesPlan.Step> {

  private static final Logger LOGGER = LoggerFactory.getLogger(UnloggedTables.class);
  private static final String SUBJECT = "unlogged tables";
  private static final String SETTING = "recovery_end_command";
  // An earlier value from ALTER SYSTEM is saved after this prefix, where the shell treats it as a
  // comment.
  private static final String BEFORE_SAVED = UnloggedFiles.COMMAND + " #";
  private static final int MAX_INDEXES_AT_ONCE = 1000;
  private static final String DATABASES =
      "select oid, datname from pg_database where datconnlimit <> -2";
  private static final String WITHOUT_PAGES =
      """
      select oid::regclass::text from pg_class
      where case when relpersistence = 'u' and relkind = 'i' then pg_relation_size(oid) = 0 end
      limit %d
      """
          .formatted(MAX_INDEXES_AT_ONCE);

  private final LocalInstance instance;
  private final UnloggedFiles files;
  private volatile Optional<UnloggedFilesPlan.Release> released = Optional.empty();

  public UnloggedTables(LocalInstance instance) {
    this.instance = instance;
    this.files = new UnloggedFiles(instance.directory());
  }

  /** Must be called before each start, when all processes of the server have ended. */
  public synchronized void prepareStart() throws IOException, SQLException {
    instance.findings().publish(SUBJECT, List.of());
    files.allowRestore(false);
    Optional<Position> cleanEnd = instance.directory().findCleanWalEnd();
    if (cleanEnd.isPresent()) {
      preserveFiles(cleanEnd.get().lsn());
    } else if (instance.directory().hasRunAsPrimary()) {
      files.discard(); // it may have changed the files before its crash, without writing any WAL
    }
    removeCommand();
    if (files.readWalEnd().isPresent()) {
      String command =
          readConfiguredCommand().map(BEFORE_SAVED::concat).orElse(UnloggedFiles.COMMAND);
      new SettingsWriter(instance).write(Map.of(SETTING, command));
    }
  }

  private void preserveFiles(Lsn end) throws IOException {
    try {
      files.preserveWithHardLinks(end);
    } catch (IOException e) {
      LOGGER.warn(
          "cannot keep the files of unlogged tables, so they will be empty: {}",
          FailureText.describe(e));
      files.discard();
    }
  }

  /**
   * Lets this promotion restore the tables if the server has no WAL beyond its clean stop. Any
   * later WAL is from another primary, which began with empty tables.
   */
  public void beginPromotion(Optional<Position> end) throws IOException {
    files.allowRestore(end.isPresent() && end.map(Position::lsn).equals(files.readWalEnd()));
  }

  /** A later promotion by hand restores nothing, because no agent has checked its WAL end. */
  public void finishPromotion() throws IOException {
    files.allowRestore(false);
  }

  /** Frees the space of files that are restored or outdated. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.add(new UnloggedFilesPlan(), this);
    reconciliation.add(
        _ -> RepairPlan.ofUnloggedFiles(released),
        new ReleasedFiles(),
        new TaskWorker("unlogged-tables"));
  }

  @Override
  public UnloggedFilesPlan.Facts read(Turn turn) throws IOException {
    if (!turn.isPaused()) {
      if (files.hasLinks()) {
        return new UnloggedFilesPlan.Facts(true, files.readWalEnd());
      }
      instance.findings().publish(SUBJECT, List.of());
    }
    released = Optional.empty(); // after a pause, the plan must release the files again
    return new UnloggedFilesPlan.Facts(false, Optional.empty());
  }

  @Override
  public void apply(UnloggedFilesPlan.Step step) throws IOException, SQLException {
    switch (step) {
      case UnloggedFilesPlan.Keep _ -> released = Optional.empty();
      case UnloggedFilesPlan.Release release -> {
        // The server syncs a file for this, which may take longer than an observation allows.
        instance.setQueryTimeout(instance.config().times().effect());
        try {
          removeCommand();
        } finally {
          instance.setQueryTimeout(instance.config().times().observation());
        }
        released = Optional.of(release);
      }
    }
  }

  private final class ReleasedFiles implements Resource<Boolean, RepairPlan.Repair> {
    @Override
    public Boolean read(Turn turn) {
      return released.isPresent();
    }

    @Override
    public void apply(RepairPlan.Repair repair) {
      released.ifPresent(UnloggedTables.this::cleanUp);
    }
  }

  private void cleanUp(UnloggedFilesPlan.Release found) {
    try {
      if (found.onPrimary()) {
        rebuildIndexes();
      }
      synchronized (this) {
        if (files.readWalEnd().equals(found.walEnd())) { // otherwise it was stopped again meanwhile
          files.discard();
        }
      }
      instance.findings().publish(SUBJECT, List.of());
    } catch (IOException | SQLException e) {
      String sentence =
          "the agent cannot finish its work on unlogged tables, and tries again (%s)"
              .formatted(FailureText.describe(e));
      instance
          .findings()
          .publish(
              SUBJECT,
              List.of(
                  Findings.problem(
                      SERVER_FINDING_KIND_UNLOGGED_TABLES,
                      "",
                      sentence,
                      "if a GiST index of such a table gives errors, run: reindex index NAME")));
    }
  }

  private void rebuildIndexes() throws SQLException {
    Duration busyTimeout = instance.config().times().busyTimeout();
    List<Map.Entry<Long, String>> databases;
    try (SuperuserSession session = SuperuserSession.open(instance.config(), busyTimeout)) {
      databases = session.query(DATABASES, row -> Map.entry(row.getLong(1), row.getString(2)));
    }
    for (Map.Entry<Long, String> database : databases) {
      if (files.needsReindex(database.getKey())) {
        try (var session =
            SuperuserSession.open(instance.config(), database.getValue(), busyTimeout)) {
          session.disableTimeout();
          List<String> indexes;
          do {
            indexes = session.query(WITHOUT_PAGES, row -> row.getString(1));
            for (String index : indexes) {
              LOGGER.info("rebuilding the unlogged index {}; its table waits for that", index);
              session.execute("reindex index " + index);
            }
          } while (indexes.size() == MAX_INDEXES_AT_ONCE);
        }
      }
    }
  }

  /** Discards the kept files of the unlogged tables, before the data are replaced or released. */
  public synchronized void discard() throws IOException, SQLException {
    if (files.hasLinks()) {
      files.discard();
      removeCommand();
    }
  }

  private void removeCommand() throws IOException, SQLException {
    String command = readConfiguredCommand().orElse("");
    if (command.startsWith(UnloggedFiles.COMMAND)) {
      new SettingsWriter(instance)
          .restore(
              SETTING,
              Optional.of(command)
                  .filter(text -> text.startsWith(BEFORE_SAVED))
                  .map(text -> text.substring(BEFORE_SAVED.length())));
    }
  }

  private Optional<String> readConfiguredCommand() throws IOException {
    return instance.directory().readAutoConf().getValue(SETTING);
  }
}
