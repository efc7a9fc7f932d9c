package dev.primacy.core;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates, copies and starts a server with PostgreSQL's own programs, and no code of Primacy. A
 * program that fails also fails the test.
 *
 * @param asUser the words that run a command as the server's user; empty for the caller
 */
public record PlainServer(Path binDir, Path dataDir, List<String> asUser) {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Creates a database without checksums, and with WAL files of 1 MB. */
  public void initdb(String... options) {
    List<String> all = new ArrayList<>(List.of("--no-sync", "--wal-segsize=1"));
    if (execute("initdb", List.of("--help")).contains("--no-data-checksums")) {
      all.add("--no-data-checksums");
    }
    run("initdb", all, options);
  }

  /** Copies a running server, and configures the copy as its standby. */
  public void copyFrom(String conninfo, String... options) {
    run("pg_basebackup", List.of("-d", conninfo, "--no-sync", "-R", "-c", "fast"), options);
  }

  /** Runs {@code pg_ctl}. A server that it starts writes to {@link #log}. */
  public void pgCtl(String... arguments) {
    run("pg_ctl", List.of("-l", log().toString()), arguments);
  }

  public Path log() {
    return dataDir.resolveSibling("by-hand.log");
  }

  private void run(String program, List<String> usual, String... more) {
    List<String> arguments = new ArrayList<>(List.of("-D", dataDir.toString()));
    arguments.addAll(usual);
    arguments.addAll(List.of(more));
    execute(program, arguments);
  }

  /** Runs any of PostgreSQL's binaries, and returns its output. */
  public String execute(String program, List<String> arguments) {
    List<String> command = new ArrayList<>(asUser);
    command.add(binDir.resolve(program).toString());
    command.addAll(arguments);
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(new File("/")).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    try {
      Path file = Files.createTempFile("primacy", ".out");
      Process process = builder.redirectOutput(file.toFile()).start();
      boolean succeeded = process.waitFor(LIMIT) && process.exitValue() == 0;
      process.destroyForcibly();
      String output = Files.readString(file, ISO_8859_1);
      Files.delete(file);
      assertThat(succeeded).as("%s: %s", command, output).isTrue();
      return output;
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(command.toString(), e);
    }
  }
}
