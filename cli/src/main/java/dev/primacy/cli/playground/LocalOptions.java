package dev.primacy.cli.playground;

import dev.primacy.localcluster.PostgresPrograms;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of commands that run a local cluster: its directory, and which PostgreSQL to use. */
final class LocalOptions {

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "A new or empty directory for all files. Default: a temporary one.")
  private @Nullable Path dir;

  @Option(
      names = "--bin-dir",
      paramLabel = "DIR",
      description = "The directory of PostgreSQL's programs. Default: the newest installed.")
  private @Nullable Path binDir;

  @Option(
      names = "--no-install",
      description = "Do not install PostgreSQL if it is missing; only say how.")
  private boolean noInstall;

  Path chooseDirectory() {
    return PlaygroundDirectory.choose(Optional.ofNullable(dir));
  }

  /** Returns the directory of PostgreSQL's programs, and installs them if missing and allowed. */
  Path findOrInstallPostgres(Consumer<String> progress) {
    if (binDir != null) {
      return PostgresPrograms.requireIn(binDir.toAbsolutePath());
    }
    Optional<Path> found = PostgresPrograms.find();
    if (found.isEmpty() && !noInstall && Apt.isUsable()) {
      progress.accept(
          "installing PostgreSQL: apt-get install postgresql (--no-install prevents this)");
      Apt.install("postgresql");
      found = PostgresPrograms.find();
    }
    return found.orElseThrow(LocalOptions::buildMissingPostgresFailure);
  }

  /** Returns the error that says how to install PostgreSQL. */
  static CommandFailure buildMissingPostgresFailure() {
    return new CommandFailure(
        Exit.CONFIGURATION,
        "PostgreSQL %d or newer is missing: sudo apt-get install postgresql (Debian, Ubuntu)"
                .formatted(PostgresPrograms.OLDEST)
            + " or sudo dnf install postgresql-server (Fedora, RHEL); if it is installed elsewhere,"
            + " give the directory of its programs with --bin-dir");
  }
}
