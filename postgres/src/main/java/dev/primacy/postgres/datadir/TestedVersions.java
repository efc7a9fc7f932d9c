package dev.primacy.postgres.datadir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The major versions of PostgreSQL that Primacy accepts, and the refusal of all others. Primacy
 * reads WAL, slot files and process titles, which a new version may change without any error.
 *
 * <p>Ansible, the container image and the documents have copies of the range. {@code
 * TestedVersionsTest} keeps them equal.
 */
public final class TestedVersions {

  public static final int OLDEST = 15;
  public static final int NEWEST = 19;

  /** The range in words. */
  public static final String RANGE = "PostgreSQL " + OLDEST + " to " + NEWEST;

  private TestedVersions() {}

  /** Why a version is refused, and what the operator can do. */
  public record Untested(String cause, String remedy) {

    /** Returns the whole message. */
    public String describe() {
      return cause + "; " + remedy;
    }
  }

  /** Whether Primacy accepts this major version. */
  public static boolean includes(int major) {
    return major >= OLDEST && major <= NEWEST;
  }

  /** Refuses an existing database of an untested version. {@code place} begins the sentence. */
  public static Optional<Untested> checkDatabase(String place, int major) {
    return check(
        place,
        major,
        major < OLDEST
            ? "upgrade that database first"
            : "use a release of Primacy that is tested with it");
  }

  /** Refuses programs of an untested version. Other checks report programs that do not run. */
  public static Optional<Untested> checkBinaries(Path binDir) {
    return InstalledVersion.findMajor(binDir)
        .flatMap(major ->
            check(binDir.toString(), major, "install one of these versions, and use its binaries"));
  }

  /** Checks any data first, because other programs would not help them, and then the programs. */
  public static Optional<Untested> checkHost(Path dataDir, Path binDir) {
    try {
      return checkDatabase(dataDir.toString(), new DataDirectory(dataDir).readMajorVersion())
          .or(() -> checkBinaries(binDir));
    } catch (IOException | NumberFormatException e) {
      return checkBinaries(binDir); // no data, or none that this user can read
    }
  }

  private static Optional<Untested> check(String place, int major, String remedy) {
    String cause =
        "%s has PostgreSQL %d, but Primacy is tested only with %s".formatted(place, major, RANGE);
    return includes(major) ? Optional.empty() : Optional.of(new Untested(cause, remedy));
  }
}
