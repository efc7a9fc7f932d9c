package dev.primacy.monitor.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.BlockDevice;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the test writes, their times, and the devices' counters. */
final class VolumeWatchTest {
  private static final long HALF_SECOND = 500_000_000;
  private static final Duration POLL = Duration.ofMillis(20);

  private final WriteTimer timer = new WriteTimer();

  @Test
  void leavesNoFileAndLetsGoOfTheVolumeOfAStoppedServer(@TempDir Path data) throws Exception {
    ChangeGate gate = new ChangeGate();
    gate.setMode(AgentMode.PAUSED);
    Disk disk = Disk.newBuilder().setContent("data").setPath(data.toString()).build();
    Deadline limit = Deadline.after(Duration.ofMinutes(1));
    try (VolumeWatch watch = new VolumeWatch(() -> List.of(disk), Set::of, gate)) {
      watch.setServerRunning(true);
      watch.start(_ -> {});
      assertThat(limit.await(POLL, () -> isOpen(data) && DurableFiles.listNames(data).isEmpty()))
          .isTrue();
      assertThat(limit.await(POLL, () -> watch.sample().getFirst().writeTime().isPositive()))
          .isTrue();

      watch.setServerRunning(false);

      assertThat(limit.await(POLL, () -> !isOpen(data) && watch.sample().isEmpty())).isTrue();
    }
  }

  private static boolean isOpen(Path directory) throws IOException {
    Path all = Path.of("/proc/self/fd");
    for (String descriptor : DurableFiles.listNames(all)) {
      try {
        if (Files.readSymbolicLink(all.resolve(descriptor)).startsWith(directory.toRealPath())) {
          return true;
        }
      } catch (IOException e) {
        // It was closed meanwhile.
      }
    }
    return false;
  }

  @ParameterizedTest
  @CsvSource({
    "nothing is written, 0, 1, 0, 20",
    "the device writes for others, 8, 1, 8, 0",
    "it queues behind another volume of its disk, 0, 1, 8, 0",
    "it is frozen beside another volume of its disk, 0, 0, 8, 20"
  })
  void aWriteIsStalledOnlyWhileItsDeviceIs(
      String when, long own, long inFlight, long disks, long seconds) {
    timer.begin(0);
    for (long tick = 1; tick <= 40; tick++) {
      timer.advance(tick * HALF_SECOND);
      timer.recordCounters(
          Optional.of(new BlockDevice.Reading(own * tick, inFlight, disks * tick, 0, 0, 0)));
    }

    assertThat(timer.toSample("", "").writeTime()).hasSeconds(20);
    assertThat(timer.toSample("", "").stalledFor()).as(when).hasSeconds(seconds);
  }

  @Test
  void neitherAStalledHostNorTheWaitForACoreCounts() {
    timer.begin(0);
    timer.finish(100 * HALF_SECOND, Duration.ofMillis(400), Optional.empty());

    assertThat(timer.toSample("", "").writeTime()).hasMillis(100);
  }

  @Test
  void aFullDiskIsNoErrorOfTheVolume() {
    assertThat(catchIOException(() -> Files.writeString(Path.of("/dev/full"), "x")))
        .matches(e -> VolumeProbe.findVolumeError(e).isEmpty());
    assertThat(catchIOException(() -> Files.readString(Path.of("/proc/self/mem"))))
        .matches(e -> VolumeProbe.findVolumeError(e).isPresent());
  }

  @ParameterizedTest
  @CsvSource({"0, false", "8, true"})
  void trustsOnlyCountersThatSeeTheTestWrite(long sectors, boolean isTrusted) {
    for (long round = 0; round < 3; round++) {
      timer.recordCounters(
          Optional.of(new BlockDevice.Reading(sectors * round, 0, sectors * round, 0, 0, 0)));
      timer.begin(round);
      timer.finish(round, Duration.ZERO, Optional.empty());
    }

    assertThat(timer.toSample("", "").counters().isPresent()).isEqualTo(isTrusted);
  }

  @Test
  void forgetsAHungVolumeToWhichNoLinkLeadsAnyMore(@TempDir Path hung, @TempDir Path next)
      throws Exception {
    Path pipe = AgentFile.TEST_WRITE.pathIn(hung); // to open it waits for a reader
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    ChangeGate gate = new ChangeGate();
    gate.setMode(AgentMode.MANAGED);
    List<Path> linked = new CopyOnWriteArrayList<>(List.of(hung));
    Deadline limit = Deadline.after(Duration.ofSeconds(30));
    try (VolumeWatch watch =
        new VolumeWatch(
            () ->
                List.of(
                    Disk.newBuilder()
                        .setContent(VolumeSample.TABLESPACE)
                        .setPath(linked.getFirst().toString())
                        .build()),
            () -> Set.copyOf(linked),
            gate)) {
      watch.start(_ -> {});
      assertThat(
              limit.await(
                  POLL, () -> watch.sample().stream().anyMatch(VolumeSample::isSlowOrFailing)))
          .isTrue();

      linked.set(0, next);

      assertThat(
              limit.await(
                  POLL,
                  () ->
                      watch.sample().stream()
                          .map(VolumeSample::path)
                          .toList()
                          .equals(List.of(next.toString()))))
          .isTrue();
    } finally {
      new RandomAccessFile(pipe.toFile(), "rw").close();
    }
  }
}
