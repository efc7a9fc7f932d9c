package dev.primacy.core;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Stands in for a PostgreSQL that cannot be installed. Its programs only tell their version. */
public final class VersionedBinaries {

  private VersionedBinaries() {}

  /** Returns a new directory below {@code parent}, with the programs of a version like 19beta1. */
  public static Path create(Path parent, String version) throws IOException {
    Path binDir = Files.createDirectories(parent.resolve(version).resolve("bin"));
    for (String name : List.of("postgres", "initdb", "pg_basebackup", "pg_ctl", "psql")) {
      String script = "#!/bin/sh\necho '%s (PostgreSQL) %s'\n".formatted(name, version);
      Files.setPosixFilePermissions(
          Files.writeString(binDir.resolve(name), script),
          PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    return binDir;
  }
}
