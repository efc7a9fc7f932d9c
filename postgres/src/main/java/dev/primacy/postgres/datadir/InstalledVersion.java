package dev.primacy.postgres.datadir;

import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RootPaths;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The version of the PostgreSQL binaries that run the data directory. */
public final class InstalledVersion {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Pattern VERSION = Pattern.compile("postgres \\(PostgreSQL\\) (\\d\\S*).*");

  private InstalledVersion() {}

  /** Asks {@code postgres} for its major version, such as 15. */
  public static int readMajor(LocalServerSettings config) throws IOException {
    return parseMajor(read(config));
  }

  /** Returns the major version of the programs in a directory; empty if they do not tell it. */
  public static Optional<Integer> findMajor(Path binDir) {
    try {
      return Files.isExecutable(binDir.resolve("postgres"))
          ? Optional.of(parseMajor(read(binDir)))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the major version in a text such as 15.8 or 19beta1. */
  public static int parseMajor(String version) {
    return Integer.parseInt(version.replaceAll("\\D.*", ""));
  }

  /** Asks {@code postgres} for its version, such as 15.8. */
  public static String read(LocalServerSettings config) throws IOException {
    return read(config.binDir());
  }

  private static String read(Path binDir) throws IOException {
    Path program = binDir.resolve("postgres");
    Optional<String> danger = RootPaths.explainIfUnsafeToRun(program);
    if (danger.isPresent()) {
      throw new IOException(danger.get());
    }
    List<String> lines = new ArrayList<>();
    List<String> command = List.of(program.toString(), "--version");
    EffectOutcome outcome =
        EffectOutcome.of(
            new ProgramRunner(command).onLine(lines::add).run(Deadline.after(TIMEOUT)));
    // The dynamic linker may print a warning first.
    Matcher version = VERSION.matcher(String.join("\n", lines));
    if (outcome instanceof EffectOutcome.Failed || !version.find()) {
      throw new IOException(command + " says " + lines);
    }
    return version.group(1);
  }
}
