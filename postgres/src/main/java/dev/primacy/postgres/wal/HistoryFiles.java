package dev.primacy.postgres.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.LosslessText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
 * that is in the parent's file before a promotion is in the new file from the start. The parent's
 * file then gets its original bytes back, and is not archived in between.
 */
public record HistoryFiles(Path wal) {

  private static final int FIRST = Timeline.FIRST.number();
  // From this version on, PostgreSQL writes eight digits after the slash: 0/02000158 instead of
  // 0/2000158.
  private static final int FIRST_THAT_PADS_POSITIONS = 19;

  /** While this file exists, a timeline without an ID is known by its ancestry. */
  public static final String OF_OTHER_SITE = "timelines-of-other-site";

  public static final String NEUTRAL = "1\t0/0\tnumber not used\n";
  private static final Pattern STANDS_FOR_LINE =
      Pattern.compile(
          "# primacy: ordered with the id (\\d{1,18}) after timeline (\\d{1,9}) at (\\S+)\n");
  private static final String READY = ".ready";
  // PostgreSQL ignores an archive status file with this suffix.
  private static final String HELD = ".held";
  private static final String SUFFIX = ".history";
  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final Pattern ENTRY =
      Pattern.compile("([1-9]\\d{0,8})\\s+([0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8})(?:\\s.*)?");

  /** The position at which a timeline ended. */
  public record Fork(int timeline, Lsn lsn) {}

  /** A history file has content that PostgreSQL would not have written. */
  public static final class DamagedFileException extends IOException {
    private static final long serialVersionUID = 1;

    private DamagedFileException(Path file) {
      super(file + " is damaged; copy it from another node");
    }
  }

  private record Parsed(String text, List<Fork> forks, SortedMap<Integer, Long> ids) {}

  // Each observation of the server reads the same file several times, and it grows with every
  // promotion.
  private static volatile Parsed lastParsed = new Parsed("", List.of(), new TreeMap<>());

  public static String fileName(int timeline) {
    return HEX.toHexDigits(timeline) + SUFFIX;
  }

  public Path file(int timeline) {
    return wal.resolve(fileName(timeline));
  }

  public boolean exists(int timeline) {
    return Files.exists(file(timeline));
  }

  /**
   * Returns the ancestors of {@code timeline}, oldest first, each with its end; empty if there is
   * no history file.
   */
  public List<Fork> readForks(int timeline) throws IOException {
    return parse(timeline).forks();
  }

  private Parsed parse(int timeline) throws IOException {
    String text = readText(timeline);
    Parsed parsed = lastParsed;
    if (!parsed.text().equals(text)) {
      parsed =
          new Parsed(
              text, List.copyOf(parseForks(timeline, text)), HistoryFileTimelineIds.parse(text));
      lastParsed = parsed;
    }
    // Without an entry, the file would pass for a neutral one, and hide its timeline's WAL.
    if (timeline > FIRST
        && parsed.forks().isEmpty()
        && parsed.ids().tailMap(timeline + 1).isEmpty()
        && parseEntries(text).isEmpty()
        && exists(timeline)) {
      throw buildDamagedFileFailure(timeline);
    }
    return parsed;
  }

  String readText(int timeline) throws IOException {
    // The first timeline seldom has a file, and an exception at each observation would be slow.
    return timeline == FIRST && !exists(FIRST) ? "" : DurableFiles.read(file(timeline)).orElse("");
  }

  private List<Fork> parseForks(int timeline, String text) throws IOException {
    List<Fork> forks = new ArrayList<>();
    for (String line : text.lines().toList()) {
      String entry = line.strip();
      if (entry.isEmpty() || entry.startsWith("#")) {
        continue;
      }
      Matcher words = ENTRY.matcher(entry);
      // A file that ends within a position would name an earlier one.
      if (!words.matches() || (words.end(2) == entry.length() && text.endsWith(entry))) {
        throw buildDamagedFileFailure(timeline);
      }
      Fork fork = new Fork(Integer.parseInt(words.group(1)), Lsn.parse(words.group(2)));
      if (!fork.lsn().equals(Lsn.ZERO)) {
        forks.add(fork);
      }
    }
    return forks;
  }

  /**
   * Returns the failure for a damaged history file. It is an {@code IOException}, because the agent
   * reports those; any other exception would end the agent.
   */
  private IOException buildDamagedFileFailure(int timeline) {
    return new DamagedFileException(file(timeline));
  }

  /**
   * Returns the history of a timeline that this directory holds.
   *
   * <p>A timeline without an ID was begun by a promotion by hand. Its ID is then a hash of its
   * first WAL record, which contains the time in microseconds. So all nodes with this timeline
   * compute the same ID.
   */
  public Lineage readLineage(int timeline) throws IOException {
    Parsed parsed = parseAndValidate(timeline);
    return buildLineage(timeline, parsed.forks(), findIds(timeline, parsed));
  }

  /**
   * Saves the IDs that {@link #readLineage} computes, because PostgreSQL removes their records some
   * day.
   */
  public void saveIds(int timeline) throws IOException {
    Parsed parsed = parseAndValidate(timeline);
    save(timeline, parsed, findIds(timeline, parsed));
  }

  private SortedMap<Integer, Long> findIds(int timeline, Parsed parsed) throws IOException {
    List<Fork> forks = parsed.forks();
    SortedMap<Integer, Long> found = new TreeMap<>(parsed.ids());
    for (int i = 1; i <= forks.size(); i++) {
      int number = i < forks.size() ? forks.get(i).timeline() : timeline;
      if (!found.containsKey(number)) {
        findIdOfManualPromotion(number, forks.get(i - 1)).ifPresent(id -> found.put(number, id));
      }
    }
    return found;
  }

  /**
   * Like {@link #readLineage}, but a missing ID is always a hash of the ancestry: on servers that
   * have run without an agent, only some may still have the first record.
   */
  public Lineage readLineageWithoutSaving(int timeline) throws IOException {
    Parsed parsed = parseAndValidate(timeline);
    return buildLineage(timeline, parsed.forks(), parsed.ids());
  }

  /** Makes {@link #readLineage} return from now on what {@link #readLineageWithoutSaving} does. */
  public void saveObservedIds() throws IOException {
    // The newest file may be that of an abandoned timeline, of which the server's own is no
    // ancestor.
    TreeSet<Integer> left = new TreeSet<>(listNumbers());
    while (!left.isEmpty()) {
      int highest = left.removeLast();
      List<Fork> forks = readForks(highest);
      Lineage lineage = readLineageWithoutSaving(highest);
      SortedMap<Integer, Long> ids = new TreeMap<>();
      for (int depth = 1; depth <= forks.size(); depth++) {
        Timeline timeline =
            depth < forks.size() ? lineage.branches().get(depth).timeline() : lineage.current();
        ids.put(timeline.number(), timeline.id());
        Parsed parsed = parse(timeline.number());
        if (parsed.forks().equals(forks.subList(0, depth))) {
          SortedMap<Integer, Long> all = new TreeMap<>(ids);
          all.putAll(parsed.ids());
          save(timeline.number(), parsed, all);
          left.remove(timeline.number());
        }
      }
    }
  }

  /**
   * Says whether new timelines come from another site. A node that is cloned from there lacks their
   * first records, so no node may derive an ID from those.
   */
  public void setOfOtherSite(boolean follows) throws IOException {
    Path note = wal.resolve(OF_OTHER_SITE);
    if (follows) {
      DurableFiles.writeIfChanged(note, "");
    } else if (Files.exists(note)) {
      saveObservedIds();
      DurableFiles.delete(note);
    }
  }

  /** Reads another server's history file. A timeline without an ID gets the ID 0. */
  public static Lineage parseLineage(int timeline, String text) throws IOException {
    SortedMap<Integer, Long> ids = HistoryFileTimelineIds.parse(text);
    List<Position> branches = new ArrayList<>();
    for (String entry : parseEntries(text)) {
      String[] words = entry.split("\\s+", 3);
      int number = Integer.parseInt(words[0]);
      branches.add(
          new Position(new Timeline(number, ids.getOrDefault(number, 0L)), Lsn.parse(words[1])));
    }
    branches.removeIf(branch -> branch.lsn().equals(Lsn.ZERO));
    try {
      if (timeline == FIRST || !branches.isEmpty()) {
        return new Lineage(branches, new Timeline(timeline, ids.getOrDefault(timeline, 0L)));
      }
    } catch (IllegalArgumentException e) {
      // The file's timelines are out of order, so the file counts as damaged.
    }
    throw new IOException("its file %s is missing or damaged".formatted(fileName(timeline)));
  }

  private void save(int timeline, Parsed parsed, SortedMap<Integer, Long> ids) throws IOException {
    if (!ids.equals(parsed.ids())) {
      DurableFiles.write(
          file(timeline),
          HistoryFileTimelineIds.replaceIds(parsed.text(), ids.headMap(timeline + 1)));
    }
  }

  private Parsed parseAndValidate(int timeline) throws IOException {
    Parsed parsed = parse(timeline);
    List<Fork> forks = parsed.forks();
    for (int i = 0; i < forks.size(); i++) {
      int next = i + 1 < forks.size() ? forks.get(i + 1).timeline() : timeline;
      if (forks.get(i).timeline() >= next) {
        throw buildDamagedFileFailure(timeline);
      }
    }
    return parsed;
  }

  private static Lineage buildLineage(
      int timeline, List<Fork> forks, SortedMap<Integer, Long> found) {
    if (forks.isEmpty()) {
      return new Lineage(List.of(), new Timeline(timeline, 0));
    }
    List<Position> branches = new ArrayList<>();
    for (Fork fork : forks) {
      branches.add(new Position(buildTimeline(fork.timeline(), found, branches), fork.lsn()));
    }
    return new Lineage(branches, buildTimeline(timeline, found, branches));
  }

  private Optional<Long> findIdOfManualPromotion(int number, Fork parent) throws IOException {
    Optional<Long> written =
        Optional.ofNullable(HistoryFileTimelineIds.parse(readText(number)).get(number));
    return written.isPresent() || Files.exists(wal.resolve(OF_OTHER_SITE))
        ? written
        : new Segments(wal).readRecordAfter(number, parent.lsn()).map(HistoryFiles::hash);
  }

  /**
   * Returns the timeline with its ID. If it has no ID and its first record is not available, the ID
   * is a hash of its ancestry.
   */
  private static Timeline buildTimeline(
      int number, SortedMap<Integer, Long> ids, List<Position> branches) {
    if (number == FIRST) {
      return Timeline.FIRST;
    }
    Long id = ids.get(number);
    return new Timeline(number, id == null ? hash(branches.toString().getBytes(UTF_8)) : id);
  }

  /** Returns a positive hash that is too large to pass for the ID of an ordered timeline. */
  public static long hash(byte[] content) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(content);
      return (ByteBuffer.wrap(digest).getLong() & Long.MAX_VALUE) | (1L << 62);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** Returns a timeline that this directory holds, with its ID. */
  public Timeline readTimeline(int number) throws IOException {
    return readLineage(number).current();
  }

  /** Returns the history of the newest timeline in this directory. */
  public Lineage readNewestLineage() throws IOException {
    return readLineage(findNewestNumber());
  }

  /** Returns all history files. */
  public List<Path> listFiles() throws IOException {
    return listNumbers().stream().map(this::file).toList();
  }

  public boolean isNeutral(int timeline) throws IOException {
    return exists(timeline) && readForks(timeline).isEmpty();
  }

  /**
   * Returns whether WAL was ever written on this timeline. At the end of recovery PostgreSQL copies
   * the parent's last segment to the new timeline, and then writes the history file. If it is
   * killed in between, it continues on the parent, and the copied segment is meaningless.
   */
  boolean wasUsed(int timeline) throws IOException {
    return timeline == FIRST || !readForks(timeline).isEmpty();
  }

  /**
   * Makes the next promotion begin the timeline {@code wanted}. It writes the ID into the file that
   * PostgreSQL copies, and neutral files for all unused numbers in between.
   *
   * @param written the timeline on which the server's WAL ends
   */
  public void prepareForPromotion(int written, Timeline wanted, List<OrderedTimeline> skipped)
      throws IOException {
    for (int parent : new TreeSet<>(List.of(written, findNewestNumber()))) {
      restoreOriginal(parent);
      renameStatusFile(parent, READY, HELD);
      // Appended without a sync: after a power cut, at worst a part of a comment is there.
      Files.writeString(file(parent), HistoryFileTimelineIds.formatLine(wanted), CREATE, APPEND);
    }
    for (OrderedTimeline one : skipped) {
      Position fork = one.fork();
      writeNeutral(
          one.timeline().number(),
          "# primacy: ordered with the id %d after timeline %d at %s\n"
              .formatted(one.timeline().id(), fork.timeline().number(), fork.lsn()));
    }
    for (int number = written + 1; number < wanted.number(); number++) {
      writeNeutral(number, "");
    }
  }

  private void writeNeutral(int timeline, String comment) throws IOException {
    if (!exists(timeline)) {
      DurableFiles.write(file(timeline), NEUTRAL + comment);
    }
  }

  /**
   * Takes back what {@link #prepareForPromotion} did to a parent's file. Returns whether that makes
   * the file wait for the archiver again.
   */
  public boolean restoreOriginal(int timeline) throws IOException {
    String text = readText(timeline);
    String original = HistoryFileTimelineIds.removeAppended(timeline, text);
    if (original.isEmpty()) {
      Files.deleteIfExists(file(timeline));
    } else if (!original.equals(text)) {
      // This needs no sync, because it is repeated after a power cut.
      try (FileChannel channel = FileChannel.open(file(timeline), StandardOpenOption.WRITE)) {
        channel.truncate(LosslessText.encode(original).length);
      }
    }
    return renameStatusFile(timeline, HELD, READY);
  }

  private boolean renameStatusFile(int timeline, String from, String to) throws IOException {
    try {
      DurableFiles.moveWithoutSync(
          statusFile(file(timeline), from), statusFile(file(timeline), to));
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /**
   * Returns the file that the promotion to this timeline wrote, or would have written; empty if
   * that is not known. See {@code writeTimeLineHistory} in PostgreSQL.
   */
  public Optional<String> reconstructPromotedFile(int timeline, int majorVersion)
      throws IOException {
    String text = readText(timeline);
    if (wasUsed(timeline)) {
      return Optional.of(HistoryFileTimelineIds.removeAppended(timeline, text));
    }
    Matcher order = STANDS_FOR_LINE.matcher(text);
    if (!order.find() || Integer.parseInt(order.group(2)) >= timeline) {
      return Optional.empty();
    }
    int parent = Integer.parseInt(order.group(2));
    String id =
        HistoryFileTimelineIds.formatLine(new Timeline(timeline, Long.parseLong(order.group(1))));
    String fork = order.group(3);
    if (majorVersion >= FIRST_THAT_PADS_POSITIONS) {
      fork =
          fork.replace("/", "/" + "0".repeat(Math.max(0, 9 + fork.indexOf('/') - fork.length())));
    }
    String entry = "\n%d\t%s\tno recovery target specified\n".formatted(parent, fork);
    return reconstructPromotedFile(parent, majorVersion).map(copied -> copied + id + entry);
  }

  /** Whether a file from elsewhere describes the same timeline as this directory's file. */
  public boolean agreesWith(int timeline, String other) throws IOException {
    Timeline own = readTimeline(timeline);
    Long id = HistoryFileTimelineIds.parse(other).get(timeline);
    // A timeline that was begun by hand gets its ID later, so a copy may lack it.
    return (id == null ? !own.isOrdered() : id == own.id())
        && parseEntries(other).equals(parseEntries(readText(timeline)));
  }

  /** Returns the lines of a text that name an ancestor. */
  public static List<String> parseEntries(String text) {
    return text.lines().map(String::strip).filter(ENTRY.asMatchPredicate()).toList();
  }

  /** Removes the files and IDs that were prepared for a promotion that did not happen. */
  public void forgetPreparations() throws IOException {
    int own = findNewestNumber();
    for (int timeline : listNumbers()) {
      if (timeline > own && isNeutral(timeline)) {
        delete(file(timeline));
      }
    }
    restoreOriginal(own);
  }

  /** Returns the highest timeline that has a history other than a neutral file. */
  public int findNewestNumber() throws IOException {
    for (int timeline : listNumbers().stream().sorted(Comparator.reverseOrder()).toList()) {
      if (timeline > FIRST && wasUsed(timeline)) {
        return timeline;
      }
    }
    return FIRST;
  }

  private List<Integer> listNumbers() throws IOException {
    return HistoryListing.listNumbers(wal);
  }

  /** Deletes a history file, and the request to archive it. */
  public void delete(Path file) throws IOException {
    DurableFiles.delete(statusFile(file, READY));
    DurableFiles.delete(file);
  }

  /** Returns the mark that exists while the file waits for the archiver. */
  public Path readyFile(int timeline) {
    return statusFile(file(timeline), READY);
  }

  private Path statusFile(Path file, String suffix) {
    return wal.resolve("archive_status").resolve(file.getFileName() + suffix);
  }
}
