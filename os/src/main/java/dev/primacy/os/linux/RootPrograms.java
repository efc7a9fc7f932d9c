package dev.primacy.os.linux;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/** Keeps root from running a program that another user can change or replace. */
public final class RootPrograms {

  private static final int GROUP_WRITE = 0020;
  private static final int OTHERS_WRITE = 0002;
  private static final int STICKY = 01000;

  private RootPrograms() {}

  /** Returns why this process must not run the program. Only root ever gets a reason. */
  public static Optional<String> explainIfUnsafe(Path program) {
    try {
      return Libc.isRoot()
          ? findChangeablePart(program)
              .map(part ->
                  "root does not run %s, because another user can change %s"
                      .formatted(program, part))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.of("root does not run %s: %s".formatted(program, FailureText.describe(e)));
    }
  }

  /** Goes down from {@code /}, so nobody can replace a part after it has passed. */
  private static Optional<Path> findChangeablePart(Path path) throws IOException {
    Path part = Path.of("/");
    for (Path name : path.toAbsolutePath()) {
      part = part.resolve(name);
      if (readNumber(part, "uid") != 0) {
        return Optional.of(part);
      }
      if (Files.isSymbolicLink(part)) {
        var _ = Files.readAttributes(part, BasicFileAttributes.class); // fails for a loop of links
        Optional<Path> behind =
            findChangeablePart(part.resolveSibling(Files.readSymbolicLink(part)));
        if (behind.isPresent()) {
          return behind;
        }
      } else if (isWritableByOthers(part)) {
        return Optional.of(part);
      }
    }
    return Optional.empty();
  }

  /** In a sticky directory, such as {@code /tmp}, only root can replace an entry of root. */
  private static boolean isWritableByOthers(Path part) throws IOException {
    int mode = readNumber(part, "mode");
    int others = readNumber(part, "gid") == 0 ? OTHERS_WRITE : OTHERS_WRITE | GROUP_WRITE;
    return (mode & others) != 0 && !(Files.isDirectory(part) && (mode & STICKY) != 0);
  }

  private static int readNumber(Path part, String attribute) throws IOException {
    return (int) Files.getAttribute(part, "unix:" + attribute, NOFOLLOW_LINKS);
  }
}
