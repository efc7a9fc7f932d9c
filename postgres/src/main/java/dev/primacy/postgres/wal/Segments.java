package dev.primacy.postgres.wal;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** Finds and reads the WAL segment files of one {@code pg_wal} directory. */
public record Segments(Path wal) {

  private static final int PIECE = 64 * 1024;
  // Each page header contains magic and flags, the timeline, and then the position of the page.
  private static final int PAGE_ADDRESS = 8;
  private static final int SEGMENT_SIZE = 32; // only in the first page
  private static final long USUAL_BYTES = 16 << 20;
  private static final long MAX_BYTES = 1 << 30;
  private static final long MAX_SEARCH_STEP = 1 << 20;

  /** The parts of a segment's file name. */
  private record Segment(int timeline, long number) {

    static Segment of(String name, long segmentBytes) {
      return new Segment(
          WalFileNames.parseTimeline(name), WalFileNames.parseSegmentNumber(name, segmentBytes));
    }
  }

  /**
   * Returns the timeline of the WAL that ends at {@code end}. It is the highest timeline that has a
   * history and a segment file at this position. But a timeline that begins only at or after {@code
   * end} has no WAL of its own there yet; then its parent is returned.
   */
  public OptionalInt findTimelineOf(Lsn end, long segmentBytes) throws IOException {
    // An end on a segment boundary belongs to the segment before it.
    long number = Long.divideUnsigned(end.value() - 1, segmentBytes);
    HistoryFiles history = new HistoryFiles(wal);
    SortedSet<Integer> timelines = new TreeSet<>(HistoryListing.listNumbers(wal));
    timelines.add(Timeline.FIRST.number());
    for (int timeline : timelines.reversed()) {
      if (exists(WalFileNames.formatSegmentName(timeline, number, segmentBytes))
          && history.wasUsed(timeline)) {
        return OptionalInt.of(findTimelineHolding(end, timeline));
      }
    }
    return OptionalInt.empty();
  }

  /**
   * Returns where the WAL begins that exists without a gap up to {@code end}, on any timeline; zero
   * if the file with the end is missing.
   */
  public Lsn findOldestBefore(Lsn end, long segmentBytes) throws IOException {
    LongStream.Builder numbers = LongStream.builder();
    forEachName(name -> numbers.add(Segment.of(name, segmentBytes).number()));
    long[] there = numbers.build().sorted().toArray();
    long oldest = Long.divideUnsigned(end.value() - 1, segmentBytes) + 1;
    if (Arrays.binarySearch(there, oldest - 1) < 0) {
      return Lsn.ZERO;
    }
    while (Arrays.binarySearch(there, oldest - 1) >= 0) {
      oldest--;
    }
    return new Lsn(oldest * segmentBytes);
  }

  /**
   * Returns the newest timeline that has WAL, and where that WAL begins; {@code known} if there is
   * no later one.
   */
  public Fork findNewestTimelineAfter(Fork known) throws IOException {
    HistoryFiles history = new HistoryFiles(wal);
    Fork newest = known;
    for (String name : pickForEachTimeline(BinaryOperator.minBy(String::compareTo)).values()) {
      long bytes = readSegmentBytes(wal.resolve(name));
      Segment segment = Segment.of(name, bytes);
      if (segment.timeline() > newest.timeline() && history.wasUsed(segment.timeline())) {
        newest = new Fork(segment.timeline(), new Lsn(segment.number() * bytes));
      }
    }
    return newest;
  }

  /**
   * Lists the files that PostgreSQL has recycled for the WAL after {@code end}, but for the next
   * two. It lists none if the next file holds WAL after all.
   */
  public List<Path> listRecycledAfter(Position end, long segmentBytes) throws IOException {
    int timeline = end.timeline().number();
    long next = Long.divideUnsigned(end.lsn().value(), segmentBytes) + 1;
    String first = WalFileNames.formatSegmentName(timeline, next, segmentBytes);
    List<Path> recycled = new ArrayList<>();
    if (exists(first) && readStartPosition(wal.resolve(first)) != next * segmentBytes) {
      forEachName(name -> {
        Segment segment = Segment.of(name, segmentBytes);
        if (segment.timeline() == timeline && segment.number() > next + 1) {
          recycled.add(wal.resolve(name));
        }
      });
    }
    return recycled;
  }

  /**
   * Returns the position at which the last file ends that continues this segment on its timeline;
   * empty if the segment is missing. It reads only a few files, because recycled ones come last.
   */
  public Optional<Lsn> findEndOfFilesFrom(String segment) throws IOException {
    if (!exists(segment)) {
      return Optional.empty();
    }
    long bytes = readSegmentBytes(wal.resolve(segment));
    Segment first = Segment.of(segment, bytes);
    long last = first.number();
    for (long step = MAX_SEARCH_STEP; step > 0; step /= 2) {
      String name = WalFileNames.formatSegmentName(first.timeline(), last + step, bytes);
      if (exists(name) && readStartPosition(wal.resolve(name)) == (last + step) * bytes) {
        last += step;
      }
    }
    return Optional.of(new Lsn((last + 1) * bytes));
  }

  /** Returns the last file of a timeline; empty if it has none. */
  public Optional<Path> findLastFile(int timeline) throws IOException {
    return Optional.ofNullable(
            pickForEachTimeline(BinaryOperator.maxBy(String::compareTo)).get(timeline))
        .map(wal::resolve);
  }

  /** Returns the position at which the next file begins. */
  public Lsn computeEndLsn(Path file) throws IOException {
    long bytes = readSegmentBytes(file);
    return new Lsn((Segment.of(String.valueOf(file.getFileName()), bytes).number() + 1) * bytes);
  }

  /**
   * Returns where the record at {@code start} ends, and so where the next record may begin. Empty
   * if this timeline's own file is missing, or the record is damaged.
   */
  public Optional<Lsn> findEndOfRecord(int timeline, Lsn start) throws IOException {
    Optional<Path> file = findFile(timeline, start);
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(
                new CompleteWalRecords(wal, readSegmentBytes(file.get()))
                    .findIntactEnd(timeline, start, new Lsn(start.value() + 1)))
            .filter(start::isBefore);
  }

  /** Returns whether this timeline's own file has an intact record behind {@code end}. */
  public boolean hasRecordAt(int timeline, Lsn end) throws IOException {
    return findEndOfRecord(timeline, end).isPresent();
  }

  /** Returns the name of the segment in which this record is missing or damaged, if it is. */
  public Optional<String> findDamagedSegment(int timeline, Lsn start) throws IOException {
    long bytes = findSizeOfWholeSegment().orElse(USUAL_BYTES);
    CompleteWalRecords records = new CompleteWalRecords(wal, bytes);
    // The first segment of a later timeline begins with a copy of its parent's WAL.
    for (int each : List.of(timeline, new HistoryFiles(wal).findNewestNumber())) {
      if (records.findIntactEnd(each, start, new Lsn(start.value() + 1)).isAfter(start)) {
        return Optional.empty();
      }
    }
    return Optional.of(WalFileNames.formatSegmentName(timeline, start.value() / bytes, bytes));
  }

  /** See {@link CompleteWalRecords#hasNoCommit}. Also false if a file is missing. */
  public boolean hasNoCommit(Lsn from, Position end) throws IOException {
    int timeline = end.timeline().number();
    Optional<Path> file = findLastFile(timeline);
    return file.isPresent()
        && new CompleteWalRecords(wal, readSegmentBytes(file.get()))
            .hasNoCommit(timeline, from, end.lsn());
  }

  /** See {@link CompleteWalRecords#readRecordAfter}. Also empty if the file is missing. */
  Optional<byte[]> readRecordAfter(int timeline, Lsn end) throws IOException {
    Optional<Path> file = findFile(timeline, end);
    return file.isEmpty()
        ? Optional.empty()
        : new CompleteWalRecords(wal, readSegmentBytes(file.get())).readRecordAfter(timeline, end);
  }

  /**
   * Copies the WAL before {@code held} into the segment of each later timeline that descends from
   * it, if it is missing there.
   *
   * @param beforeChange keeps a copy of a file
   */
  public void fillForkSegments(Position held, Consumer<Path> beforeChange) throws IOException {
    Optional<Path> source = findFile(held.timeline().number(), held.lsn());
    if (source.isEmpty()) {
      return;
    }
    long segmentBytes = readSegmentBytes(source.get());
    long known = held.lsn().value() % segmentBytes;
    for (String name : listNamesNear(held.lsn())) {
      Segment segment = Segment.of(name, segmentBytes);
      boolean later =
          segment.number() == held.lsn().value() / segmentBytes
              && segment.timeline() > held.timeline().number()
              && new HistoryFiles(wal).readLineage(segment.timeline()).contains(held);
      Path file = wal.resolve(name);
      if (later && !haveSamePrefix(source.get(), file, known)) {
        beforeChange.accept(file);
        copyHead(source.get(), file, known);
      }
    }
  }

  /**
   * Returns whether PostgreSQL asks for a later segment of a timeline that begins at {@code end},
   * although it lacks that timeline's first segment.
   *
   * @param end the end of the server's last complete record
   * @param awaited the position up to which WAL was received, or from which it is requested
   */
  public boolean isStartSkipped(Position end, Lsn awaited) throws IOException {
    HistoryFiles history = new HistoryFiles(wal);
    Optional<Path> source = findFile(end.timeline().number(), end.lsn());
    if (source.isEmpty()
        || awaited.isBefore(computeEndLsn(source.get()))
        || !history
            .readForks(history.findNewestNumber())
            .contains(new Fork(end.timeline().number(), end.lsn()))) {
      return false;
    }
    long bytes = readSegmentBytes(source.get());
    return listNamesNear(end.lsn()).stream()
        .map(name -> Segment.of(name, bytes))
        .noneMatch(segment ->
            segment.number() == end.lsn().value() / bytes
                && segment.timeline() > end.timeline().number());
  }

  /**
   * Removes an incomplete record, by writing zeros from {@code end} to the end of the segment. The
   * server must not run. No commit can depend on an incomplete record.
   *
   * @param end the end of the last complete record
   * @param beforeChange keeps a copy of a file
   */
  public void removeIncomplete(Position end, Consumer<Path> beforeChange) throws IOException {
    Path file = findFile(end.timeline().number(), end.lsn()).orElseThrow();
    beforeChange.accept(file);
    long bytes = readSegmentBytes(file);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (long at = end.lsn().value() % bytes; at < bytes; ) {
        at += channel.write(ByteBuffer.allocate((int) Math.min(PIECE, bytes - at)), at);
      }
      channel.force(true);
    }
  }

  // Compares piece by piece, because a segment may be larger than the agent's whole memory.
  private static boolean haveSamePrefix(Path one, Path other, long length) throws IOException {
    try (InputStream left = Files.newInputStream(one);
        InputStream right = Files.newInputStream(other)) {
      byte[] mine = new byte[PIECE];
      byte[] its = new byte[PIECE];
      for (long rest = length; rest > 0; rest -= PIECE) {
        int piece = (int) Math.min(PIECE, rest);
        int read = left.readNBytes(mine, 0, piece);
        if (right.readNBytes(its, 0, piece) != read
            || !Arrays.equals(mine, 0, read, its, 0, read)) {
          return false;
        }
      }
      return true;
    }
  }

  private static void copyHead(Path source, Path target, long length) throws IOException {
    try (FileChannel from = FileChannel.open(source, StandardOpenOption.READ);
        FileChannel to = FileChannel.open(target, StandardOpenOption.WRITE)) {
      for (long done = 0; done < length; ) {
        long moved = from.transferTo(done, Math.min(PIECE, length - done), to);
        if (moved == 0) {
          throw new EOFException(source + " ends before " + length + " bytes");
        }
        done += moved;
      }
      to.force(true);
    }
  }

  /** Returns the file of this timeline that contains the position; empty if it is missing. */
  public Optional<Path> findFile(int timeline, Lsn lsn) throws IOException {
    for (String name : listNamesNear(lsn)) {
      if (WalFileNames.parseTimeline(name) != timeline) {
        continue;
      }
      Path file = wal.resolve(name);
      long bytes = readSegmentBytes(file);
      if (Segment.of(name, bytes).equals(new Segment(timeline, lsn.value() / bytes))) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the files with WAL from {@code divergence} on, of its timeline and all higher ones.
   * PostgreSQL renames old files for later use; these are skipped, because the position in their
   * first page does not match.
   */
  public List<Path> listFilesFrom(Fork divergence, long segmentBytes) throws IOException {
    long first = Long.divideUnsigned(divergence.lsn().value(), segmentBytes);
    List<Path> files = new ArrayList<>();
    for (String name :
        listNames(each ->
            WalFileNames.isSegment(each) && Segment.of(each, segmentBytes).number() >= first)) {
      Segment segment = Segment.of(name, segmentBytes);
      boolean wanted = segment.timeline() >= divergence.timeline();
      Path file = wal.resolve(name);
      if (wanted && readStartPosition(file) == segment.number() * segmentBytes) {
        files.add(file);
      }
    }
    return files;
  }

  /**
   * Returns the size that this segment should have. Its length alone would give wrong positions,
   * because a hard reset can leave a file empty or short.
   */
  public long readSegmentBytes(Path file) throws IOException {
    long length = Files.size(file);
    return isWhole(file, length)
        ? length
        : findSizeOfWholeSegment().orElse(isSegmentSize(length) ? length : USUAL_BYTES);
  }

  private Optional<Long> findSizeOfWholeSegment() throws IOException {
    List<Long> found = new ArrayList<>();
    DurableFiles.forEachName(
        wal,
        name -> {
          if (found.isEmpty() && WalFileNames.isSegment(name)) {
            long length = wal.resolve(name).toFile().length();
            if (isWhole(wal.resolve(name), length)) {
              found.add(length);
            }
          }
        });
    return found.stream().findFirst();
  }

  private static boolean isWhole(Path file, long length) throws IOException {
    try {
      return isSegmentSize(length) && readHeader(file).getInt(SEGMENT_SIZE) == length;
    } catch (NoSuchFileException e) {
      return false; // a checkpoint has just removed it
    }
  }

  private static boolean isSegmentSize(long bytes) {
    return Long.bitCount(bytes) == 1 && bytes >= CompleteWalRecords.PAGE && bytes <= MAX_BYTES;
  }

  /** Returns the position that the first page of the file contains. */
  private static long readStartPosition(Path file) throws IOException {
    return readHeader(file).getLong(PAGE_ADDRESS);
  }

  /** What a short file lacks reads as zeros. No WAL has the position 0. */
  private static ByteBuffer readHeader(Path file) throws IOException {
    byte[] header = new byte[SEGMENT_SIZE + Integer.BYTES];
    try (InputStream content = Files.newInputStream(file)) {
      content.readNBytes(header, 0, header.length);
    }
    return ByteBuffer.wrap(header).order(ByteOrder.nativeOrder());
  }

  /** Unlike {@link Files#exists}, it does not take an I/O error for a missing file. */
  private boolean exists(String name) throws IOException {
    try {
      wal.getFileSystem().provider().checkAccess(wal.resolve(name));
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  private int findTimelineHolding(Lsn end, int highest) throws IOException {
    int timeline = highest;
    for (Fork parent : new HistoryFiles(wal).readForks(highest).reversed()) {
      if (parent.lsn().isBefore(end)) {
        break;
      }
      timeline = parent.timeline();
    }
    return timeline;
  }

  /** Returns the segments within the same 4 GB of WAL, whatever their size is. */
  private List<String> listNamesNear(Lsn lsn) throws IOException {
    String middle = HexFormat.of().withUpperCase().toHexDigits((int) (lsn.value() >>> 32));
    return listNames(name -> name.startsWith(middle, 8));
  }

  private List<String> listNames(Predicate<String> wanted) throws IOException {
    return DurableFiles.listNames(wal, name -> wanted.test(name) && WalFileNames.isSegment(name));
  }

  private SortedMap<Integer, String> pickForEachTimeline(BinaryOperator<String> choice)
      throws IOException {
    SortedMap<Integer, String> picked = new TreeMap<>();
    forEachName(name -> picked.merge(WalFileNames.parseTimeline(name), name, choice));
    return picked;
  }

  /** Keeps no list, because a stuck archiver or slot can leave any number of segments. */
  private void forEachName(Consumer<String> visitor) throws IOException {
    DurableFiles.forEachName(
        wal,
        name -> {
          if (WalFileNames.isSegment(name)) {
            visitor.accept(name);
          }
        });
  }
}
