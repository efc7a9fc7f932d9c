package dev.primacy.postgres.datadir;

import static dev.primacy.postgres.datadir.AgentFile.Fate.DELETED;
import static dev.primacy.postgres.datadir.AgentFile.Fate.KEPT;
import static dev.primacy.postgres.datadir.AgentFile.Fate.REPLACED;
import static dev.primacy.postgres.datadir.AgentFile.Fate.USED;
import static dev.primacy.postgres.datadir.AgentFile.Fate.WRITTEN;
import static dev.primacy.postgres.datadir.AgentFile.Fates.ALWAYS_KEPT;
import static dev.primacy.postgres.datadir.AgentFile.Fates.TEMPORARY;
import static dev.primacy.postgres.datadir.AgentFile.Place.BESIDE_DATA;
import static dev.primacy.postgres.datadir.AgentFile.Place.DATA;
import static dev.primacy.postgres.datadir.AgentFile.Place.STATE;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * Declares each file and directory of an agent, and what a clone, a rewind, an adoption and a
 * release do with it. Restored data come in by an adoption. {@code docs/reference/files.md} is
 * generated from this table.
 */
@SuppressWarnings("ImmutableEnumChecker") // Fates is a record of enums
public enum AgentFile {
  PROMISE(
      STATE,
      "promise.*",
      ALWAYS_KEPT,
      "The highest accepted epoch, the node's target state and the cluster's state, in two copies, and their lock. Delete them only where a guide says so."),
  LEASE(STATE, "lease", ALWAYS_KEPT, "The primary's lease, for an agent that restarts."),
  MANAGERS(STATE, "managers", ALWAYS_KEPT, "The managers' last known addresses."),
  CLUSTER_CONFIGURATION(
      STATE, "cluster-configuration", ALWAYS_KEPT, "The last usable configuration of the cluster."),
  PASSWORD(STATE, "replication.pgpass", ALWAYS_KEPT, "The replication password, for libpq."),
  TLS(
      STATE,
      "tls",
      ALWAYS_KEPT,
      "PostgreSQL's certificate, the trusted authorities, and whether replication requires TLS."),
  SERVER_LOG(
      STATE, "postgresql.log", ALWAYS_KEPT, "The output of a server that the agent has started."),
  OLD_SERVER_LOG(
      STATE,
      "postgresql.log.old",
      ALWAYS_KEPT,
      "The server's output from before the last log rotation."),
  VIRTUAL_IP(
      STATE, "virtual-ip", ALWAYS_KEPT, "The virtual IP addresses that this host has taken."),
  VERIFICATIONS(
      STATE, "verifications", ALWAYS_KEPT, "The newest results of `primacy backup verify`."),
  RESTORE_COPY_LOCK(
      STATE, "restore-copy.lock", ALWAYS_KEPT, "Locked while `primacy backup restore-copy` runs."),
  SLOT_LIMIT(STATE, "slot-limit", ALWAYS_KEPT, "The measured default of `max_slot_wal_keep_size`."),
  MOUNT_POINTS(
      STATE,
      "data.volume",
      ALWAYS_KEPT,
      "The mount points of the data. No clone begins while one is missing."),
  UNLOGGED_HINTS(
      STATE,
      "unlogged-hints",
      new Fates(DELETED, KEPT, KEPT, KEPT),
      "The WAL position up to which the server ran without checksums and `wal_log_hints`. No rewind goes back further."),
  PROVEN_RULE(
      STATE,
      "proven-rule",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "The `synchronous_standby_names` that all walsenders of the running server use."),
  DELETE_OLD_DATA(
      STATE,
      "delete-old-data",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "An operator creates it to let the next clone delete the old data first."),
  BACKUP_TAKEN(
      STATE,
      "backup-taken",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "An operator creates it to confirm that a backup is newer than a hole in the archive."),
  CHECKSUM_FAILURES(
      STATE,
      "checksum-failures",
      new Fates(DELETED, KEPT, DELETED, KEPT),
      "The count of page checksum failures in this data directory. The agent saves it, because PostgreSQL resets its own count at a crash."),
  PAGES_REPAIRED(
      STATE,
      "pages-repaired",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "An operator creates it to end the report of the checksum failures so far."),
  LOST_SLOTS(
      STATE,
      "lost-slots",
      new Fates(KEPT, KEPT, DELETED, DELETED),
      "The last logical slots that this node's promotions have lost, so that the managers hear of each."),
  CANCELLED_COMMITS(
      STATE,
      "cancelled-commits",
      ALWAYS_KEPT,
      "How far the agent has read the server's log, and the cancelled commits that it has found there."),
  LOST_COMMITS(
      STATE,
      "lost-commits",
      ALWAYS_KEPT,
      "The last rebuilds that have discarded cancelled commits, for `primacy history`."),
  OBSERVED(
      STATE,
      "observed",
      new Fates(USED, KEPT, USED, WRITTEN),
      "Says that the next clone is part of `primacy adopt`."),
  FORMER_UNITS(
      STATE,
      "former-units",
      new Fates(KEPT, KEPT, WRITTEN, USED),
      "The systemd units that started the server before `primacy adopt`. The units stay off while this file exists."),
  REPLACED_SLOTS(
      STATE,
      "replaced-slots",
      new Fates(KEPT, KEPT, WRITTEN, DELETED),
      "The nodes' replication slots from before `primacy adopt`, until they are dropped."),
  USED_SLOT(
      STATE,
      "used-slot",
      new Fates(KEPT, KEPT, WRITTEN, DELETED),
      "The replication slot that this standby used before `primacy adopt`."),
  HOST_FILES(
      STATE,
      "host-files",
      new Fates(USED, USED, KEPT, KEPT),
      "This host's settings, certificates and keys, while its data are replaced."),
  CLONE_SLOTS(
      STATE,
      "clone.slots",
      new Fates(USED, USED, KEPT, KEPT),
      "The slots that keep WAL for a clone or rewind on the node that is copied, until they are dropped."),
  CLONE_TABLESPACES(
      STATE,
      "clone.tablespaces",
      new Fates(USED, KEPT, KEPT, KEPT),
      "The tablespace directories of an unfinished clone."),
  FINISHED_COPY(
      STATE,
      "finished-copy",
      new Fates(USED, USED, DELETED, DELETED),
      "Says that a clone or rewind has copied all files, so that its next attempt goes on with them."),
  HOST_FILES_DRAFT(STATE, "host-files.draft", TEMPORARY, "An unfinished `host-files`."),
  REWIND_TRIAL(STATE, "rewind-trial", TEMPORARY, "Files for a trial before a rewind."),
  TRIAL_FETCH(STATE, "trial-fetch", TEMPORARY, "A file that is fetched to test the archive."),
  COMPARED_WAL(
      STATE, "compared.wal", TEMPORARY, "An archived file that is compared with this node's."),
  FETCHED_HISTORY(
      STATE, "fetched-history.*", TEMPORARY, "An archived history file that is being read."),
  SETTINGS(
      DATA,
      "primacy.conf",
      new Fates(WRITTEN, WRITTEN, WRITTEN, KEPT),
      "The parameters from Primacy's configuration."),
  ARCHIVE_SETTINGS(
      DATA,
      "pg_replslot/primacy.conf",
      new Fates(WRITTEN, WRITTEN, WRITTEN, USED),
      "The real archive settings. Backups omit them, so a restored copy does not archive."),
  DURABILITY(
      DATA,
      "primacy.durability",
      new Fates(WRITTEN, WRITTEN, DELETED, DELETED),
      "A second copy of the settings that protect commits, so that they outlast `ALTER SYSTEM RESET`."),
  ADOPTED(
      DATA,
      "primacy.adopted",
      new Fates(REPLACED, REPLACED, WRITTEN, KEPT),
      "Says that the data were adopted, so that Primacy's defaults give way to your files."),
  CLIENTS_NEED_TLS(
      DATA,
      "primacy.hostssl",
      new Fates(REPLACED, REPLACED, KEPT, KEPT),
      "Says that the cluster was created with certificates, so that the default rule of `pg_hba.conf` requires TLS."),
  INHERITED_SETTINGS(
      DATA,
      "primacy.inherited-conf",
      new Fates(REPLACED, REPLACED, WRITTEN, DELETED),
      "A copy of adopted settings that lie outside the data directory, for clones."),
  INHERITED_HBA(
      DATA,
      "primacy.inherited-hba",
      new Fates(REPLACED, REPLACED, WRITTEN, DELETED),
      "The same for `pg_hba.conf`."),
  INHERITED_IDENT(
      DATA,
      "primacy.inherited-ident",
      new Fates(REPLACED, REPLACED, WRITTEN, DELETED),
      "The same for `pg_ident.conf`."),
  BOOTSTRAPPING(
      DATA,
      "primacy.founding",
      new Fates(DELETED, DELETED, DELETED, KEPT),
      "Says that the creation of a new cluster has not finished."),
  STANDBY(
      DATA,
      "primacy.standby",
      new Fates(WRITTEN, WRITTEN, DELETED, DELETED),
      "Says that the server follows another node, or has written WAL on that node's timeline."),
  DRILL(
      DATA,
      "primacy.drill",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "Says that the data are those of a drill, which must reach no archive, client or other node."),
  WAL_END_AT_FOLLOW(
      DATA,
      "primacy.held",
      new Fates(DELETED, DELETED, DELETED, DELETED),
      "The WAL end at which the server began to follow its upstream."),
  BACKLOG(
      DATA,
      "primacy.backlog",
      new Fates(REPLACED, REPLACED, DELETED, DELETED),
      "Which WAL is archived. Other agents read it by SQL."),
  UNARCHIVED_WAL(
      DATA,
      "pg_wal/primacy.unarchived",
      ALWAYS_KEPT,
      "Segments that wait for the archive. They may be the only copies."),
  OTHER_SITE(
      DATA,
      "pg_wal/" + HistoryFiles.OF_OTHER_SITE,
      new Fates(WRITTEN, WRITTEN, KEPT, KEPT),
      "Says that new timelines come from another site, so that all nodes give them the same ID."),
  FOREIGN_SLOTS(
      DATA,
      "pg_replslot/primacy.slots",
      new Fates(REPLACED, REPLACED, DELETED, DELETED),
      "The slots of other tools that move with the primary. Other agents read it by SQL."),
  UNLOGGED_LINKS(
      DATA,
      "base/pgsql_tmp.unlogged",
      new Fates(USED, USED, KEPT, USED),
      "Links that keep unlogged tables during a restart. Each tablespace has such a directory."),
  WORK(
      DATA,
      "pgsql_tmp.primacy",
      new Fates(USED, USED, KEPT, KEPT),
      "Unfinished copies, replaced data and the journal of a rewind. Other disks have directories with this prefix."),
  TEST_WRITE(
      DATA,
      "pgsql_tmp.primacy-probe",
      TEMPORARY,
      "The file on each volume to which the agent makes its test writes. It is deleted as soon as it is open."),
  CLONE_WAL(
      DATA,
      "pg_wal/primacy.fetch",
      TEMPORARY,
      "WAL that a clone or rewind fetches from the node that is copied."),
  REWIND_WAL(DATA, "pg_wal/primacy.fetched", TEMPORARY, "An archived segment for a rewind."),
  REWIND_HISTORY(
      DATA,
      "pg_wal/primacy.fetched-history",
      TEMPORARY,
      "An archived history file that is compared with the cluster's."),
  CATCH_UP_SETTINGS(
      DATA,
      "pg_wal/primacy.catch-up.conf",
      TEMPORARY,
      "The settings of the server on which rebuilt data catch up."),
  HAD_RULE(
      DATA,
      "primacy.ruled",
      new Fates(REPLACED, REPLACED, KEPT, DELETED),
      "Says that the data may hold acknowledged commits."),
  // The token must come after all other files that a release deletes, because a release is repeated
  // only while the token exists.
  TOKEN(
      DATA,
      "primacy.token",
      new Fates(WRITTEN, WRITTEN, WRITTEN, DELETED),
      "Says that the agent manages these data, and which command of the managers has created the data."),
  QUARANTINE(
      BESIDE_DATA,
      "*.primacy-quarantine",
      ALWAYS_KEPT,
      "Diverged WAL that a rewind or clone has saved, and the originals of changed WAL files."),
  RELEASED_SECRETS(
      BESIDE_DATA,
      "*.secrets",
      new Fates(KEPT, KEPT, KEPT, WRITTEN),
      "The replication password and the certificates of a server that Primacy no longer manages (`primacy release`)."),
  BACKUP_TRIAL(
      BESIDE_DATA,
      "primacy-verify-*",
      TEMPORARY,
      "The backup that `primacy backup verify` restores as a test, unless `agent.scratch_dir` names another place."),
  RESTORED_COPY(
      BESIDE_DATA,
      "primacy-copy-*",
      ALWAYS_KEPT,
      "The copy that `primacy backup restore-copy` has made, unless `agent.scratch_dir` names another place.");

  /** The directory at which a file's path begins. */
  public enum Place {
    STATE,
    DATA,
    BESIDE_DATA
  }

  /** What an operation does with a file. */
  public enum Fate {
    KEPT,
    /** {@link AgentFile#deleteStale} deletes it. */
    DELETED,
    /**
     * The file leaves with the old data. The new data may bring the source's version of the file.
     */
    REPLACED,
    /** The operation writes it, if it is needed. */
    WRITTEN,
    /** A step of the operation removes it, at a moment that matters. */
    USED
  }

  /** The fate of a file in each operation. */
  public record Fates(Fate atClone, Fate atRewind, Fate atAdoption, Fate atRelease) {
    static final Fates ALWAYS_KEPT = new Fates(KEPT, KEPT, KEPT, KEPT);
    static final Fates TEMPORARY = new Fates(USED, USED, USED, USED);
  }

  final Place place;
  final Fates fates;
  final String purpose;
  private final String path;

  AgentFile(Place place, String path, Fates fates, String purpose) {
    this.place = place;
    this.path = path;
    this.fates = fates;
    this.purpose = purpose;
  }

  /** Returns the path below its place. An asterisk stands for a part that varies. */
  public String path() {
    return path;
  }

  public String fileName() {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** Returns the name with this text in place of the asterisk. */
  public String fileName(String part) {
    return fileName().replace("*", part);
  }

  /**
   * Returns the file in this state directory or data directory, which may be an unfinished copy.
   */
  public Path pathIn(Path directory) {
    return directory.resolve(path);
  }

  public Path pathIn(LocalServerSettings config) {
    return switch (place) {
      case STATE -> pathIn(config.stateDir());
      case DATA -> pathIn(config.dataDir());
      case BESIDE_DATA -> throw new IllegalArgumentException(this + " has no fixed directory");
    };
  }

  /** Deletes the files that an operation makes stale, in the order of the table. */
  public static void deleteStale(Function<Fates, Fate> operation, LocalServerSettings config)
      throws IOException {
    deleteStale(operation, STATE, config.stateDir());
    deleteStale(operation, DATA, config.dataDir());
  }

  /** Does the same in one directory. */
  public static void deleteStale(Function<Fates, Fate> operation, Place place, Path directory)
      throws IOException {
    for (AgentFile file : values()) {
      if (file.place == place && operation.apply(file.fates) == DELETED) {
        DurableFiles.delete(file.pathIn(directory));
      }
    }
  }
}
