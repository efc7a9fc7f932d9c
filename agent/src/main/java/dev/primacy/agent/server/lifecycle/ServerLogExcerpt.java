package dev.primacy.agent.server.lifecycle;

import static java.util.stream.Collectors.joining;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds out why a server ended or gets no WAL, from what it has logged since some moment. With
 * {@code logging_collector = on} the reason is in another file than the first lines.
 *
 * @param sizes the size of each log file at that moment
 */
public record ServerLogExcerpt(LocalServerSettings config, SortedMap<Path, Long> sizes) {

  private static final Duration LOG_COLLECTOR_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofMillis(5);
  private static final String COLLECTOR = "logging collector process";

  private static final int MAX_EXCERPT_BYTES = 32 * 1024;
  private static final int LINES = 4;
  // The reason for "could not load pg_hba.conf" is logged before it.
  private static final int LINES_BEFORE = 2;

  // The startup process replays WAL and ends a recovery. The postmaster logs its failure after the
  // reason. Other fatal messages may only concern a client.
  private static final String RECOVERY_FAILED = "startup process (PID ";

  private static final int MAX_MESSAGE_LENGTH = 300;
  // A statement can hold secrets and any words, so only the first severity of a line counts.
  private static final Pattern SEVERITY = Pattern.compile("\\b[A-Z]{3,9}:  ");
  private static final Pattern SQL_STATE = Pattern.compile("  ([0-9A-Z]{5}: )?");
  private static final Pattern PROCESS_FAILED =
      Pattern.compile(
          "LOG: [^:]* \\(PID \\d+\\) (was terminated by|exited with exit code (?!1$)).*|LOG: startup process \\(PID .*");
  private static final Pattern CLIENT_ERROR =
      Pattern.compile(
          "FATAL: (the database system is|terminating|connection to client|password auth|no pg_hba).*");
  private static final Pattern RECEIVER_ERROR =
      Pattern.compile(
          "FATAL: .*(primary|WAL stream|walreceiver due to timeout|\"pg_wal/).*|LOG: (new timeline|incorrect resource manager|primary server contains no more).*");

  public static ServerLogExcerpt startAtCurrentEnd(LocalServerSettings config) throws IOException {
    SortedMap<Path, Long> sizes = new TreeMap<>();
    sizes.put(config.serverLog(), config.serverLog().toFile().length());
    findCollectorFile(config).ifPresent(file -> sizes.put(file, file.toFile().length()));
    return new ServerLogExcerpt(config, sizes);
  }

  /**
   * Returns the last fatal message with the lines around it, or else the last lines. Waits for the
   * logging collector, which writes the last messages after the server has ended.
   */
  String readFailureReason() throws IOException, SQLException {
    var _ =
        Deadline.after(LOG_COLLECTOR_TIMEOUT)
            .await(
                INTERVAL,
                () -> find(ServerLogExcerpt::findFatalMessage).isPresent() || !isCollected());
    Optional<String> reason = find(ServerLogExcerpt::findFatalMessage);
    return reason.isPresent()
        ? reason.get()
        : joinLastLines(
            readNewLines(
                isCollected()
                    ? findCollectorFile(config).orElse(config.serverLog())
                    : config.serverLog()));
  }

  private boolean isCollected() throws IOException {
    return readNewLines(config.serverLog()).stream().anyMatch(line -> line.contains(COLLECTOR));
  }

  /** Returns why a running recovery failed; empty if it did not. */
  public Optional<String> findRecoveryFailure() throws IOException {
    return find(ServerLogExcerpt::findLinesBeforeRecoveryFailure);
  }

  /** Returns the message with which the last crash began; empty if none was logged. */
  public Optional<String> findCrash() throws IOException {
    return find(ServerLogExcerpt::parseCrash);
  }

  /** Returns the last error of the WAL receiver, or about the WAL that it has received. */
  public Optional<String> findReceiverError() throws IOException {
    return find(ServerLogExcerpt::parseReceiverError);
  }

  static Optional<String> parseCrash(List<String> lines) {
    Optional<String> fatal = Optional.empty();
    for (String message : parseMessages(lines)) {
      if (message.startsWith("PANIC: ")) {
        return Optional.of(message);
      }
      if (PROCESS_FAILED.matcher(message).matches()) {
        return fatal.isPresent() && message.endsWith("exit code 1") ? fatal : Optional.of(message);
      }
      if (message.startsWith("FATAL: ") && !CLIENT_ERROR.matcher(message).matches()) {
        fatal = Optional.of(message);
      }
    }
    return Optional.empty();
  }

  static Optional<String> parseReceiverError(List<String> lines) {
    return parseMessages(lines).reversed().stream()
        .filter(RECEIVER_ERROR.asMatchPredicate())
        .findFirst();
  }

  /** Returns the messages since the server's last start, without {@code log_line_prefix}. */
  private static List<String> parseMessages(List<String> lines) {
    List<String> messages = new ArrayList<>();
    for (String line : lines) {
      var severity = SEVERITY.matcher(line);
      if (!line.startsWith("\t") && severity.find()) {
        int end = Math.min(line.length(), severity.start() + MAX_MESSAGE_LENGTH);
        messages.add(SQL_STATE.matcher(line.substring(severity.start(), end)).replaceFirst(" "));
        if (messages.getLast().startsWith("LOG: starting PostgreSQL")) {
          messages.clear();
        }
      }
    }
    return messages;
  }

  private Optional<String> find(Function<List<String>, Optional<String>> reason)
      throws IOException {
    Optional<String> found = reason.apply(readNewLines(config.serverLog()));
    Optional<Path> collected = found.isPresent() ? Optional.empty() : findCollectorFile(config);
    return collected.isPresent() ? reason.apply(readNewLines(collected.get())) : found;
  }

  /** Returns the file that the logging collector has written to. */
  public static Optional<Path> findCollectorFile(LocalServerSettings config) throws IOException {
    return DurableFiles.read(config.dataDir().resolve("current_logfiles"))
        .orElse("")
        .lines()
        .flatMap(line ->
            ConfigurationFiles.resolve(config.dataDir(), line.substring(line.indexOf(' ') + 1)))
        .filter(Files::isRegularFile)
        .filter(Files::isReadable)
        .findFirst();
  }

  private static Optional<String> findFatalMessage(List<String> lines) {
    for (int i = lines.size() - 1; i >= 0; i--) {
      if (lines.get(i).contains("FATAL:") || lines.get(i).contains("PANIC:")) {
        int first = Math.max(0, i - LINES_BEFORE);
        return Optional.of(join(lines.stream().skip(first).limit(LINES_BEFORE + LINES)));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> findLinesBeforeRecoveryFailure(List<String> lines) {
    List<String> before =
        lines.stream().takeWhile(line -> !line.contains(RECOVERY_FAILED)).toList();
    return before.size() == lines.size() ? Optional.empty() : Optional.of(joinLastLines(before));
  }

  private static String joinLastLines(List<String> lines) {
    return join(lines.stream().skip(Math.max(0, lines.size() - LINES)));
  }

  private static String join(Stream<String> lines) {
    return lines
        .filter(line -> !line.contains("STATEMENT:  ") && !ConnInfo.hasSecret(line))
        .map(String::strip)
        .collect(joining(" / "));
  }

  /** Returns the last complete lines that were added to a file. */
  private List<String> readNewLines(Path logFile) throws IOException {
    if (!Files.exists(logFile)) {
      return List.of(); // somebody else has started the server, and it logs elsewhere
    }
    long from = sizes.getOrDefault(logFile, 0L);
    try (RandomAccessFile file = new RandomAccessFile(logFile.toFile(), "r")) {
      long end = file.length(); // only once, because one statement can add gigabytes meanwhile
      from = from > end ? 0 : from; // it was rotated
      long begin = Math.max(from, end - MAX_EXCERPT_BYTES);
      byte[] tail = new byte[(int) (end - begin)];
      file.seek(begin);
      file.readFully(tail);
      String text = new String(tail, StandardCharsets.UTF_8);
      return text.substring(begin > from ? text.indexOf('\n') + 1 : 0).lines().toList();
    }
  }
}
