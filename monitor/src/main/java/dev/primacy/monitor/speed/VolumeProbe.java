package dev.primacy.monitor.speed;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.linux.BlockDevice;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the test writes on one file system, in a task of its own.
 *
 * <p>Its file is deleted as soon as it is open. So no backup, rewind or upgrade meets it, and an
 * empty directory stays empty.
 */
final class VolumeProbe {
  private static final int BLOCK_BYTES = 4096;
  private static final int RELATION_DEPTH = 3; // version, database, file

  private final Path directory;
  private final ChangeGate gate;
  private final WriteTimer timer = new WriteTimer();
  private final BackgroundTask writes = BackgroundTask.create("volume-probe");
  private volatile Optional<BlockDevice> device = Optional.empty();
  private volatile String content;
  private volatile long deviceNumber;
  private volatile boolean holdsFiles;
  private volatile boolean isListed = true;

  // Only the task uses these.
  private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
  private @Nullable FileChannel file;

  VolumeProbe(Path directory, String content, ChangeGate gate) {
    this.directory = directory;
    this.content = content;
    this.gate = gate;
  }

  /**
   * Sets the description of what PostgreSQL stores on this volume. If it stores nothing here, the
   * probe ends, unless the volume has failed.
   */
  void setContent(Optional<String> found) {
    isListed = found.isPresent();
    found.ifPresent(words -> content = words);
  }

  void advance() {
    timer.advance(System.nanoTime());
  }

  VolumeSample sample() {
    VolumeSample sample = timer.toSample(content, directory.toString());
    // The stall of a failed volume counts as client wait. Its clients get errors, and so are never
    // seen waiting.
    return sample.error().isPresent() && holdsFiles
        ? sample.withClientWait(sample.stalledFor())
        : sample;
  }

  /** Lists the disks under the volume again. LVM and multipath change them while it is mounted. */
  void refreshDevice() {
    device = BlockDevice.find(deviceNumber);
  }

  /** Reads the counters, and begins a write unless one is in progress. */
  void startWrite(boolean keepOpen) {
    timer.recordCounters(device.flatMap(found -> found.read(System.nanoTime())));
    writes.start(Duration.ZERO, () -> gate.run(ChangeKind.TEST_COMMITS, () -> write(keepOpen)));
  }

  private void write(boolean keepOpen) {
    boolean isLast = !isListed;
    Optional<String> failure = Optional.empty();
    Duration forCore = Duration.ZERO;
    try {
      FileChannel open = file == null ? createFile() : file;
      Duration before = RunningProcesses.readOwnCpuWait();
      timer.begin(System.nanoTime());
      overwrite(open);
      forCore = RunningProcesses.readOwnCpuWait().minus(before);
    } catch (IOException e) {
      failure = findVolumeError(e);
      holdsFiles = failure.isPresent() && mayHoldFiles();
      closeFile();
    }
    timer.finish(System.nanoTime(), forCore.abs(), failure);
    if (isLast && failure.isEmpty()) {
      stop();
    } else if (!keepOpen) {
      closeFile();
    }
  }

  private boolean mayHoldFiles() {
    try (Stream<Path> files =
        Files.find(directory, RELATION_DEPTH, (_, found) -> found.isRegularFile())) {
      return files.findAny().isPresent();
    } catch (IOException | UncheckedIOException e) {
      return true;
    }
  }

  /** Writes the block once, so that later writes need neither space nor the journal. */
  private FileChannel createFile() throws IOException {
    timer.begin(System.nanoTime());
    deviceNumber = (long) Files.getAttribute(directory, "unix:dev");
    refreshDevice();
    FileChannel open =
        FileChannel.open(AgentFile.TEST_WRITE.pathIn(directory), CREATE, WRITE, DELETE_ON_CLOSE);
    file = open;
    overwrite(open);
    return open;
  }

  private void overwrite(FileChannel open) throws IOException {
    open.write(block.clear().putLong(0, System.nanoTime()), 0);
    open.force(false);
  }

  /**
   * Returns the error if it is one of a failed volume. Errors are matched by their text, because
   * Java gives only that text, in the host's language.
   */
  static Optional<String> findVolumeError(IOException e) {
    return Stream.of(Libc.EROFS, Libc.EIO, Libc.ENOTCONN, Libc.ESTALE)
        .map(Libc::describeError)
        .filter(String.valueOf(e.getMessage())::contains)
        .findFirst();
  }

  private void closeFile() {
    try (FileChannel _ = file) {
      file = null;
    } catch (IOException e) {
      // The descriptor is free all the same, and the next write shows the error.
    }
  }

  /** Closes the file soon, so that the volume can be unmounted. */
  void releaseFile() {
    writes.request(this::closeFile);
  }

  /** Does not interrupt a write: that would wait for a hung volume. */
  void stop() {
    releaseFile();
    writes.shutDown();
  }

  boolean isStopped() {
    return writes.isShutDown();
  }
}
