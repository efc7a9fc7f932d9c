package dev.primacy.agent.server.commit;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.primacy.agent.local.TestServer;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CancelledCommitsTest {

  private static final String LINE =
      "2027-01-08 12:00:00.123 UTC [77] WARNING:  canceling wait for synchronous replication due to user request\n";

  @TempDir Path directory;

  @Test
  void noDamageToTheStateFilesFailsARebuild() throws IOException {
    LocalServerSettings config = TestServer.config(directory, directory, "a", false);
    Path cancelled = AgentFile.CANCELLED_COMMITS.pathIn(config);
    DamagedInput.Parser count =
        _ ->
            assertDoesNotThrow(() -> {
              for (CancelledCommits known : CancelledCommits.load(config).stream().toList()) {
                var _ = known.withNewLines(List.of()).countAfter(Lsn.ZERO);
              }
            });

    DamagedInput.feedFile(
        cancelled, count, "token 7\ncancelled 2 0/3000060\nread 0 " + append("log", LINE) + "\n");
    DamagedInput.feedFile(
        AgentFile.LOST_COMMITS.pathIn(config),
        _ ->
            assertDoesNotThrow(() -> LostCommitsFile.read(config))
                .forEach(lost -> assertThat(lost.toByteArray()).isNotEmpty()),
        "12 3 /srv/quarantine/12-timeline-1\n");
  }

  @Test
  void aWarningCountsOnceWhereverAReadingEnds() throws IOException {
    for (int split = 0; split <= LINE.length(); split++) {
      List<Path> logs = List.of(append("log" + split, LINE));
      CancelledCommits known = CancelledCommits.begin(1, logs);
      append("log" + split, LINE.substring(0, split));
      known = known.withNewLines(logs);
      append("log" + split, LINE.substring(split));

      assertThat(known.withNewLines(logs).withNewLines(logs).countAfter(Lsn.ZERO)).isOne();
    }
  }

  @Test
  void aLargeLogAndBothKindsOfRotationLoseNoWarning() throws IOException {
    List<Path> monday = List.of(append("monday", ""));
    CancelledCommits known = CancelledCommits.begin(1, monday);
    append("monday", LINE.repeat(20_000));
    List<Path> tuesday = List.of(append("tuesday", LINE.repeat(2)));
    known = known.withNewLines(tuesday);
    Files.writeString(tuesday.getFirst(), LINE);

    assertThat(known.withNewLines(tuesday).countAfter(Lsn.ZERO)).isEqualTo(20_003);
    assertThat(known.offsets()).containsOnlyKeys(tuesday);
  }

  @Test
  void onlyCommitsThatMayLieAfterTheForkCountAlsoAfterARestart() throws IOException {
    List<Path> logs = List.of(append("a log", ""));
    CancelledCommits known = CancelledCommits.begin(1, logs);
    append("a log", LINE);
    known = known.withNewLines(logs).withBound(new Lsn(100));
    append("a log", LINE.repeat(2));
    known = known.withNewLines(logs);

    assertThat(CancelledCommits.parse(known.format())).contains(known);
    assertThat(known.countAfter(new Lsn(99))).isEqualTo(3);
    assertThat(known.countAfter(new Lsn(100))).isEqualTo(2);
  }

  @Test
  void anEmptyOrGarbledFileIsNoState() {
    assertThat(CancelledCommits.parse("")).isEmpty();
    assertThat(CancelledCommits.parse("\0\0\0\nread 1 /\0\ntoken 99999999999999999999")).isEmpty();
  }

  private Path append(String log, String text) throws IOException {
    return Files.writeString(directory.resolve(log), text, CREATE, APPEND);
  }
}
