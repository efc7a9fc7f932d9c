package dev.primacy.os.linux;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/** Keeps root from running or following what another user can change or replace. */
public final class RootPaths {

  private static final int GROUP_WRITE = 0020;
  private static final int OTHERS_WRITE = 0002;
  private static final int STICKY = 01000;

  private RootPaths() {}

  /** Returns why this process must not run the program. Only root ever gets a reason. */
  public static Optional<String> explainIfUnsafeToRun(Path program) {
    try {
      return findChangeablePart(program)
          .map(part ->
              "root does not run %s, because another user can change %s".formatted(program, part));
    } catch (IOException e) {
      return Optional.of("root does not run %s: %s".formatted(program, FailureText.describe(e)));
    }
  }

  /**
   * Returns the first part of the path that another user can change, or create if it is missing.
   * Only root ever gets one. The search begins at {@code /}, so nobody can replace a part after it
   * has passed.
   */
  public static Optional<Path> findChangeablePart(Path path) throws IOException {
    if (!EffectiveUser.isRoot()) {
      return Optional.empty();
    }
    Path parent = Path.of("/");
    for (Path name : path.toAbsolutePath()) {
      Path part = parent.resolve(name);
      if (!Files.exists(part, NOFOLLOW_LINKS)) {
        return isWritableByOthers(parent.toRealPath()) ? Optional.of(parent) : Optional.empty();
      }
      if (readNumber(part, "uid") != 0) {
        return Optional.of(part);
      }
      if (Files.isSymbolicLink(part)) {
        var _ = Files.readAttributes(part, BasicFileAttributes.class); // fails for a loop of links
        Optional<Path> behind = findChangeablePart(parent.resolve(Files.readSymbolicLink(part)));
        if (behind.isPresent()) {
          return behind;
        }
      } else if (isWritableByOthers(part) && !isSticky(part)) {
        return Optional.of(part);
      }
      parent = part;
    }
    return Optional.empty();
  }

  /** In a sticky directory, such as {@code /tmp}, only root can replace an entry of root. */
  private static boolean isSticky(Path part) throws IOException {
    return Files.isDirectory(part) && (readNumber(part, "mode") & STICKY) != 0;
  }

  private static boolean isWritableByOthers(Path part) throws IOException {
    int others = readNumber(part, "gid") == 0 ? OTHERS_WRITE : OTHERS_WRITE | GROUP_WRITE;
    return (readNumber(part, "mode") & others) != 0;
  }

  private static int readNumber(Path part, String attribute) throws IOException {
    return (int) Files.getAttribute(part, "unix:" + attribute, NOFOLLOW_LINKS);
  }
}
