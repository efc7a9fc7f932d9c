package dev.primacy.postgres.config;

import dev.primacy.core.document.SpellingSuggestion;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

  /** What PostgreSQL says about one parameter, and what to do. */
  public record Refusal(String parameter, String reason, String hint) {
    /** The advice that an import leaves out, because it has removed the line already. */
    public static final String REMOVE = "remove the line";

    /** The advice to remove the line, as the prefix of an alternative remedy. */
    public static final String REMOVE_OR = REMOVE + ", or ";
  }

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Pattern COMPLAINT =
      Pattern.compile(".*?LOG: +(.*parameter (?:name )?\"([^\"]+)\".*)");
  private static final Pattern PLACE = Pattern.compile(" in file \".*\" line \\d+");
  private static final Pattern HINT = Pattern.compile(".*?(?:HINT|DETAIL): +(.*)");

  private static final Map<String, String> SUCCESSORS =
      Map.of(
          "checkpoint_segments",
          "max_wal_size",
          "wal_keep_segments",
          "wal_keep_size",
          "unix_socket_directory",
          "unix_socket_directories",
          "force_parallel_mode",
          "debug_parallel_query",
          "min_parallel_relation_size",
          "min_parallel_table_scan_size",
          "replication_timeout",
          "wal_sender_timeout",
          "io_workers",
          "io_max_workers",
          "vacuum_defer_cleanup_age",
          "hot_standby_feedback");
  // PostgreSQL has removed these parameters. Suggesting a similar name for them would mislead.
  private static final Pattern REMOVED =
      Pattern.compile(
          "escape_string_warning|stats_temp_directory|old_snapshot_threshold|db_user_namespace|trace_recovery_messages|operator_precedence_warning|vacuum_cleanup_index_scale_factor|replacement_sort_tuples|sql_inheritance|standby_mode|trigger_file|silent_mode|custom_variable_classes|max_fsm_.*");

  private final Path program;
  private final List<Refusal> refusals = new ArrayList<>();

  private ParameterCheck(Path program) {
    this.program = program;
  }

  /**
   * Returns the parameters that this version of PostgreSQL refuses. An unknown name with a dot
   * counts as a setting of an extension, which only the extension could check.
   *
   * @param binDir the directory of PostgreSQL's binaries
   */
  public static List<Refusal> findRefusals(Path binDir, Map<String, String> parameters)
      throws IOException {
    ParameterCheck check = new ParameterCheck(binDir.resolve("postgres"));
    // PostgreSQL looks at values only if it knows all names. So the rest is checked once more.
    SortedMap<String, String> rest = new TreeMap<>(parameters);
    while (!rest.isEmpty() && check.runCheck(rest)) {
      check.refusals.forEach(refusal -> rest.remove(refusal.parameter()));
    }
    List<String> names =
        check.refusals.isEmpty() ? List.of() : runDescribeConfig(binDir, _ -> true);
    return check.refusals.stream()
        .map(r -> new Refusal(r.parameter(), r.reason(), suggestRemedy(r, names)))
        .toList();
  }

  private static String suggestRemedy(Refusal refusal, List<String> names) {
    String name = refusal.parameter();
    if (!refusal.hint().isEmpty()) {
      return refusal.hint();
    }
    if (!refusal.reason().startsWith("unrecognized")) {
      return name.startsWith("lc_")
          ? "install this locale, or " + Refusal.REMOVE
          : "correct the value";
    }
    if (SUCCESSORS.containsKey(name)) {
      return "PostgreSQL has replaced it by " + SUCCESSORS.get(name);
    }
    if (REMOVED.matcher(name).matches()) {
      return "PostgreSQL no longer has it; " + Refusal.REMOVE;
    }
    return SpellingSuggestion.findClosest(name, names)
        .map(close -> "did you mean " + close + "?")
        .orElse("correct or remove it");
  }

  /**
   * Returns the value that these settings give a parameter, as {@code pg_settings.reset_val} would
   * spell it.
   */
  public static String computeValue(LocalServerSettings config, String name) throws IOException {
    Map<String, String> setting =
        Optional.ofNullable(config.parameters().get(name))
            .or(() -> new ConfigurationFiles(config, config.dataDir()).findOperatorValue(name))
            .map(value -> Map.of(name, value))
            .orElse(Map.of());
    List<String> lines = new ParameterCheck(config.binaryPath("postgres")).show(name, setting);
    return lines.isEmpty() ? "" : lines.getLast();
  }

  /** Returns the names of the parameters that a server reads only when it starts. */
  public static List<String> readAtStart(Path binDir) throws IOException {
    return runDescribeConfig(binDir, line -> line.contains("\tpostmaster\t"));
  }

  private static List<String> runDescribeConfig(Path binDir, Predicate<String> wanted)
      throws IOException {
    List<String> lines = new ArrayList<>();
    var _ =
        new ProgramRunner(List.of(binDir.resolve("postgres").toString(), "--describe-config"))
            .withEnglishOutput()
            .onLine(lines::add)
            .run(Deadline.after(TIMEOUT));
    return lines.stream().filter(wanted).map(line -> line.split("\t", 2)[0]).toList();
  }

  /** Runs one check. Returns whether it has found another parameter that PostgreSQL refuses. */
  private boolean runCheck(SortedMap<String, String> parameters) throws IOException {
    int before = refusals.size();
    show("port", parameters).forEach(line -> parseOutputLine(line, parameters));
    return refusals.size() > before;
  }

  private List<String> show(String name, Map<String, String> parameters) throws IOException {
    List<String> lines = new ArrayList<>();
    Path directory = Files.createTempDirectory("primacy-parameters");
    try {
      Files.writeString(
          directory.resolve("postgresql.conf"), HostOwnedFiles.formatSettings(parameters));
      var _ =
          new ProgramRunner(List.of(program.toString(), "-C", name, "-D", directory.toString()))
              .withEnglishOutput()
              .onLine(lines::add)
              .run(Deadline.after(TIMEOUT));
    } finally {
      DurableFiles.deleteTree(directory);
    }
    return lines;
  }

  private void parseOutputLine(String line, SortedMap<String, String> parameters) {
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
