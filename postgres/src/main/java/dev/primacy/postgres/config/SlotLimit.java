package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The default of {@code max_slot_wal_keep_size}: half of the space that the disk has for WAL. The
 * other half is needed because PostgreSQL applies the limit only at the end of a checkpoint.
 */
public record SlotLimit(LocalServerSettings config) {

  public static final String NAME = "max_slot_wal_keep_size";

  /** Returns the last measured limit in megabytes; empty before the first measurement. */
  public Optional<Long> readMegabytes() throws IOException {
    return DurableFiles.read(file())
        .map(String::strip)
        .filter(text -> text.matches("\\d{1,9}"))
        .map(Long::valueOf);
  }

  /**
   * Takes a new measurement. Small changes are ignored, because each one reloads the server.
   *
   * @param freeBytes on the disk of {@code pg_wal}
   * @param walBytes in {@code pg_wal}; without them, the limit would fall while a slot fills
   */
  public void adjust(long freeBytes, long walBytes) throws IOException {
    long wanted = computeMegabytes(freeBytes, walBytes);
    if (readMegabytes().filter(now -> Math.abs(now - wanted) <= now / 5).isEmpty()) {
      DurableFiles.write(file(), wanted + "\n");
    }
  }

  public static long computeMegabytes(long freeBytes, long walBytes) {
    return Math.min((freeBytes / 2 + walBytes / 2) >> 20, 999_999_999);
  }

  /**
   * Returns how much WAL Primacy's own slots may keep at most, whatever the setting is. The rest is
   * for the WAL of two checkpoints, but between a tenth and a quarter of the space.
   *
   * @param spaceBytes the free space of the disk, and what {@code pg_wal} has
   */
  public static long computeBytesForOwnSlots(long spaceBytes, long maxWalBytes) {
    return spaceBytes - Math.clamp(2 * maxWalBytes, spaceBytes / 10, spaceBytes / 4);
  }

  private Path file() {
    return AgentFile.SLOT_LIMIT.pathIn(config);
  }
}
