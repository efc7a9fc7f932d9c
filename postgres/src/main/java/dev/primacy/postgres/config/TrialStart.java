package dev.primacy.postgres.config;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds out whether PostgreSQL would start with a configuration. It starts a postmaster in a
 * temporary directory that holds only a control file. That postmaster reads its settings,
 * libraries, certificates, client rules and user maps, and ends when it finds no WAL. It opens no
 * port, and the real server is not touched.
 *
 * <p>PostgreSQL exits at the first mistake. So the trial is repeated without each setting that it
 * has refused.
 */
public final class TrialStart {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String CONTROL_FILE = "global/pg_control";
  private static final String LIBRARIES = "shared_preload_libraries";
  private static final String SOCKETS = "unix_socket_directories";
  private static final Pattern COMPLAINT =
      Pattern.compile(
          "(?:FATAL:|postgres:|initdb:(?: error:)?|WARNING:(?=.*parameter)|LOG:(?= +group )) +(.*)");
  private static final Pattern ABOUT_TLS =
      Pattern.compile("SSL|certificate|private key|cipher|ECDH|DH parameters");
  private static final Pattern RULE =
      Pattern.compile(
          "LOG: +(.*)\\n(?:(?:HINT|DETAIL):.*\\n)*CONTEXT: +line (\\d+) of configuration file \".*/pg_(hba|ident)\\.conf\"");
  // PostgreSQL 15 names no line for some mistakes in pg_ident.conf.
  private static final Pattern USER_MAP =
      Pattern.compile("LOG: +((?:invalid regular expression|missing entry|multiple values).*)");

  private final Path directory;
  private final Deadline deadline = Deadline.after(TIMEOUT);

  private final Set<String> problems = new LinkedHashSet<>();
  private LocalServerSettings config;
  private boolean isTlsRefused;

  private TrialStart(LocalServerSettings config, Path directory) {
    this.config = config;
    this.directory = directory;
  }

  /**
   * Returns the known refusals, and all reasons for which PostgreSQL cannot use the other settings.
   */
  public static List<String> findProblems(
      LocalServerSettings config, List<ParameterCheck.Refusal> known) throws IOException {
    Path directory = Files.createTempDirectory("primacy-trial");
    try {
      TrialStart trial = new TrialStart(config, directory);
      known.forEach(trial::refuse);
      return trial.run();
    } finally {
      DurableFiles.deleteTree(directory);
    }
  }

  private List<String> run() throws IOException {
    checkValues();
    Optional<String> failure = createControlFile();
    failure.ifPresent(problems::add);
    if (failure.isEmpty()) {
      checkSizes();
      start(new HostOwnedFiles(config).buildClientRules());
    }
    return List.copyOf(problems);
  }

  private void checkValues() throws IOException {

    ParameterCheck.findRefusals(config.binDir(), config.parameters()).forEach(this::refuse);
    splitList(config.parameters().getOrDefault(SOCKETS, ""))
        .filter(name -> name.startsWith("/") && !new File(name).canWrite())
        .forEach(name -> addProblem(SOCKETS, "PostgreSQL cannot write to " + name));
  }

  private void refuse(ParameterCheck.Refusal refusal) {
    addProblem(refusal.parameter(), refusal.reason() + "; " + refusal.hint());
    replace(refusal.parameter(), "");
  }

  private void addProblem(String parameter, String what) {
    problems.add("parameters." + parameter + ": " + what);
  }

  /** Changes a parameter for the rest of the trial. An empty value removes it. */
  private void replace(String parameter, String value) {
    Map<String, String> rest = new TreeMap<>(config.parameters());
    rest.compute(parameter, (_, _) -> value.isEmpty() ? null : value);
    config = config.with(rest, config.hba());
  }

  /** On a node without data, this also checks the options of {@code initdb}. */
  private Optional<String> createControlFile() throws IOException {
    Path control = config.dataDir().resolve(CONTROL_FILE);
    if (Files.exists(control)) {
      Files.createDirectory(directory.resolve("global"));
      Files.createDirectory(directory.resolve("pg_notify"));
      Files.copy(control, directory.resolve(CONTROL_FILE));
      Files.copy(config.dataDir().resolve("PG_VERSION"), directory.resolve("PG_VERSION"));
      return Optional.empty();
    }
    List<String> command = new InitdbOptions(config).buildCommand(directory);
    command.add("--no-sync");
    ProgramRunner.Ended ended = new ProgramRunner(command).withEnglishOutput().run(deadline);
    DurableFiles.deleteTree(directory.resolve("pg_wal"));
    return ended.failure().map(failure -> "initdb: " + extractError(ended).orElse(failure));
  }

  /**
   * Checks the settings together. PostgreSQL computes the memory for them, but does not take it.
   */
  private void checkSizes() throws IOException {
    // With large WAL files, PostgreSQL's defaults for these sizes are too small.
    SortedMap<String, String> all =
        new ConfigurationFiles(config, config.dataDir()).readOperatorSettings();
    all.keySet().removeIf(name -> !name.matches("m.._wal_size"));
    all.putAll(new HostOwnedFiles(config).buildSettings());
    all.put("ssl", "off"); // the start checks the certificate, which other files may name
    ProgramRunner.Ended ended = runPostgres(all, "-C", "shared_memory_size");
    Optional<String> refusal = ended.failure().map(failure -> extractError(ended).orElse(failure));
    if (refusal.isPresent() && reportAndRemoveCause(refusal.get())) {
      checkSizes();
      return;
    }
    long megabytes = ended.lastLine().matches("\\d+") ? Long.parseLong(ended.lastLine()) : 1;
    new StartRequirements(config).findUnmet(megabytes).forEach(this::reportComplaint);
  }

  private void start(List<String> hba) throws IOException {
    Map<String, List<String>> rules = Map.of("hba", hba, "ident", config.ident());
    for (var file : rules.entrySet()) {
      Files.write(
          directory.resolve("pg_" + file.getKey() + ".conf"),
          file.getValue().stream().map(this::makePathsAbsolute).toList());
    }
    ProgramRunner.Ended ended =
        runPostgres(buildMinimalSettings(), "-h", "", "-k", directory.toString());
    boolean hasBadRules = reportRules(ended.output(), rules);
    Optional<String> refusal =
        extractError(ended).or(ended::failure).filter(text -> !text.contains("\"pg_wal\""));
    if (refusal.isEmpty()) {
      return;
    }
    if (hasBadRules && refusal.get().contains("pg_hba.conf")) {
      start(List.of("local all all reject")); // PostgreSQL has not come to the user maps yet
    } else if (reportAndRemoveCause(refusal.get())) {
      start(hba);
    }
  }

  /** Returns whether PostgreSQL has named a bad line. */
  private boolean reportRules(String output, Map<String, List<String>> rules) {
    List<MatchResult> bad = RULE.matcher(output).results().toList();
    for (MatchResult rule : bad) {
      List<String> lines = rules.getOrDefault(rule.group(3), List.of());
      String line = lines.get(Math.min(Integer.parseInt(rule.group(2)), lines.size()) - 1);
      if (!isTlsRefused || !rule.group(1).contains("SSL is disabled")) {
        problems.add(
            "%s: '%s': %s"
                .formatted(rule.group(3), ClientRulesFile.stripOptions(line), rule.group(1)));
      }
    }
    USER_MAP
        .matcher(RULE.matcher(output).replaceAll(""))
        .results()
        .forEach(map -> problems.add("ident: " + map.group(1).replace(directory + "/", "")));
    return !bad.isEmpty();
  }

  /** Returns whether another trial can get further. */
  private boolean reportAndRemoveCause(String complaint) {
    List<String> causes = findCauses(complaint);
    if (!isTlsRefused && ABOUT_TLS.matcher(complaint).find()) {
      isTlsRefused = true;
      addProblem(
          causes.isEmpty() ? "ssl" : causes.getFirst(),
          wouldNotStart(complaint) + "; correct that, or remove all ssl parameters");
      // The next trials run without TLS, so PostgreSQL does not come to its other files.
      buildMinimalSettings()
          .forEach((name, file) -> {
            if (name.matches("ssl.*_file")
                && config.parameters().containsKey(name)
                && !causes.contains(name)
                && !file.isEmpty()
                && !new File(file).canRead()) {
              addProblem(name, "PostgreSQL cannot read " + file);
            }
          });
      return true;
    }
    reportComplaint(complaint);
    for (String name : causes) {
      List<String> all = splitList(config.parameters().getOrDefault(name, "")).toList();
      List<String> others = all.stream().filter(item -> !quotes(complaint, item)).toList();
      replace(name, others.equals(all) ? "" : String.join(",", others));
    }
    return !causes.isEmpty();
  }

  private void reportComplaint(String complaint) {
    String text = complaint.contains("parameter") ? complaint : wouldNotStart(complaint);
    findCauses(complaint).stream()
        .findFirst()
        .ifPresentOrElse(name -> addProblem(name, text), () -> problems.add(text));
  }

  /** Returns the parameters that a complaint names, or whose library, file or group it quotes. */
  private List<String> findCauses(String complaint) {
    List<String> words = List.of(complaint.split("[^\\w./-]+"));
    return config.parameters().entrySet().stream()
        .filter(p ->
            words.contains(p.getKey())
                || (p.getKey().matches(".*_(libraries|library|file|group)")
                    && splitList(p.getValue()).anyMatch(item -> quotes(complaint, item))))
        .map(Map.Entry::getKey)
        .toList();
  }

  private static boolean quotes(String complaint, String item) {
    return Pattern.compile("[\"/]" + Pattern.quote(item) + "(\\.so)?\"").matcher(complaint).find();
  }

  /**
   * Makes the {@code @file} references in a rule absolute. A rule may name a list of users in a
   * file beside the real {@code pg_hba.conf}.
   */
  private String makePathsAbsolute(String rule) {
    return rule.replaceAll(
        "(?<=[\\s,]@)(?=\\w)",
        Matcher.quoteReplacement(DurableFiles.parentOf(config.hbaFile()) + "/"));
  }

  /** Returns the settings for TLS and for libraries. The others could take much memory. */
  private Map<String, String> buildMinimalSettings() {
    SortedMap<String, String> all =
        new ConfigurationFiles(config, config.dataDir()).readOperatorSettings();
    all.keySet().removeIf(name -> !name.matches("ssl.*|m.._wal_size"));
    all.putAll(new HostOwnedFiles(config).buildSettings());
    if (isTlsRefused) {
      all.put("ssl", "off");
    }
    all.putIfAbsent("ssl_cert_file", "server.crt");
    all.putIfAbsent("ssl_key_file", "server.key");
    Map<String, String> small = new TreeMap<>(Map.of("shared_buffers", "1MB", "huge_pages", "off"));
    all.forEach((name, value) -> {
      if (name.matches("ssl.*_(file|dir)") && !value.isEmpty() && !value.startsWith("/")) {
        small.put(name, config.dataDir() + "/" + value);
      } else if (name.matches(
          "ssl.*|.*\\..*|m.._wal_size|wal_level|dynamic_library_path|unix_socket_group|io_method")) {
        small.put(name, value);
      }
    });
    // After a reload, a missing library for sessions would end every new connection.
    small.put(
        LIBRARIES,
        Stream.concat(
                Stream.of(LIBRARIES, "session_preload_libraries", "archive_library")
                    .flatMap(name -> splitList(all.getOrDefault(name, ""))),
                splitList(all.getOrDefault("local_preload_libraries", ""))
                    .map(name -> name.contains("/") ? name : "$libdir/plugins/" + name))
            .collect(Collectors.joining(",")));
    return small;
  }

  private ProgramRunner.Ended runPostgres(Map<String, String> settings, String... options)
      throws IOException {
    Files.writeString(
        directory.resolve("postgresql.conf"), HostOwnedFiles.formatSettings(settings));
    List<String> command = new ArrayList<>(List.of(config.binaryPath("postgres").toString()));
    command.addAll(List.of(options));
    // The command line wins, also over an included file that names the real data directory.
    command.addAll(
        List.of(
            "-D",
            directory.toString(),
            "--data_directory=" + directory,
            "--lc_messages=C",
            "--log_line_prefix=",
            "--log_destination=stderr",
            "--external_pid_file=" + directory.resolve("pid")));
    return new ProgramRunner(command).withEnglishOutput().inRootDirectory().run(deadline);
  }

  private static Optional<String> extractError(ProgramRunner.Ended ended) {
    return COMPLAINT.matcher(ended.output()).results().map(found -> found.group(1)).findFirst();
  }

  private static String wouldNotStart(String reason) {
    return reason.startsWith("could not access file")
        ? "a library is not installed: " + reason
        : "PostgreSQL would not start: " + reason;
  }

  private static Stream<String> splitList(String list) {
    return Stream.of(list.replace("\"", "").split(","))
        .map(String::strip)
        .filter(item -> !item.isEmpty());
  }
}
