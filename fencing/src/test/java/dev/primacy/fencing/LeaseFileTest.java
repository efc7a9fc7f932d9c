package dev.primacy.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.primacy.core.Releases;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.NewerStateException;
import dev.primacy.os.linux.Sysctl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeaseFileTest {

  private static final Lease LEASE =
      new Lease(7, new MonoTime(-5_000_000_001L), Duration.ofSeconds(5));

  @TempDir private Path directory;
  private Path bootId = Path.of("");
  private LeaseFile file = new LeaseFile(Path.of(""));

  @BeforeEach
  void boot() throws IOException {
    bootId = Files.createDirectories(directory.resolve("kernel/random")).resolve("boot_id");
    Files.writeString(bootId, "one\n");
    file = new LeaseFile(directory, new Sysctl(directory));
  }

  @Test
  void damageNeverKeepsTheAgentFromStarting() throws IOException {
    file.save(Optional.of(LEASE));
    Path saved = directory.resolve("lease");

    DamagedInput.feedFile(
        saved,
        _ ->
            assertThat(catchThrowable(file::load))
                .matches(thrown -> thrown == null || thrown instanceof NewerStateException),
        Files.readAllBytes(saved));
  }

  @Test
  void thereIsNoneBeforeTheFirst() throws IOException {
    assertThat(file.load()).isEmpty();
  }

  @Test
  void isFoundByTheNextAgent() throws IOException {
    file.save(Optional.of(LEASE));
    assertThat(new LeaseFile(directory, new Sysctl(directory)).load()).hasValue(LEASE);
  }

  @Test
  void oneOfANewerVersionIsNeitherIgnoredNorDeleted() throws IOException {
    Path newer = Files.writeString(directory.resolve("lease"), "primacy agent lease 2\n");

    assertThatThrownBy(file::inherit).isInstanceOf(NewerStateException.class);
    assertThat(newer).hasContent("primacy agent lease 2");
  }

  @Test
  void isReadAndWrittenAsInEachRelease() throws IOException {
    file.save(Optional.of(LEASE));
    for (Path sample : Releases.list("agent")) {
      Releases.freeze(sample.resolve("lease"), Files.readAllBytes(directory.resolve("lease")));
      assertThat(new LeaseFile(sample, new Sysctl(directory)).load()).hasValue(LEASE);
      assertThat(directory.resolve("lease")).hasSameBinaryContentAs(sample.resolve("lease"));
    }
  }

  @Test
  void laidDownItIsGone() throws IOException {
    file.save(Optional.of(LEASE));
    file.save(Optional.empty());
    assertThat(file.load()).isEmpty();
  }

  /** After a reboot the monotonic clock starts again, so old values mean nothing. */
  @Test
  void doesNotOutliveTheHost() throws IOException {
    file.save(Optional.of(LEASE));
    Files.writeString(bootId, "two\n");
    assertThat(file.load()).isEmpty();
  }

  @Test
  void whereNobodyKnowsWhichBootItIsNothingIsBelieved() throws IOException {
    file.save(Optional.of(LEASE));
    Files.delete(bootId);
    assertThat(file.load()).isEmpty();
    file.save(Optional.of(LEASE));
    assertThat(file.load()).isEmpty();
  }

  @Test
  void whatCannotBeReadIsNoLease() throws IOException {
    Files.writeString(directory.resolve("lease"), "primacy agent lease 1\none\n7\nx\n5\n");
    assertThat(file.load()).isEmpty();
  }

  @Test
  void onlyTheFirstAgentFindsItAsItWasGranted() throws IOException {
    file.save(Optional.of(LEASE));
    assertThat(file.inherit()).hasValue(LEASE);
    assertThat(file.inherit()).hasValue(LEASE.asInherited());
  }
}
