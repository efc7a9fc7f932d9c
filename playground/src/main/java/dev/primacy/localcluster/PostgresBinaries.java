package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.TestedVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds PostgreSQL's binaries on this host. */
public final class PostgresBinaries {

  private static final List<String> NEEDED =
      List.of("postgres", "initdb", "pg_basebackup", "pg_ctl", "psql");

  private PostgresBinaries() {}

  /**
   * Returns the directory of the newest tested version; empty without any PostgreSQL. Fails if only
   * untested versions are installed.
   */
  public static Optional<Path> find() {
    List<Path> packaged =
        Stream.of(
                listBinDirs(Path.of("/usr/lib/postgresql"), ""),
                listBinDirs(Path.of("/usr"), "pgsql-"),
                listBinDirs(Path.of("/opt/postgresql"), ""))
            .flatMap(List::stream)
            .map(folder -> folder.resolve("bin"))
            .filter(PostgresBinaries::isComplete)
            .toList();
    return choose(packaged, findOnPath());
  }

  /** Whether the directory has all programs that a node needs. */
  public static boolean isComplete(Path binDir) {
    return NEEDED.stream().allMatch(name -> Files.isExecutable(binDir.resolve(name)));
  }

  static Optional<Path> choose(List<Path> packaged, Optional<Path> onPath) {
    TreeMap<Integer, Path> tested = new TreeMap<>();
    for (Path folder : packaged) {
      InstalledVersion.findMajor(folder)
          .filter(TestedVersions::includes)
          .ifPresent(major -> tested.putIfAbsent(major, folder));
    }
    return tested.isEmpty()
        ? onPath.or(() -> packaged.stream().findFirst()).map(PostgresBinaries::requireIn)
        : Optional.of(tested.lastEntry().getValue());
  }

  private static Optional<Path> findOnPath() {
    return ProgramRunner.find("postgres")
        .flatMap(program -> Optional.ofNullable(program.getParent()))
        .filter(PostgresBinaries::isComplete);
  }

  private static List<Path> listBinDirs(Path folder, String prefix) {
    List<Path> found = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (Stream<Path> entries = Files.list(folder)) {
        entries
            .filter(entry -> entry.getFileName().toString().startsWith(prefix))
            .sorted()
            .forEach(found::add);
      } catch (IOException e) {
        return List.of(); // this user may not read the directory, so it is no help
      }
    }
    return List.copyOf(found);
  }

  /** Returns the directory, or fails if it lacks a program or has an untested version. */
  public static Path requireIn(Path folder) {
    if (!isComplete(folder)) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          "%s lacks some of PostgreSQL's binaries: postgres initdb pg_basebackup pg_ctl psql"
              .formatted(folder));
    }
    var untested = TestedVersions.checkBinaries(folder);
    if (untested.isPresent()) {
      throw new CommandFailure(Exit.CONFIGURATION, untested.get().describe());
    }
    return folder;
  }
}
