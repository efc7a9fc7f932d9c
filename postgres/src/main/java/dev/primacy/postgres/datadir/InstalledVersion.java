package dev.primacy.postgres.datadir;

import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The version of the PostgreSQL programs that run the data directory. */
public final class InstalledVersion {

  public static final int OLDEST_SUPPORTED = 15;
  public static final int NEWEST_SUPPORTED = 18;

  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final Pattern VERSION = Pattern.compile("postgres \\(PostgreSQL\\) (\\d\\S*).*");

  private InstalledVersion() {}

  /** Asks {@code postgres} for its major version, such as 15. */
  public static int readMajor(LocalServerSettings config) throws IOException {
    return Integer.parseInt(read(config).replaceAll("\\D.*", ""));
  }

  /** Asks {@code postgres} for its version, such as 15.8. */
  public static String read(LocalServerSettings config) throws IOException {
    List<String> lines = new ArrayList<>();
    List<String> command = List.of(config.programPath("postgres").toString(), "--version");
    EffectOutcome outcome =
        EffectOutcome.of(
            new ProgramRunner(command).onLine(lines::add).run(Deadline.after(PATIENCE)));
    Matcher version = VERSION.matcher(lines.isEmpty() ? "" : lines.getFirst());
    if (outcome instanceof EffectOutcome.Failed || !version.matches()) {
      throw new IOException(command + " says " + lines);
    }
    return version.group(1);
  }
}
