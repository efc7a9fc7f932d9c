package dev.primacy.os;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes, moves and deletes files so that the change survives a power cut, completely or not at
 * all.
 */
public final class DurableFiles {

  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private static final int MAX_LISTING_BYTES = 6 << 20; // about 80,000 names of WAL files
  private static final int STRING_OVERHEAD_BYTES = 48;
  private static final int SMALL_DIRECTORY_BYTES = 64 << 10;

  private DurableFiles() {}

  /**
   * Replaces {@code file}. Only its owner can read the new file, except in a data directory of
   * PostgreSQL with group access. There, a backup by a member of the group would fail at it.
   */
  public static void write(Path file, String content) throws IOException {
    write(file, LosslessText.encode(content));
  }

  public static void write(Path file, byte[] content) throws IOException {
    boolean forGroup =
        Files.exists(file.resolveSibling("PG_VERSION"))
            && Files.getPosixFilePermissions(parentOf(file))
                .equals(PosixFilePermissions.fromString("rwxr-x---"));
    write(
        file,
        new ByteArrayInputStream(content),
        forGroup ? PosixFilePermissions.fromString("rw-r-----") : OWNER_ONLY);
  }

  /**
   * Like {@link #writeIfChanged}, for somebody else's file: its permissions, its group and links to
   * it stay.
   */
  public static boolean writeKeepingAttributes(Path file, String content) throws IOException {
    if (read(file).filter(present -> !present.equals(content)).isEmpty()) {
      return writeIfChanged(file, content);
    }
    Path real = file.toRealPath();
    Path draft = draftPathOf(real);
    Files.copy(real, draft, REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
    Files.setPosixFilePermissions(draft, OWNER_ONLY);
    try (FileChannel channel = FileChannel.open(draft, WRITE)) {
      Channels.newOutputStream(channel.truncate(0)).write(LosslessText.encode(content));
      Files.setPosixFilePermissions(draft, Files.getPosixFilePermissions(real));
      channel.force(true);
    }
    move(draft, real);
    return true;
  }

  /** Replaces {@code file} by one with these permissions, whatever the umask is. */
  public static void write(Path file, String content, Set<PosixFilePermission> permissions)
      throws IOException {
    write(file, new ByteArrayInputStream(LosslessText.encode(content)), permissions);
  }

  public static void write(Path file, InputStream content, Set<PosixFilePermission> permissions)
      throws IOException {
    Path draft = draftPathOf(file);
    Files.deleteIfExists(draft);
    try (FileChannel channel =
        FileChannel.open(
            draft, Set.of(CREATE_NEW, WRITE), PosixFilePermissions.asFileAttribute(OWNER_ONLY))) {
      content.transferTo(Channels.newOutputStream(channel));
      Files.setPosixFilePermissions(draft, permissions);
      channel.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(draft); // the disk may be full
      // The system's message for a failed write names no file.
      throw e.getClass() == IOException.class
          ? new FileSystemException(file.toString(), null, e.getMessage())
          : e;
    }
    move(draft, file);
  }

  /**
   * Replaces {@code file} without waiting for the disk. Other processes never see half of it, but a
   * power cut may damage it.
   */
  public static void writeWithoutSync(Path file, String content) throws IOException {
    Files.move(Files.writeString(draftPathOf(file), content), file, ATOMIC_MOVE, REPLACE_EXISTING);
  }

  /**
   * Returns the path of the temporary file for a write. The name is always the same, so crashes
   * leave at most one such file. This is safe because each file has only one writer.
   */
  private static Path draftPathOf(Path file) {
    return file.resolveSibling(file.getFileName() + ".primacy-draft");
  }

  /** Writes the file only if its content differs. Returns whether it wrote. */
  public static boolean writeIfChanged(Path file, String content) throws IOException {
    if (read(file).filter(content::equals).isPresent()) {
      return false;
    }
    write(file, content);
    return true;
  }

  /**
   * Returns the file's text, in any encoding; empty if there is no such file. {@link #write} writes
   * the same bytes again.
   */
  public static Optional<String> read(Path file) throws IOException {
    try {
      return Optional.of(LosslessText.decode(Files.readAllBytes(file)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /**
   * Reads and parses a file; empty if there is no such file.
   *
   * @param parser refuses a text with an {@link IllegalArgumentException}, as those of numbers and
   *     paths do
   * @param remedy what an operator can do about a damaged file
   */
  public static <T> Optional<T> parse(Path file, Function<String, T> parser, String remedy)
      throws IOException {
    try {
      return read(file).map(parser);
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is damaged; " + remedy, e);
    }
  }

  /** Replaces {@code to} by a copy of {@code from}. */
  public static void copy(Path from, Path to) throws IOException {
    Path draft = draftPathOf(to);
    Files.copy(from, draft, REPLACE_EXISTING);
    try (FileChannel channel = FileChannel.open(draft, WRITE)) {
      channel.force(true);
    }
    move(draft, to);
  }

  public static void move(Path from, Path to) throws IOException {
    Files.move(from, to, ATOMIC_MOVE, REPLACE_EXISTING);
    syncDirectory(parentOf(to));
  }

  /** Renames a file whose new name may be lost in a power cut. */
  public static void moveWithoutSync(Path from, Path to) throws IOException {
    Files.move(from, to, ATOMIC_MOVE, REPLACE_EXISTING);
  }

  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      syncDirectory(parentOf(file));
    }
  }

  /** Creates a directory and its missing parents, for their owner alone. */
  public static void createPrivateDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createPrivateDirectories(parentOf(directory));
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      syncDirectory(parentOf(directory));
    }
  }

  /** Makes the names in a directory durable. Syncing a new file covers only its content. */
  public static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, READ)) {
      channel.force(true);
    }
  }

  public static Path parentOf(Path path) {
    Path parent = path.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IllegalArgumentException(path + " has no parent");
    }
    return parent;
  }

  /** Deletes a directory and everything in it. Links are deleted, not followed. */
  public static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException trouble)
              throws IOException {
            if (trouble != null) {
              throw trouble;
            }
            Files.delete(directory);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /** Returns all names in a directory, and fails if they are too many for the agent's heap. */
  public static List<String> listNames(Path directory) throws IOException {
    return listNames(directory, _ -> true);
  }

  /** Like {@link #listNames(Path)}, but only the wanted names count. */
  public static List<String> listNames(Path directory, Predicate<String> wanted)
      throws IOException {
    List<String> names = new ArrayList<>();
    AtomicLong bytes = new AtomicLong();
    forEachName(
        directory,
        name -> {
          if (wanted.test(name)) {
            if (bytes.addAndGet(name.length() + STRING_OVERHEAD_BYTES) > MAX_LISTING_BYTES) {
              throw new IOException(directory + " has too many files: more than " + names.size());
            }
            names.add(name);
          }
        });
    return names;
  }

  /** Receives the names in a directory. */
  @FunctionalInterface
  public interface NameVisitor {
    void visit(String name) throws IOException;
  }

  /** Visits a directory of any size. It is fast enough to read {@code pg_wal} at every poll. */
  public static void forEachName(Path directory, NameVisitor visitor) throws IOException {
    String[] few =
        directory.toFile().length() < SMALL_DIRECTORY_BYTES ? directory.toFile().list() : null;
    if (few != null) {
      for (String name : few) {
        visitor.visit(name);
      }
      return;
    }
    // A directory stream is slower, but it keeps no list in memory, and its exception says what is
    // wrong.
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        visitor.visit(String.valueOf(file.getFileName()));
      }
    } catch (DirectoryIteratorException e) {
      throw new IOException(e);
    }
  }
}
