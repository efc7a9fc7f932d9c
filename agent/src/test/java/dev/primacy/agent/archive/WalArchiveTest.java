package dev.primacy.agent.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.archive.WalArchive.Answer;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WalArchiveTest {

  private static final ExpectedFiles OLD = new ExpectedFiles(List.of("expired", "old"), false);

  @TempDir Path directory;

  private final Deadline deadline = Deadline.after(Duration.ofMinutes(1));

  @ParameterizedTest
  @CsvSource({"1", "2", "74"})
  void believesAnExitCodeOnlyWhileAnotherFileCanBeFetched(int code) throws IOException {
    WalArchive archive = archive("cp %f %p || exit " + code);
    Path old = store("old");
    assertThat(fetch(archive, OLD)).isInstanceOf(Answer.NotFound.class);
    assertThat(target()).doesNotExist();

    Files.delete(old);
    assertThat(fetch(archive, OLD)).isInstanceOf(Answer.NoAnswer.class);
    assertThat(fetch(archive, ExpectedFiles.UNKNOWN)).isInstanceOf(Answer.NoAnswer.class);
  }

  @ParameterizedTest
  @CsvSource({"1, NotFound", "74, NotFound", "2, NoAnswer", "103, NoAnswer"})
  void anArchiveThatMayBeEmptyHasOnlyItsExitCode(int code, String answer) throws IOException {
    assertThat(fetch(archive("exit " + code), ExpectedFiles.UNKNOWN).getClass().getSimpleName())
        .isEqualTo(answer);
  }

  @Test
  void anOutageThatEndsBetweenTwoFetchesHidesNoFile() throws IOException {
    store("old");
    store("wanted");

    assertThat(fetch(archive("if mkdir failed; then exit 1; fi; cp %f %p"), OLD))
        .isInstanceOf(Answer.Found.class);
  }

  @Test
  void anArchiverThatIsFarBehindIsNoOutage() throws IOException {
    store("000000010000000000000024");
    var chain = new SegmentChain(Lineage.FIRST, 1 << 24);
    var expected = ExpectedFiles.upTo(chain, new Lsn(100L << 24), false);

    assertThat(fetch(archive("cp %f %p"), expected)).isInstanceOf(Answer.NotFound.class);
  }

  @Test
  void aCallerThatConcludesNothingPaysForOneFetch() throws IOException {
    store("old");
    WalArchive archive = archive("echo %f >>asked; cp %f %p");

    assertThat(archive.tryFetch("old", target(), deadline)).isTrue();
    assertThat(archive.tryFetch("wanted", target(), deadline)).isFalse();
    assertThat(directory.resolve("asked")).hasContent("old\nwanted");
  }

  @Test
  void aProofServesLaterFetchesUntilTheExitCodeChanges() throws IOException {
    Path old = store("old");
    WalArchive archive = archive("echo %f >>asked; [ -e old ] || exit 2; cp %f %p");
    var proof = new WalArchive.Proof();

    for (String name : List.of("first", "second")) {
      assertThat(archive.fetch(name, target(), OLD, proof, () -> deadline))
          .isInstanceOf(Answer.NotFound.class);
    }
    assertThat(directory.resolve("asked")).hasContent("first\nexpired\nold\nfirst\nsecond");

    Files.delete(old);
    assertThat(archive.fetch("second", target(), OLD, proof, () -> deadline))
        .isInstanceOf(Answer.NoAnswer.class);
  }

  @Test
  void tellsTheToolsNotToFetchAhead() throws IOException {
    fetch(archive("echo $PGBACKREST_ARCHIVE_ASYNC $WALG_DOWNLOAD_CONCURRENCY >%p"), OLD);

    assertThat(target()).hasContent("n 1");
  }

  @Test
  void theCommandGetsTheDataDirectoryAsFromPostgres() throws IOException {
    assertThat(fetch(archive("echo \"$PGDATA\" >%p"), OLD)).isInstanceOf(Answer.Found.class);
    assertThat(target()).hasContent(directory.toString());
  }

  private WalArchive archive(String command) {
    return new WalArchive(() -> Optional.of("cd '" + directory + "'; " + command), directory);
  }

  private Answer fetch(WalArchive archive, ExpectedFiles expected) throws IOException {
    return archive.fetch("wanted", target(), expected, deadline);
  }

  private Path store(String name) throws IOException {
    return Files.writeString(directory.resolve(name), name);
  }

  private Path target() {
    return directory.resolve("target");
  }
}
