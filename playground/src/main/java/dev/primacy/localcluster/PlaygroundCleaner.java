package dev.primacy.localcluster;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Removes the files and processes of playgrounds that have ended or were killed. */
public final class PlaygroundCleaner {

  private static final Pattern OURS = Pattern.compile("program|secrets|tls|[mn][0-9]");

  private PlaygroundCleaner() {}

  /** Stops the processes and removes the files of this user's playgrounds that were killed. */
  public static void clean(
      PlaygroundDiscoveryDirectory markers, OsUser user, Consumer<String> progress) {
    for (PlaygroundDiscoveryDirectory.Found found : markers.listStale()) {
      PlaygroundDiscoveryFile marker = found.marker();
      progress.accept("cleaning up after a playground that was killed, in " + marker.directory());
      marker.processes().stream()
          .flatMap(process -> process.findProcess().stream())
          .forEach(ProcessHandle::destroyForcibly);
      marker.dataDirs().forEach(dataDir -> NodePostgres.stop(marker.binDir(), user, dataDir));
      try {
        if (!marker.isKept()) {
          remove(marker.directory());
        }
        Files.deleteIfExists(found.file());
      } catch (IOException e) {
        progress.accept("some of its files could not be removed: " + e.getMessage());
      }
    }
  }

  /** Removes a playground's directory, but no directory that contains other files. */
  static void remove(Path directory) throws IOException {
    // Unlike a walk by paths, rm cannot be led elsewhere by a directory that becomes a link.
    List<String> command = List.of("rm", "-rf", "--", directory.toString());
    if (isPlayground(directory) && new ProgramRunner(command).runOnTerminal() != 0) {
      throw new IOException("rm failed");
    }
  }

  /** Whether the directory contains only what a playground writes. */
  static boolean isPlayground(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.allMatch(entry -> OURS.matcher(entry.getFileName().toString()).matches());
    }
  }
}
