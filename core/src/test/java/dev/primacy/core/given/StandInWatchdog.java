package dev.primacy.core.given;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/** Runs {@code testing/stand-in-watchdog}. No unit test opens a real watchdog. */
public final class StandInWatchdog implements AutoCloseable {

  private final Path directory;
  private final Process process;
  private final List<String[]> events = new CopyOnWriteArrayList<>();

  /**
   * @param options as the script describes them
   */
  public StandInWatchdog(Path directory, String... options) throws IOException {
    this.directory = directory;
    List<String> command = new ArrayList<>(List.of(script().toString(), directory.toString()));
    command.addAll(List.of(options));
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
    String first = String.valueOf(lines.readLine());
    if (!first.startsWith("ready")) {
      throw new IOException("the stand-in watchdog needs root and /dev/fuse: " + first);
    }
    Thread.ofPlatform()
        .daemon()
        .start(() -> lines.lines().forEach(line -> events.add(line.split(" "))));
  }

  private static Path script() {
    Path folder = Path.of("").toAbsolutePath();
    while (!Files.exists(folder.resolve("testing/stand-in-watchdog"))) {
      folder = Objects.requireNonNull(folder.getParent());
    }
    return folder.resolve("testing/stand-in-watchdog");
  }

  public Path device() {
    return directory.resolve("dev/watchdog0");
  }

  /** Each is armed, disarmed or fired. */
  public List<String> events() {
    return events.stream().map(event -> event[0]).toList();
  }

  /** When the last event happened, as {@link System#nanoTime}. */
  public long lastEventNanos() {
    return Long.parseLong(events.getLast()[1]);
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    var _ = process.onExit().join();
  }
}
