package dev.primacy.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the directory of PostgreSQL's binaries for a test on real servers. {@code
 * -Dpostgresql=17} selects a major version. A test that cannot run on it is not skipped, but takes
 * another version from the method that names the reason.
 */
public final class TestPostgres {

  /** The system property that selects a major version. */
  public static final String OPTION = "postgresql";

  private static final int FIRST_WITH_FAILOVER_SLOTS = 17;
  private static final int FIRST_WITH_REWIND_BEFORE_CHECKPOINT = 16;
  private static final int BUILT_WITHOUT_ICU = 16; // by conda-forge
  private static final int NEWEST = 18;

  private TestPostgres() {}

  /** Returns the selected version, or else Debian's. */
  public static Path selected() {
    return findSelected().orElseGet(TestPostgres::forDebianTools);
  }

  /** Returns the selected version; empty without the option. */
  public static Optional<Path> findSelected() {
    return readOption().map(TestPostgres::requireInstalled);
  }

  /**
   * Returns the version of the option if its standbys can copy logical slots, or else the newest.
   */
  public static Path withFailoverSlots() {
    return chooseAtLeast(FIRST_WITH_FAILOVER_SLOTS);
  }

  /** Does the same for a rewind that does not wait for the new primary's first checkpoint. */
  public static Path withRewindBeforeCheckpoint() {
    return chooseAtLeast(FIRST_WITH_REWIND_BEFORE_CHECKPOINT);
  }

  /**
   * Returns the selected version, or the newest if conda-forge builds the selected one without ICU.
   */
  public static Path withIcu() {
    return hasIcu() ? selected() : newest();
  }

  /** Whether a test can use ICU on the selected version. */
  public static boolean hasIcu() {
    return !readOption().equals(Optional.of(BUILT_WITHOUT_ICU));
  }

  private static Path chooseAtLeast(int oldest) {
    return requireInstalled(readOption().filter(major -> major >= oldest).orElse(NEWEST));
  }

  /** Returns the newest version, whichever is selected. */
  public static Path newest() {
    return requireInstalled(NEWEST);
  }

  /**
   * Returns Debian's version, whichever is selected. Debian's pgBackRest refuses a newer server,
   * and conda-forge has no pgBackRest.
   */
  public static Path forDebianTools() {
    try (Stream<Path> versions = Files.list(Path.of("/usr/lib/postgresql"))) {
      return versions
          .map(version -> version.resolve("bin"))
          .filter(bin -> Files.exists(bin.resolve("initdb")))
          .max(Path::compareTo)
          .orElseThrow(() -> new IOException("no server is installed"));
    } catch (IOException e) {
      throw new UncheckedIOException("PostgreSQL is missing: apt-get install postgresql", e);
    }
  }

  private static Optional<Integer> readOption() {
    return Optional.of(System.getProperty(OPTION, ""))
        .filter(text -> !text.isEmpty())
        .map(Integer::valueOf);
  }

  private static Path requireInstalled(int major) {
    Path home = Path.of("/opt/postgresql-" + major);
    Path debians = Path.of("/usr/lib/postgresql/" + major, "bin");
    if (!Files.exists(home) && Files.exists(debians.resolve("initdb"))) {
      return debians;
    }
    assertThat(home.resolve("bin/postgres"))
        .as("micromamba create -p %s -c conda-forge postgresql=%d", home, major)
        .isExecutable();
    return home.resolve("bin");
  }
}
