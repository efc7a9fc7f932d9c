package dev.primacy.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;

/**
 * A time of day that a test can move, by libfaketime. It holds for all processes that a cluster's
 * launcher starts, and so for PostgreSQL too. The test's own JVM keeps the real time.
 */
record ShiftedClock(Path directory) {

  /** Call it before the cluster starts. */
  void install() throws IOException {
    setDay(0);
    Files.setOwner(Files.createFile(listOfPids()), Files.getOwner(directory));
    writeScript(
        wrapper(),
        """
        echo $$ >>%s
        export LD_PRELOAD=%s FAKETIME_TIMESTAMP_FILE=%s FAKETIME_CACHE_DURATION=1 NO_FAKE_STAT=1
        # Otherwise each timed wait of a JVM ends at once.
        export FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
        exec "$@"
        """
            .formatted(listOfPids(), findLibrary(), directory.resolve("clock")));
    Path launcher = directory.resolve("program/primacy");
    Path original = Files.move(launcher, launcher.resolveSibling("primacy-original"));
    writeScript(launcher, "exec %s %s \"$@\"\n".formatted(wrapper(), original));
  }

  /** Returns a program that runs its arguments with this clock. */
  Path wrapper() {
    return directory.resolve("with-clock");
  }

  /** Running processes notice it within two seconds. */
  void setDay(int day) throws IOException {
    Path draft = Files.writeString(directory.resolve("clock.draft"), "+" + day + "d\n");
    Files.move(draft, directory.resolve("clock"), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Removes the shared memory that libfaketime leaves behind when a process is killed. */
  void remove() {
    try {
      for (String pid : Files.readAllLines(listOfPids())) {
        for (String prefix : List.of("faketime_shm_", "sem.faketime_sem_")) {
          Files.deleteIfExists(Path.of("/dev/shm", prefix + Long.parseLong(pid)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path listOfPids() {
    return directory.resolve("clock.pids");
  }

  private static void writeScript(Path file, String text) throws IOException {
    Files.writeString(file, "#!/bin/sh\n" + text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static Path findLibrary() throws IOException {
    try (Stream<Path> folders = Files.list(Path.of("/usr/lib"))) {
      return folders
          .map(folder -> folder.resolve("faketime/libfaketimeMT.so.1"))
          .filter(Files::exists)
          .findFirst()
          .orElseThrow(() -> new AssertionError("libfaketime: apt-get install libfaketime"));
    }
  }
}
