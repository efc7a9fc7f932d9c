package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds PostgreSQL's programs on this host. */
public final class PostgresPrograms {

  /** The oldest major version of PostgreSQL that Primacy supports. */
  public static final int OLDEST = 13;

  private static final List<String> NEEDED =
      List.of("postgres", "initdb", "pg_basebackup", "pg_ctl", "psql");
  private static final Pattern VERSION = Pattern.compile("(?:.*[/-])?(\\d+)(?:\\.\\d+)?(?:/.*)?");

  private PostgresPrograms() {}

  /** Returns the directory of the newest usable version; empty if there is none. */
  public static Optional<Path> find() {
    return findNewest(
            Stream.of(
                    listBinDirs(Path.of("/usr/lib/postgresql")),
                    listBinDirs(Path.of("/usr"), "pgsql-"),
                    listBinDirs(Path.of("/opt/postgresql")))
                .flatMap(List::stream)
                .map(folder -> folder.resolve("bin"))
                .filter(PostgresPrograms::isComplete)
                .toList())
        .or(PostgresPrograms::findOnPath);
  }

  /** Whether the directory has all programs that a node needs. */
  public static boolean isComplete(Path binDir) {
    return NEEDED.stream().allMatch(name -> Files.isExecutable(binDir.resolve(name)));
  }

  static Optional<Path> findNewest(List<Path> binDirs) {
    return binDirs.stream()
        .filter(folder -> parseVersion(folder) >= OLDEST)
        .reduce((a, b) -> parseVersion(b) > parseVersion(a) ? b : a);
  }

  private static int parseVersion(Path binDir) {
    Matcher matcher = VERSION.matcher(String.valueOf(binDir.getParent()));
    return matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
  }

  private static Optional<Path> findOnPath() {
    return ProgramRunner.find("postgres")
        .flatMap(program -> Optional.ofNullable(program.getParent()))
        .filter(PostgresPrograms::isComplete);
  }

  private static List<Path> listBinDirs(Path folder) {
    return listBinDirs(folder, "");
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
    return found;
  }

  /** Returns a directory that the user has named, or fails if it lacks a program. */
  public static Path requireIn(Path folder) {
    if (!isComplete(folder)) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          "%s lacks some of PostgreSQL's programs: postgres initdb pg_basebackup pg_ctl psql"
              .formatted(folder));
    }
    return folder;
  }
}
