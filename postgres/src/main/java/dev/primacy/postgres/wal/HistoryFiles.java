package dev.primacy.postgres.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes the timeline history files of one {@code pg_wal} directory.
 *
 * <p>A <em>neutral</em> file (parent 1, fork 0/0) only marks a timeline number as used. PostgreSQL
 * promotes to the first number, counting upwards, that has no history file. With any other fork
 * position a waiting standby would take the file for its ancestry within a second. It would then
 * copy it into the next history.
 *
 * <p>The {@link HistoryFileTimelineIds} are comments in the history files. When PostgreSQL begins a
 * timeline, it copies the parent's file with its comments; standbys receive whole files. So an ID
 * that is in the parent's file before a promotion is in the new file from the start.
 */
public record HistoryFiles(Path wal) {

  private static final int FIRST = Timeline.FIRST.number();
  private static final String NEUTRAL = "1\t0/0\tnumber not used\n";
  private static final String SUFFIX = ".history";
  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final Pattern NAME = Pattern.compile("[0-9A-F]{8}\\.history");
  private static final Pattern ENTRY =
      Pattern.compile("([1-9]\\d{0,8})\\s+([0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8})(?:\\s.*)?");

  /** The position at which a timeline ended. */
  public record Fork(int timeline, Lsn lsn) {}

  private record Parsed(String text, List<Fork> forks, SortedMap<Integer, Long> ids) {}

  // Each observation of the server reads the same file several times, and it grows with every
  // promotion.
  private static volatile Parsed lastParsed = new Parsed("", List.of(), new TreeMap<>());

  public Path file(int timeline) {
    return wal.resolve(HEX.toHexDigits(timeline) + SUFFIX);
  }

  public boolean exists(int timeline) {
    return Files.exists(file(timeline));
  }

  /**
   * Returns the ancestors of {@code timeline}, oldest first, each with its end; empty if there is
   * no history file.
   */
  public List<Fork> forks(int timeline) throws IOException {
    return parse(timeline).forks();
  }

  private Parsed parse(int timeline) throws IOException {
    String text = text(timeline);
    Parsed parsed = lastParsed;
    if (!parsed.text().equals(text)) {
      parsed =
          new Parsed(text, List.copyOf(forks(timeline, text)), HistoryFileTimelineIds.read(text));
      lastParsed = parsed;
    }
    return parsed;
  }

  String text(int timeline) throws IOException {
    // The first timeline seldom has a file, and an exception at each observation would be slow.
    return timeline == FIRST && !exists(FIRST) ? "" : DurableFiles.read(file(timeline)).orElse("");
  }

  private List<Fork> forks(int timeline, String text) throws IOException {
    List<Fork> forks = new ArrayList<>();
    for (String line : text.lines().toList()) {
      String entry = line.strip();
      if (entry.isEmpty() || entry.startsWith("#")) {
        continue;
      }
      Matcher words = ENTRY.matcher(entry);
      if (!words.matches()) {
        throw damaged(timeline);
      }
      Fork fork = new Fork(Integer.parseInt(words.group(1)), Lsn.parse(words.group(2)));
      if (!fork.lsn().equals(Lsn.ZERO)) {
        forks.add(fork);
      }
    }
    return forks;
  }

  /** An agent shows this problem, but it would end at any other exception. */
  private IOException damaged(int timeline) {
    return new IOException(
        file(timeline)
            + " is damaged; copy it from another node, or clone this one: primacy reinit");
  }

  /**
   * Returns the history of a timeline that this directory holds.
   *
   * <p>A timeline without an ID was begun by a promotion by hand. Its ID is then a hash of its
   * first WAL record, which contains the time in microseconds. So all nodes with this timeline
   * compute the same ID. The ID is saved, because PostgreSQL removes the record some day.
   */
  public Lineage lineage(int timeline) throws IOException {
    Parsed parsed = parse(timeline);
    List<Fork> forks = parsed.forks();
    for (int i = 0; i < forks.size(); i++) {
      int next = i + 1 < forks.size() ? forks.get(i + 1).timeline() : timeline;
      if (forks.get(i).timeline() >= next) {
        throw damaged(timeline);
      }
    }
    if (forks.isEmpty()) {
      return new Lineage(List.of(), new Timeline(timeline, 0));
    }
    SortedMap<Integer, Long> ids = parsed.ids();
    SortedMap<Integer, Long> found = new TreeMap<>(ids);
    for (int i = 1; i <= forks.size(); i++) {
      int number = i < forks.size() ? forks.get(i).timeline() : timeline;
      Optional<Long> id =
          ids.containsKey(number) ? Optional.empty() : idByHand(number, forks.get(i - 1));
      id.ifPresent(some -> found.put(number, some));
    }
    if (!found.equals(ids)) {
      DurableFiles.write(file(timeline), HistoryFileTimelineIds.write(parsed.text(), found));
    }
    List<Position> branches = new ArrayList<>();
    for (Fork fork : forks) {
      branches.add(new Position(timeline(fork.timeline(), found, branches), fork.lsn()));
    }
    return new Lineage(branches, timeline(timeline, found, branches));
  }

  private Optional<Long> idByHand(int number, Fork parent) throws IOException {
    Optional<Long> written =
        Optional.ofNullable(HistoryFileTimelineIds.read(text(number)).get(number));
    return written.isPresent()
        ? written
        : new Segments(wal).recordAfter(number, parent.lsn()).map(HistoryFiles::hash);
  }

  /**
   * Returns the timeline with its ID. If it has no ID and its first record is not available, the ID
   * is a hash of its ancestry.
   */
  private static Timeline timeline(
      int number, SortedMap<Integer, Long> ids, List<Position> branches) {
    if (number == FIRST) {
      return Timeline.FIRST;
    }
    Long id = ids.get(number);
    return new Timeline(number, id == null ? hash(branches.toString().getBytes(UTF_8)) : id);
  }

  public static long hash(byte[] content) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(content);
      return ByteBuffer.wrap(digest).getLong() & Long.MAX_VALUE;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** Returns a timeline that this directory holds, with its ID. */
  public Timeline timeline(int number) throws IOException {
    return lineage(number).current();
  }

  /** Returns the history of the newest timeline in this directory. */
  public Lineage newest() throws IOException {
    return lineage(newestNumber());
  }

  /** Returns all history files. */
  public List<Path> files() throws IOException {
    return numbers().stream().map(this::file).toList();
  }

  public boolean isNeutral(int timeline) throws IOException {
    return exists(timeline) && forks(timeline).isEmpty();
  }

  /**
   * Returns whether WAL was ever written on this timeline. At the end of recovery PostgreSQL copies
   * the parent's last segment to the new timeline, and then writes the history file. If it is
   * killed in between, it continues on the parent, and the copied segment is meaningless.
   */
  boolean wasUsed(int timeline) throws IOException {
    return timeline == FIRST || !forks(timeline).isEmpty();
  }

  /**
   * Makes the next promotion begin the timeline {@code wanted}. It writes the ID into the file that
   * PostgreSQL copies, and neutral files for all unused numbers in between.
   *
   * @param written the timeline on which the server's WAL ends
   */
  public void prepare(int written, Timeline wanted, boolean archived) throws IOException {
    for (int parent : new TreeSet<>(List.of(written, newestNumber()))) {
      // Appended without a sync: after a power cut, at worst a part of a comment is there.
      Files.writeString(file(parent), HistoryFileTimelineIds.line(wanted), CREATE, APPEND);
    }
    for (int skipped = written + 1; skipped < wanted.number(); skipped++) {
      if (!exists(skipped)) {
        DurableFiles.write(file(skipped), NEUTRAL);
        if (archived) {
          // PostgreSQL archives only the files that it wrote, and a restore stops at a missing
          // number.
          DurableFiles.write(ready(file(skipped)), "");
        }
      }
    }
  }

  /** Removes the files and IDs that were prepared for a promotion that did not happen. */
  public void forgetPreparations() throws IOException {
    int own = newestNumber();
    for (int timeline : numbers()) {
      if (timeline > own && isNeutral(timeline)) {
        delete(file(timeline));
      }
    }
    if (exists(own)) {
      DurableFiles.ensure(file(own), HistoryFileTimelineIds.upTo(own, text(own)));
    }
  }

  /** Returns the highest timeline that has a history other than a neutral file. */
  public int newestNumber() throws IOException {
    for (int timeline : numbers().stream().sorted(Comparator.reverseOrder()).toList()) {
      if (timeline > FIRST && wasUsed(timeline)) {
        return timeline;
      }
    }
    return FIRST;
  }

  private List<Integer> numbers() throws IOException {
    return DurableFiles.names(wal).stream()
        .filter(name -> name.endsWith(SUFFIX) && NAME.matcher(name).matches())
        .map(name -> HexFormat.fromHexDigits(name, 0, 8))
        .toList();
  }

  /** Deletes a history file, and the request to archive it. */
  public void delete(Path file) throws IOException {
    DurableFiles.delete(ready(file));
    DurableFiles.delete(file);
  }

  private Path ready(Path file) {
    return wal.resolve("archive_status").resolve(file.getFileName() + ".ready");
  }
}
