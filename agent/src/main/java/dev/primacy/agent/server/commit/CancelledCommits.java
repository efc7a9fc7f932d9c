package dev.primacy.agent.server.commit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The commits that PostgreSQL has let succeed after a cancel request, without a standby. Only its
 * log tells of them, and it names no WAL position. So each gets a bound: a position that the WAL
 * had reached when the agent had read the log.
 *
 * @param token the token of the data directory to which they belong
 * @param offsets how far each log file has been read
 * @param counts how many commits end before each bound
 */
record CancelledCommits(long token, SortedMap<Path, Long> offsets, SortedMap<Lsn, Long> counts) {

  /** The bound of the commits for which the server has not told one yet. */
  static final Lsn UNKNOWN = new Lsn(Long.MAX_VALUE);

  private static final String WARNING =
      "canceling wait for synchronous replication due to user request";
  private static final Pattern WARNINGS = Pattern.compile(WARNING, Pattern.LITERAL);
  private static final int CHUNK_BYTES = 256 << 10;
  private static final int MAX_BOUNDS = 1000;

  private static final Pattern TOKEN = Pattern.compile("(?m)^token (\\d{1,18})$");
  private static final Pattern OFFSET = Pattern.compile("(?m)^read (\\d{1,18}) (/[^\\x00\\n]*)$");
  private static final Pattern COUNT =
      Pattern.compile("(?m)^cancelled (\\d{1,18}) (\\p{XDigit}{1,8}/\\p{XDigit}{1,8})$");

  /** Begins with the present end of the logs. */
  static CancelledCommits begin(long token, Collection<Path> logs) {
    SortedMap<Path, Long> offsets = new TreeMap<>();
    logs.forEach(log -> offsets.put(log, log.toFile().length()));
    return new CancelledCommits(token, offsets, new TreeMap<>());
  }

  static Optional<CancelledCommits> load(LocalServerSettings config) throws IOException {
    return DurableFiles.read(AgentFile.CANCELLED_COMMITS.pathIn(config))
        .flatMap(CancelledCommits::parse);
  }

  static Optional<CancelledCommits> parse(String text) {
    SortedMap<Path, Long> offsets = new TreeMap<>();
    OFFSET
        .matcher(text)
        .results()
        .forEach(line ->
            ConfigurationFiles.resolve(Path.of("/"), line.group(2))
                .forEach(log -> offsets.put(log, Long.parseLong(line.group(1)))));
    SortedMap<Lsn, Long> counts = new TreeMap<>();
    COUNT
        .matcher(text)
        .results()
        .forEach(line -> counts.put(Lsn.parse(line.group(2)), Long.parseLong(line.group(1))));
    Matcher token = TOKEN.matcher(text);
    return token.find()
        ? Optional.of(new CancelledCommits(Long.parseLong(token.group(1)), offsets, counts))
        : Optional.empty();
  }

  String format() {
    StringBuilder text = new StringBuilder("token " + token + "\n");
    offsets.forEach((log, offset) -> text.append("read " + offset + " " + log + "\n"));
    counts.forEach((bound, count) -> text.append("cancelled " + count + " " + bound + "\n"));
    return text.toString();
  }

  /** Reads the rest of the known logs and of {@code logs}. Only the latter stay known. */
  CancelledCommits withNewLines(Collection<Path> logs) throws IOException {
    SortedMap<Path, Long> next = new TreeMap<>(offsets);
    logs.forEach(log -> next.putIfAbsent(log, 0L));
    SortedMap<Lsn, Long> more = new TreeMap<>(counts);
    for (var log : next.entrySet()) {
      boolean isLog = Files.isRegularFile(log.getKey()) && Files.isReadable(log.getKey());
      long size = isLog ? log.getKey().toFile().length() : 0;
      long from = size < log.getValue() ? 0 : log.getValue(); // a rotation has truncated it
      long found = from == size ? 0 : countWarnings(log.getKey(), from, size);
      if (found > 0) {
        more.merge(UNKNOWN, found, Long::sum);
      }
      log.setValue(size);
    }
    next.keySet().retainAll(logs);
    return new CancelledCommits(token, next, more);
  }

  /** Counts the warnings that end between these offsets. */
  private static long countWarnings(Path log, long from, long to) throws IOException {
    long found = 0;
    try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
      for (long done = from; done < to; done += CHUNK_BYTES) {
        long begin = Math.max(0, done - WARNING.length() + 1);
        byte[] chunk = new byte[(int) (Math.min(to, done + CHUNK_BYTES) - begin)];
        file.seek(begin);
        file.readFully(chunk);
        found += WARNINGS.matcher(new String(chunk, ISO_8859_1)).results().count();
      }
    }
    return found;
  }

  boolean lacksBound() {
    return counts.containsKey(UNKNOWN);
  }

  CancelledCommits withBound(Lsn flushed) {
    SortedMap<Lsn, Long> next = new TreeMap<>(counts);
    Optional.ofNullable(next.remove(UNKNOWN)).ifPresent(n -> next.merge(flushed, n, Long::sum));
    if (next.size() > MAX_BOUNDS) {
      next.pollFirstEntry(); // the standbys have had the most time to receive these
    }
    return new CancelledCommits(token, offsets, next);
  }

  /** Returns how many of the commits may lie after this position. */
  long countAfter(Lsn fork) {
    return counts.entrySet().stream()
        .filter(bound -> bound.getKey().isAfter(fork))
        .mapToLong(bound -> bound.getValue())
        .sum();
  }
}
