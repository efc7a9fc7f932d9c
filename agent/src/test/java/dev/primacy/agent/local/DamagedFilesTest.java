package dev.primacy.agent.local;

import static dev.primacy.core.given.DamagedInput.feedFile;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.primacy.agent.server.lifecycle.ServerLogExcerpt;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.config.ArchiveGuard;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.RewindJournal;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.UnloggedHints;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No file in the data directory or the state directory may end the agent, or mislead it. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DamagedFilesTest {

  private static final int SEGMENT = 2 * 8192;
  private static final int SHUT_DOWN = 1;
  private static final int IN_PRODUCTION = 6;
  private static final int RECORD_BYTES = 120;
  private static final int RECORD_END = 40 + RECORD_BYTES;
  private static final Lsn CHECKPOINT = new Lsn(3L * SEGMENT + 40);
  private static final Lsn END = new Lsn(3L * SEGMENT + RECORD_END);
  private static final String LAST = "000000020000000000000003";
  private static final String HISTORY =
      "# primacy: timeline 2 has the id 7\n1\t0/C000\tno recovery target specified\n";
  private static final String SETTINGS =
      """
      # a comment
      archive_command = 'cp ''%p'' \\\\ x'
      primary_conninfo 'host=a'
      include_if_exists = 'other.conf'
      include_dir '.'
      include 'postgresql.conf'
      """;

  @TempDir private Path root;
  private LocalServerSettings config;
  private DataDirectory data;

  @BeforeEach
  void createData() throws IOException {
    config = TestServer.config(root, root, "a", false);
    data = config.directory();
    Files.createDirectories(data.walDirectory());
    Files.createDirectories(data.path().resolve("global"));
    Files.writeString(data.path().resolve("PG_VERSION"), "18\n");
    Files.write(data.controlFile(), buildControlFile(SHUT_DOWN));
    Files.write(data.walDirectory().resolve("000000010000000000000002"), buildSegment(2));
    Files.write(data.walDirectory().resolve(LAST), buildSegment(3));
    Files.writeString(data.historyFiles().file(2), HISTORY);
  }

  @Test
  void aSegmentNeitherInventsNorHidesAPosition() throws IOException {
    Segments segments = data.segments();
    byte[] valid = buildSegment(3);
    feedFile(
        data.walDirectory().resolve(LAST),
        input ->
            assertDoesNotThrow(() -> {
              Optional<Lsn> end = data.findCleanWalEnd().map(Position::lsn);
              assertThat(end).isIn(Optional.empty(), Optional.of(END));
              if (Arrays.equals(Arrays.copyOf(input, RECORD_END), Arrays.copyOf(valid, RECORD_END))
                  && input.length >= RECORD_END) {
                assertThat(end).contains(END);
              }
              assertThat(segments.findNewestTimelineAfter(new Fork(1, Lsn.ZERO)))
                  .isEqualTo(new Fork(2, new Lsn(3L * SEGMENT)));
              assertThat(segments.findEndOfFilesFrom(LAST)).contains(new Lsn(4L * SEGMENT));
              assertThat(segments.computeEndLsn(data.walDirectory().resolve(LAST)))
                  .isEqualTo(new Lsn(4L * SEGMENT));
              assertThat(segments.hasRecordAt(2, END)).isFalse();
              assertThat(segments.hasNoCommit(CHECKPOINT, new Position(new Timeline(2, 7), END)))
                  .isEqualTo(end.isPresent());
            }),
        valid);
  }

  @Test
  void aControlFileNeverTurnsACrashIntoACleanStop() throws IOException {
    byte[] crashed = buildControlFile(IN_PRODUCTION);
    feedFile(data.controlFile(), _ -> assertThat(data.findCleanWalEnd()).isEmpty(), crashed);

    ByteBuffer.wrap(crashed).order(ByteOrder.nativeOrder()).putInt(16, SHUT_DOWN);
    Files.write(data.controlFile(), crashed);
    assertThat(data.findCleanWalEnd()).isEmpty();
  }

  @Test
  void aHistoryFileThatIsCutShortNamesNoOtherFork() throws IOException {
    HistoryFiles files = data.historyFiles();
    feedFile(
        files.file(2),
        input -> {
          var _ = files.reconstructPromotedFile(2, 19);
          var _ = files.readNewestLineage();
          var _ = HistoryFiles.parseLineage(2, new String(input, ISO_8859_1));
        },
        HISTORY);

    for (int length = 0; length < HISTORY.indexOf("\tno"); length++) {
      Files.writeString(files.file(2), HISTORY.substring(0, length));
      assertThatIOException().as("%d bytes", length).isThrownBy(files::readNewestLineage);
    }
  }

  @Test
  void aDivergedStandbyStaysDiverged() throws IOException {
    StandbyMarkerFile marker = new StandbyMarkerFile(data);
    Files.write(data.controlFile(), buildControlFile(2));
    feedFile(marker.file(), _ -> assertThat(marker.hasDiverged()).isTrue(), "diverged\n");
  }

  @Test
  void aMissingMountStaysMissing() throws IOException {
    DataMountCheck check = new DataMountCheck(config.volumeMarkerFile());
    feedFile(check.note(), _ -> check.findMissingMount(), "/no/such/mount\nlink /a -> /b\n");

    Files.write(check.note(), new byte[20]);
    assertThatIOException().isThrownBy(check::findMissingMount);
  }

  @Test
  void theVersionAndTheLabel() throws IOException {
    feedFile(data.path().resolve("PG_VERSION"), _ -> data.readMajorVersion(), "18\n");
    feedFile(
        data.path().resolve("backup_label"),
        _ -> data.readBackupStart(),
        "START WAL LOCATION: 0/2000028 (file 000000010000000000000002)\n");
  }

  @Test
  void theFilesOfARunningServer() throws IOException {
    feedFile(
        data.path().resolve("postmaster.pid"),
        _ -> assertThat(Postmaster.of(data.path()).filter(Postmaster::isAlive)).isEmpty(),
        "4711\n/data\n1700000000\n5432\n/tmp\n*\n  5432001  7\nready   \n");
    feedFile(
        data.path().resolve("current_logfiles"),
        _ -> assertDoesNotThrow(() -> ServerLogExcerpt.findCollectorFile(config)),
        "stderr log/postgresql.log\n");
  }

  @Test
  void configurationFiles() throws IOException {
    feedFile(config.configFile(), _ -> ConfigurationFiles.findObstacles(config), SETTINGS);
    feedFile(data.autoConfFile(), _ -> data.readAutoConf().settings(), SETTINGS);
    DurabilityFile durability = new DurabilityFile(data);
    feedFile(durability.path(), _ -> durability.read().settings(), SETTINGS);
  }

  @Test
  void theArchiveGuard() throws IOException {
    feedFile(AgentFile.ARCHIVE_SETTINGS.pathIn(config), _ -> ArchiveGuard.remove(config), SETTINGS);
  }

  @Test
  void theWalEndAtFollow() throws IOException {
    feedFile(
        AgentFile.WAL_END_AT_FOLLOW.pathIn(config),
        _ -> new WalEndAtFollow(data).restore(_ -> {}),
        "1 0 0/8100\n");
  }

  @Test
  void theNoteOfARewind() throws IOException {
    RewindJournal journal = new RewindJournal(root.resolve("journal"));
    feedFile(journal.path().resolve("note"), _ -> journal.findInterruptedRewind(), "draft\n0/28\n");
  }

  @Test
  void otherStateFiles() throws IOException {
    feedFile(AgentFile.TOKEN.pathIn(config), _ -> data.readToken(), "17\n");
    feedFile(
        AgentFile.DRILL.pathIn(config),
        _ -> new DrillMarkerFile(data).chooseNextTimeline(),
        "102\n");
    feedFile(
        AgentFile.ADOPTED.pathIn(config),
        _ -> assertThat(AdoptionMarkerFile.read(data.path())).isPresent(),
        "CHECKSUMS\n");
    feedFile(
        AgentFile.UNLOGGED_HINTS.pathIn(config),
        _ -> assertThat(new UnloggedHints(config).mayFollow(Lsn.ZERO)).isTrue(),
        "until now");
    feedFile(
        AgentFile.SLOT_LIMIT.pathIn(config), _ -> new SlotLimit(config).readMegabytes(), "99\n");
    feedFile(
        AgentFile.CHECKSUM_FAILURES.pathIn(config),
        input -> ChecksumFailures.parse(new String(input, ISO_8859_1)),
        "1 2 3");
  }

  private static byte[] buildControlFile(int state) {
    ByteBuffer bytes = ByteBuffer.allocate(296).order(ByteOrder.nativeOrder());
    bytes.putLong(0, 42).putInt(16, state).putInt(48, 2);
    bytes.putLong(32, CHECKPOINT.value()).putLong(40, CHECKPOINT.value());
    CRC32C sum = new CRC32C();
    sum.update(bytes.array(), 0, 292);
    return bytes.putInt(292, (int) sum.getValue()).array();
  }

  /** Returns a segment with one record. */
  private static byte[] buildSegment(long number) {
    ByteBuffer bytes = ByteBuffer.allocate(SEGMENT).order(ByteOrder.nativeOrder());
    bytes.putShort(0, (short) 0xD118).putLong(8, number * SEGMENT).putInt(32, SEGMENT);
    bytes.putInt(40, RECORD_BYTES);
    CRC32C sum = new CRC32C();
    sum.update(bytes.array(), 64, RECORD_BYTES - 24);
    sum.update(bytes.array(), 40, 20);
    return bytes.putInt(60, (int) sum.getValue()).array();
  }
}
