package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.linux.RootPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Chooses a playground's directory: a new temporary one, or an empty one given by the caller. */
public final class PlaygroundDirectory {

  // A socket's path has at most 107 bytes, including the node, `.s.PGSQL.` and the port.
  private static final int MAX_PATH_LENGTH = 75;
  // The path is written into YAML, a class path and PostgreSQL's settings.
  private static final Pattern HARMLESS = Pattern.compile("[\\w/.+@~-]+");

  private PlaygroundDirectory() {}

  public static Path choose(Optional<Path> preferred) {
    try {
      Path directory =
          preferred.isPresent()
              ? requireUsable(preferred.get())
              : Files.createTempDirectory("primacy-").toRealPath();
      requireHarmless(directory);
      return directory;
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED,
          "cannot create the directory: %s; choose another one with --dir".formatted(e));
    }
  }

  private static Path requireUsable(Path preferred) throws IOException {
    requireHarmless(preferred.toAbsolutePath());
    Path existing = preferred.toAbsolutePath();
    while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    requireSafeForRoot(existing);
    Path directory = Files.createDirectories(preferred.toAbsolutePath()).toRealPath();
    requireSafeForRoot(preferred.resolve("any-new-file"));
    try (Stream<Path> entries = Files.list(directory)) {
      if (entries.findAny().isPresent()) {
        throw new CommandFailure(
            Exit.FAILED, "%s is not empty; choose a new directory with --dir".formatted(directory));
      }
    }
    return directory;
  }

  /** Root writes into the directory, so no other user may fill it or put a link in its place. */
  private static void requireSafeForRoot(Path path) throws IOException {
    Optional<Path> part = RootPaths.findChangeablePart(path);
    if (part.isPresent()) {
      throw new CommandFailure(
          Exit.FAILED,
          "another user can change %s; choose another directory with --dir, or run this as an ordinary user"
              .formatted(part.get()));
    }
  }

  private static void requireHarmless(Path directory) {
    String text = directory.toString();
    if (!HARMLESS.matcher(text).matches() || text.length() > MAX_PATH_LENGTH) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s is not allowed: use a path of at most %d letters, digits and /._+@~- for --dir"
              .formatted(directory, MAX_PATH_LENGTH));
    }
  }
}
