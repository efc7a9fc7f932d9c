package dev.primacy.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A real pgBackRest repository that all servers of a test share. If the test runs as root,
 * pgBackRest runs as {@code postgres}, like the servers. A test that uses it takes its servers from
 * {@link TestPostgres#forDebianTools}, and must not have the tag "basic".
 */
public final class PgBackRest {
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private final Path directory;

  /** How pgBackRest reaches a running server. */
  public record Server(Path dataDir, Path socketDir, int port) {
    private String options() {
      return "--pg1-path=%s --pg1-socket-path=%s --pg1-port=%d".formatted(dataDir, socketDir, port);
    }
  }

  /** Creates the directory, whose parent the servers' user must be able to enter. */
  public PgBackRest(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("pgbackrest.conf"),
        """
        [global]
        repo1-path=%1$s/repository
        repo1-retention-full=9
        repo1-bundle=y
        lock-path=%1$s/lock
        spool-path=%1$s/spool
        log-level-file=off
        compress-type=lz4
        start-fast=y
        """
            .formatted(directory));
    if (IS_ROOT) {
      var users = directory.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(directory, users.lookupPrincipalByName("postgres"));
    }
  }

  /** Returns the repository's directory. While it has another name, the archive is down. */
  public Path repository() {
    return directory.resolve("repository");
  }

  /** Returns a shell command with these arguments, such as {@code restore --pg1-path="%d"}. */
  public String command(String arguments) {
    return "pgbackrest --config=%s/pgbackrest.conf --stanza=main %s"
        .formatted(directory, arguments);
  }

  /** Serves every node, because it runs in the node's data directory. */
  public String archiveCommand() {
    return command("--pg1-path=\"$PWD\" archive-push \"%p\"");
  }

  /** As in the guide, it names no data directory. */
  public String restoreCommand() {
    return command("archive-get %f \"%p\"");
  }

  /** Prepares the repository. Until then, {@link #archiveCommand} fails. */
  public void createStanza(Server primary) throws IOException {
    run(primary.options() + " stanza-create");
  }

  /** Makes a full backup of a primary that archives with {@link #archiveCommand}. */
  public void backUp(Server primary) throws IOException {
    run(primary.options() + " --type=full backup");
  }

  /** Runs pgBackRest, which must succeed, and returns its output. */
  public String run(String arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of("timeout", "120"));
    if (IS_ROOT) {
      words.addAll(List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    }
    words.addAll(List.of("sh", "-c", "exec " + command(arguments)));
    Process process =
        new ProcessBuilder(words).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException("pgbackrest " + arguments + " failed: " + output);
    }
    return output;
  }
}
