package dev.primacy.cli.playground;

import dev.primacy.localcluster.PlaygroundDirectory;
import dev.primacy.localcluster.PostgresBinaries;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.postgres.datadir.TestedVersions;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The playground's options for its directory, and for which PostgreSQL to use. */
final class LocalOptions {

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "A new or empty directory for all files. Default: a temporary one.")
  private @Nullable Path dir;

  @Option(
      names = "--bin-dir",
      paramLabel = "DIR",
      description = "The directory of PostgreSQL's binaries. Default: the newest tested one.")
  private @Nullable Path binDir;

  Path chooseDirectory() {
    return PlaygroundDirectory.choose(Optional.ofNullable(dir));
  }

  boolean isPostgresMissing() {
    return binDir == null && PostgresBinaries.find().isEmpty();
  }

  /** Returns the directory of PostgreSQL's binaries. */
  Path requirePostgres() {
    if (binDir != null) {
      return PostgresBinaries.requireIn(binDir.toAbsolutePath());
    }
    return PostgresBinaries.find().orElseThrow(LocalOptions::buildMissingPostgresFailure);
  }

  /** Returns the error that says how to install PostgreSQL. */
  static CommandFailure buildMissingPostgresFailure() {
    return new CommandFailure(
        Exit.CONFIGURATION,
        TestedVersions.RANGE
            + " is missing: sudo apt-get install postgresql (Debian 12 or 13, Ubuntu 24.04),"
            + " or take it from PostgreSQL's own package repository; if it is installed elsewhere,"
            + " give the directory of its binaries with --bin-dir");
  }
}
