package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.BACKUP_HISTORY_COPIED_UP_TO;
import static dev.primacy.core.config.ConfigurationKeys.BACKUP_MAX_ARCHIVE_DELAY;
import static dev.primacy.core.config.ConfigurationKeys.BACKUP_MAX_VERIFY_AGE;
import static dev.primacy.core.config.ConfigurationKeys.BACKUP_RESTORE_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.BACKUP_VERIFY_COMMAND;

import java.time.Duration;
import java.util.Optional;

/**
 * How Primacy reads a cluster's backups. The commands may hold secrets.
 *
 * @param restoreCommand copies the file {@code %f} from the WAL archive to the path {@code %p}
 * @param maxArchiveDelay how long a file may wait for the archiver
 * @param verifyCommand restores the newest backup into the directory {@code %d}
 * @param maxVerifyAge how old the last successful verification may be; empty for no limit
 * @param historyCopiedUpTo up to which skipped timeline number an operator has copied the history
 *     files to streamed archives
 */
public record BackupSettings(
    Optional<String> restoreCommand,
    Duration maxArchiveDelay,
    Optional<String> verifyCommand,
    Optional<Duration> maxVerifyAge,
    int historyCopiedUpTo) {

  public BackupSettings(
      Optional<String> restoreCommand,
      Duration maxArchiveDelay,
      Optional<String> verifyCommand,
      Optional<Duration> maxVerifyAge) {
    this(restoreCommand, maxArchiveDelay, verifyCommand, maxVerifyAge, 0);
  }

  public static final BackupSettings DEFAULT = of(KeyValues.DEFAULTS);

  static BackupSettings of(KeyValues values) {
    return new BackupSettings(
        values.get(BACKUP_RESTORE_COMMAND),
        values.get(BACKUP_MAX_ARCHIVE_DELAY),
        values.get(BACKUP_VERIFY_COMMAND),
        values.get(BACKUP_MAX_VERIFY_AGE),
        values.get(BACKUP_HISTORY_COPIED_UP_TO));
  }

  @Override
  public String toString() {
    return "backup settings";
  }
}
