package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Copies this program to a directory that every user can read: the launcher script, which sets the
 * JVM's options, and the jars beside it. So a build can go on meanwhile, and the processes run even
 * if other users may not read the caller's home directory.
 */
final class StagedProgram {

  private static final String LAUNCHER = "primacy.launcher";
  // Tests name the build directory of `cli` here, because no start-up cache fits their class path.
  private static final String PROGRAM = "primacy.program";

  private StagedProgram() {}

  /** Returns the launcher script of the copy. */
  static Path launcher(Path directory) {
    return directory.resolve("primacy");
  }

  static void stage(Path directory) throws IOException {
    String launcher = System.getProperty(LAUNCHER, "");
    if (launcher.isEmpty()) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "the launcher script is unknown; start this program as ./primacy");
    }
    Path lib = directory.resolve("lib");
    List<String> names = new ArrayList<>();
    for (Path source : classPath()) {
      String name = name(source, names.size());
      copy(source, lib.resolve(name));
      names.add(name);
    }
    Files.writeString(lib.resolve("classpath"), String.join(":", names) + "\n");
    if (StartupCacheTraining.isDone()) {
      for (Path learnt : StartupCacheTraining.caches(home())) {
        Files.copy(learnt, lib.resolve(learnt.getFileName()));
      }
    }
    Path copy = launcher(directory);
    Files.copy(Path.of(launcher), copy, StandardCopyOption.REPLACE_EXISTING);
    Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /** Returns the jars or class directories of this program. */
  static List<Path> classPath() {
    String built = System.getProperty(PROGRAM, "");
    if (!built.isEmpty()) {
      return jarsOf(Path.of(built).normalize());
    }
    return Stream.of(System.getProperty("java.class.path", "").split(File.pathSeparator, -1))
        .filter(element -> !element.isEmpty())
        .map(element -> Path.of(element).toAbsolutePath())
        .filter(Files::exists)
        .toList();
  }

  /** Returns the directory of this program's jars. */
  static Path home() {
    Path first = classPath().getFirst();
    return Optional.ofNullable(first.getParent()).orElse(first);
  }

  /** Keeps the relative path, because a start-up cache is valid only for the same class path. */
  private static String name(Path source, int number) {
    return source.startsWith(home())
        ? home().relativize(source).toString()
        : "%02d-%s".formatted(number, source.getFileName());
  }

  /** Keeps the modification time, because a start-up cache checks that too. */
  private static void copy(Path source, Path target) throws IOException {
    Files.createDirectories(target.getParent());
    if (Files.isRegularFile(source)) {
      Files.copy(source, target);
      Files.setLastModifiedTime(target, Files.getLastModifiedTime(source));
      return;
    }
    Files.walkFileTree(
        source,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(target.resolve(source.relativize(folder).toString()));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(file, target.resolve(source.relativize(file).toString()));
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private static List<Path> jarsOf(Path built) {
    try {
      String names = "primacy-cli.jar:" + Files.readString(built.resolve("classpath")).strip();
      return Stream.of(names.split(":", -1)).map(built::resolve).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
