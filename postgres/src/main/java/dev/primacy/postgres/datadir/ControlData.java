package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The values that {@code pg_controldata} prints for a data directory whose server is down. Their
 * place in the control file differs between PostgreSQL versions; {@link ControlFile} reads the
 * others.
 */
public record ControlData(Map<String, String> entries) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss uuuu", Locale.US).withZone(ZoneOffset.UTC);

  public static ControlData of(
      LocalServerSettings config, DataDirectory directory, Deadline deadline) throws IOException {
    Map<String, String> entries = new TreeMap<>();
    Path program = config.binaryPath("pg_controldata");
    EffectOutcome read =
        EffectOutcome.of(
            new ProgramRunner(List.of(program.toString(), directory.path().toString()))
                .withEnglishOutput()
                .withEnvironment(Map.of("TZ", "UTC0"))
                .onLine(line -> parseLine(line, entries))
                .run(deadline));
    if (read instanceof EffectOutcome.Failed failed) {
      throw new IOException(failed.reason());
    }
    return new ControlData(entries);
  }

  private static void parseLine(String line, Map<String, String> entries) {
    int colon = line.indexOf(':');
    if (colon > 0) {
      entries.put(line.substring(0, colon).strip(), line.substring(colon + 1).strip());
    }
  }

  /**
   * Returns whether {@code pg_rewind} can find all changed pages. It needs checksums or {@code
   * wal_log_hints} for that.
   */
  public boolean isRewindable() throws IOException {
    return !getEntry("Data page checksum version").equals("0")
        || getEntry("wal_log_hints setting").equals("on");
  }

  public long segmentBytes() throws IOException {
    return getLong("Bytes per WAL segment");
  }

  /** The position from which the data are consistent. Recovery accepts no sessions before it. */
  public Lsn consistentFrom() throws IOException {
    return Lsn.parse(getEntry("Minimum recovery ending location"));
  }

  /** Returns the newest timeline that the data have reached, with or without a checkpoint on it. */
  public int timeline() throws IOException {
    return Math.max(checkpoint().timeline(), (int) getLong("Min recovery ending loc's timeline"));
  }

  /** The start of the last checkpoint record, with its timeline. Recovery begins before it. */
  public HistoryFiles.Fork checkpoint() throws IOException {
    return new HistoryFiles.Fork(
        (int) getLong("Latest checkpoint's TimeLineID"),
        Lsn.parse(getEntry("Latest checkpoint location")));
  }

  /** When the last checkpoint began, rounded down to a second. */
  public Instant checkpointTime() throws IOException {
    return TIME.parse(getEntry("Time of latest checkpoint"), Instant::from);
  }

  /** Where recovery starts, unless the data have a {@code backup_label}. */
  public Lsn redo() throws IOException {
    return Lsn.parse(getEntry("Latest checkpoint's REDO location"));
  }

  public long getLong(String name) throws IOException {
    return Long.parseLong(getEntry(name));
  }

  private String getEntry(String name) throws IOException {
    String value = entries.get(name);
    if (value == null) {
      throw new IOException("pg_controldata does not tell '" + name + "'");
    }
    return value;
  }
}
