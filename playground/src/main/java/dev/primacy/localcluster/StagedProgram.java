package dev.primacy.localcluster;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Copies this program to a directory that every user can read: the launcher script, which sets the
 * JVM's options, and the jars beside it. So a build can go on meanwhile, and the processes run even
 * if other users may not read the caller's home directory.
 *
 * <p>The launcher is a resource of {@code cli}, so that module must be on the class path.
 */
public final class StagedProgram {

  private static final List<String> LAUNCHER_FILES =
      List.of(
          "primacy",
          "lib/jvm.options",
          "lib/daemon.options",
          "lib/command.options",
          "lib/run-and-cache");
  // Tests set this system property to the build directory of `cli`, because no start-up cache fits
  // their own class path.
  private static final String PROGRAM = "primacy.program";

  private StagedProgram() {}

  /** Returns the launcher script of the copy. */
  static Path launcherPath(Path directory) {
    return directory.resolve("primacy");
  }

  static void copyTo(Path directory) throws IOException {
    Path lib = directory.resolve("lib");
    List<String> names = new ArrayList<>();
    for (Path source : classPath()) {
      String name = chooseCopyName(source, names.size());
      copy(source, lib.resolve(name));
      names.add(name);
    }
    Files.writeString(lib.resolve("classpath"), String.join(":", names) + "\n");
    for (String name : LAUNCHER_FILES) {
      try (InputStream content = StagedProgram.class.getResourceAsStream("/launcher/" + name)) {
        Files.copy(Objects.requireNonNull(content, name), directory.resolve(name));
      }
    }
    Files.setPosixFilePermissions(
        launcherPath(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /** Returns the jars or class directories of this program. */
  public static List<Path> classPath() {
    String built = System.getProperty(PROGRAM, "");
    if (!built.isEmpty()) {
      return listJars(Path.of(built).normalize());
    }
    return Stream.of(System.getProperty("java.class.path", "").split(File.pathSeparator, -1))
        .filter(element -> !element.isEmpty())
        .map(element -> Path.of(element).toAbsolutePath())
        .filter(Files::exists)
        .toList();
  }

  /** Returns the directory of this program's jars. */
  public static Path findJarDirectory() {
    Path first = classPath().getFirst();
    return Optional.ofNullable(first.getParent()).orElse(first);
  }

  /** Keeps the relative path, because a start-up cache is valid only for the same class path. */
  private static String chooseCopyName(Path source, int number) {
    return source.startsWith(findJarDirectory())
        ? findJarDirectory().relativize(source).toString()
        : "%02d-%s".formatted(number, source.getFileName());
  }

  /** Keeps the modification time, because a start-up cache checks that too. */
  private static void copy(Path source, Path target) throws IOException {
    Files.createDirectories(target.getParent());
    try (Stream<Path> files = Files.walk(source, FileVisitOption.FOLLOW_LINKS)) {
      for (Path file : files.toList()) {
        Path copy = Files.copy(file, target.resolve(source.relativize(file)));
        Files.setLastModifiedTime(copy, Files.getLastModifiedTime(file));
      }
    }
  }

  private static List<Path> listJars(Path built) {
    try {
      String names = "primacy-cli.jar:" + Files.readString(built.resolve("classpath")).strip();
      return Stream.of(names.split(":", -1)).map(built::resolve).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
