package dev.primacy.postgres.config;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds settings that the installed PostgreSQL refuses, by running its {@code postgres} program. It
 * reads them from a temporary configuration file and ends, without starting a server or touching
 * any data.
 */
public final class ParameterCheck {

  /** What PostgreSQL says about one parameter, and its hint; empty if it gives none. */
  public record Refusal(String parameter, String reason, String hint) {}

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Pattern COMPLAINT =
      Pattern.compile(".*?LOG: +(.*parameter (?:name )?\"([^\"]+)\".*)");
  private static final Pattern PLACE = Pattern.compile(" in file \".*\" line \\d+");
  private static final Pattern HINT = Pattern.compile(".*?(?:HINT|DETAIL): +(.*)");

  private final Path program;
  private final List<Refusal> refusals = new ArrayList<>();

  private ParameterCheck(Path program) {
    this.program = program;
  }

  /**
   * Returns the parameters that this version of PostgreSQL refuses. An unknown name with a dot
   * counts as a setting of an extension, which only the extension could check.
   *
   * @param binDir the directory of PostgreSQL's programs
   */
  public static List<Refusal> refusals(Path binDir, Map<String, String> parameters)
      throws IOException {
    ParameterCheck check = new ParameterCheck(binDir.resolve("postgres"));
    // PostgreSQL looks at values only if it knows all names. So the rest is checked once more.
    SortedMap<String, String> rest = new TreeMap<>(parameters);
    while (!rest.isEmpty() && check.finds(rest)) {
      check.refusals.forEach(refusal -> rest.remove(refusal.parameter()));
    }
    return List.copyOf(check.refusals);
  }

  /** Returns the names of the parameters that belong into a configuration file. */
  public static List<String> names(Path binDir) throws IOException {
    return describe(binDir, _ -> true);
  }

  /** Returns the names of the parameters that a server reads only when it starts. */
  public static List<String> readAtStart(Path binDir) throws IOException {
    return describe(binDir, line -> line.contains("\tpostmaster\t"));
  }

  private static List<String> describe(Path binDir, Predicate<String> wanted) throws IOException {
    List<String> lines = new ArrayList<>();
    var _ =
        new ProgramRunner(List.of(binDir.resolve("postgres").toString(), "--describe-config"))
            .inEnglish()
            .onLine(lines::add)
            .run(Deadline.in(TIMEOUT));
    return lines.stream().filter(wanted).map(line -> line.split("\t", 2)[0]).toList();
  }

  /** Runs one check. Returns whether it has found another parameter that PostgreSQL refuses. */
  private boolean finds(SortedMap<String, String> parameters) throws IOException {
    int before = refusals.size();
    Path directory = Files.createTempDirectory("primacy-parameters");
    try {
      Files.writeString(directory.resolve("postgresql.conf"), HostOwnedFiles.lines(parameters));
      var _ =
          new ProgramRunner(List.of(program.toString(), "-C", "port", "-D", directory.toString()))
              .inEnglish()
              .onLine(line -> take(line, parameters))
              .run(Deadline.in(TIMEOUT));
    } finally {
      DurableFiles.deleteTree(directory);
    }
    return refusals.size() > before;
  }

  private void take(String line, SortedMap<String, String> parameters) {
    Matcher complaint = COMPLAINT.matcher(line);
    Matcher hint = HINT.matcher(line);
    if (complaint.matches()) {
      parameters.keySet().stream()
          .filter(complaint.group(2)::equalsIgnoreCase)
          .findFirst()
          .ifPresent(name ->
              refusals.add(
                  new Refusal(name, PLACE.matcher(complaint.group(1)).replaceAll(""), "")));
    } else if (hint.matches() && !refusals.isEmpty() && refusals.getLast().hint().isEmpty()) {
      Refusal last = refusals.removeLast();
      refusals.add(new Refusal(last.parameter(), last.reason(), hint.group(1)));
    }
  }
}
