package dev.primacy.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The short form of {@code primacy-bench archive}, with real pgBackRest. */
@Tag("nightly")
class ArchiveBenchIT {

  @Test
  void theFirstBackupReachesEveryRowAlthoughAHostWasLostWhileTheArchiveWasDown() {
    assertThat(new CommandLine(new ArchiveBench()).execute("--changes=3", "--tool=PGBACKREST"))
        .isZero();
  }
}
