package dev.primacy.core.config;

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

  public static final BackupSettings DEFAULT =
      new BackupSettings(
          Optional.empty(), Duration.ofMinutes(5), Optional.empty(), Optional.empty());

  @Override
  public String toString() {
    return "backup settings";
  }
}
