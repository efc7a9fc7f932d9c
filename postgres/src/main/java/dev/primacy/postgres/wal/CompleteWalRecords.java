package dev.primacy.postgres.wal;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Finds the end of the last complete WAL record, because a server's WAL may end with a partial one.
 *
 * <p>PostgreSQL writes, flushes and streams WAL in pages. So the received WAL of a standby and the
 * flushed WAL of a primary may end inside a record. Such a partial record is never replayed, and
 * its commit cannot be acknowledged. Primacy therefore takes the end of the last complete record as
 * the server's WAL end. That end is the same before and after a restart.
 */
public final class CompleteWalRecords {

  // The values of all packaged PostgreSQL versions, from src/include/access/xlog_internal.h and
  // xlogrecord.h.
  static final int PAGE = 8192;
  private static final int PAGE_HEADER = 24;
  private static final int FIRST_PAGE_HEADER = 40;
  private static final int ALIGNMENT = 8;

  private static final int PAGE_FLAGS = 2;
  private static final int PAGE_ADDRESS = 8;
  private static final int PAGE_REMAINING = 16;
  private static final int BEGINS_INSIDE_A_RECORD = 1;

  private static final int RECORD_HEADER = 24;
  private static final int RECORD_PREVIOUS = 8;
  private static final int RECORD_INFO = 16;
  private static final int RECORD_MANAGER = 17;
  private static final int RECORD_SUM = 20;
  private static final int SWITCH = 0x40;
  // From xact.h: the records of transactions that give a client no result to rely on are an abort,
  // an assignment and invalidations.
  private static final int TRANSACTION_MANAGER = 1;
  private static final int TRANSACTION_OPERATION = 0x70;
  private static final List<Integer> WITHOUT_RESULT = List.of(0x20, 0x50, 0x60);

  // Behind the record's header and the two bytes that announce its data.
  private static final int CHECKPOINT_REDO = RECORD_HEADER + 2;

  /** Only checkpoints and the first record of a timeline are ever read, and they are short. */
  private static final int MAX_READ_BYTES = 1 << 20;

  private static final int INFO_OF_MANAGER = 0xF0;

  /** The pages of 1 GB: no record is longer. */
  private static final int MAX_PAGES = 131_072;

  private final Path wal;
  private final long segmentBytes;
  // A page holds a hundred records, and the agent walks through one at each check.
  private Page last = new Page(0, 0, ByteBuffer.allocate(0));
  private int ancestorsOf;
  private List<HistoryFiles.Fork> ancestors = List.of();

  private record Page(int timeline, long start, ByteBuffer bytes) {}

  /**
   * Creates a reader of {@code pg_wal} for one question. It does not notice that a page has changed
   * since.
   */
  public CompleteWalRecords(Path wal, long segmentBytes) {
    this.wal = wal;
    this.segmentBytes = segmentBytes;
  }

  /**
   * Returns the end of the last record that is complete at {@code upTo}.
   *
   * @param timeline number of the timeline that {@code upTo} lies on
   * @return empty if the files do not show it, because they were removed or have not arrived yet
   */
  public Optional<Lsn> findEndBefore(int timeline, Lsn upTo) throws IOException {
    long page = findLastWrittenPage(timeline, (upTo.value() - 1) / PAGE * PAGE);
    for (int i = 0; i < MAX_PAGES && page >= 0; i++) {
      if (page + headerSizeOf(page) <= upTo.value()) {
        OptionalLong known = findFirstEndIn(timeline, page);
        if (known.isEmpty()) {
          return Optional.empty();
        }
        if (known.getAsLong() <= Math.min(upTo.value(), page + PAGE)) {
          return Optional.of(
              new Lsn(walkToLastRecordEnd(timeline, known.getAsLong(), upTo.value())));
        }
      }
      // The segment before this one may end with empty pages.
      page = page == 0 ? -1 : findLastWrittenPage(timeline, page - PAGE);
    }
    return Optional.empty();
  }

  /**
   * Returns the last page with WAL at or before {@code page}. After a WAL switch the rest of the
   * segment is zeros without page headers.
   */
  private long findLastWrittenPage(int timeline, long page) throws IOException {
    if (!isEmpty(timeline, page)) {
      return page;
    }
    long written = page / segmentBytes * segmentBytes;
    long empty = page;
    while (empty - written > PAGE) {
      long middle = written + (empty - written) / 2 / PAGE * PAGE;
      if (isEmpty(timeline, middle)) {
        empty = middle;
      } else {
        written = middle;
      }
    }
    return written;
  }

  private boolean isEmpty(int timeline, long page) throws IOException {
    return read(timeline, page, PAGE_FLAGS).filter(magic -> magic.getShort(0) == 0).isPresent();
  }

  /**
   * Returns the end of the record that continues in this page, which may be beyond the page. If no
   * record continues here, returns the start of the page.
   */
  private OptionalLong findFirstEndIn(int timeline, long page) throws IOException {
    Optional<ByteBuffer> header = read(timeline, page, PAGE_HEADER);
    if (header.isEmpty()) {
      return OptionalLong.empty();
    }
    boolean inside = (header.get().getShort(PAGE_FLAGS) & BEGINS_INSIDE_A_RECORD) != 0;
    return OptionalLong.of(
        inside ? page + headerSizeOf(page) + align(header.get().getInt(PAGE_REMAINING)) : page);
  }

  /** Walks from the end of one complete record to the end of the last one. */
  private long walkToLastRecordEnd(int timeline, long from, long upTo) throws IOException {
    long end = from;
    while (end < upTo) {
      long start = skipPageHeader(end);
      OptionalLong next =
          start + Integer.BYTES <= upTo ? findEndOf(timeline, start) : OptionalLong.empty();
      if (next.isEmpty() || next.getAsLong() > upTo) {
        return end;
      }
      end = findNextRecordStart(timeline, start, next.getAsLong());
    }
    return end;
  }

  /**
   * Returns where the next record may begin. After a WAL switch that is the next segment, because
   * the empty rest of the file belongs to the switch.
   */
  private long findNextRecordStart(int timeline, long start, long end) throws IOException {
    boolean isSwitch =
        readHeaderByte(timeline, start, RECORD_MANAGER) == 0
            && (readHeaderByte(timeline, start, RECORD_INFO) & INFO_OF_MANAGER) == SWITCH;
    return isSwitch ? (end + segmentBytes - 1) / segmentBytes * segmentBytes : end;
  }

  private long skipPageHeader(long end) {
    return end % PAGE == 0 ? end + headerSizeOf(end) : end;
  }

  /** Returns the end of the record that begins at {@code start}; empty if there is none. */
  private OptionalLong findEndOf(int timeline, long start) throws IOException {
    // Records begin at multiples of eight bytes, so the length field is never split across pages.
    Optional<ByteBuffer> length = read(timeline, start, Integer.BYTES);
    return length.isEmpty() || length.get().getInt(0) < RECORD_HEADER
        ? OptionalLong.empty()
        : OptionalLong.of(computeRecordEnd(start, length.get().getInt(0), segmentBytes));
  }

  /**
   * Returns the record that follows the one which ends at {@code end}; empty if it is missing or
   * incomplete. After the newest WAL, a reused file still contains old records. They are recognized
   * by their link to the record before them.
   */
  Optional<byte[]> readRecordAfter(int timeline, Lsn end) throws IOException {
    long start = skipPageHeader(end.value());
    Optional<ByteBuffer> header = read(timeline, start, RECORD_PREVIOUS + Long.BYTES);
    if (header.isEmpty()) {
      return Optional.empty();
    }
    long previous = header.get().getLong(RECORD_PREVIOUS);
    return previous > 0 && previous < end.value() && endsAt(timeline, previous, end.value())
        ? readRecord(timeline, start, header.get().getInt(0))
        : Optional.empty();
  }

  /**
   * Returns whether a record begins at {@code end} and continues in the next segment.
   *
   * @param end the end of the record before it
   */
  public boolean continuesInNextSegment(int timeline, Lsn end) throws IOException {
    long start = skipPageHeader(end.value());
    Optional<ByteBuffer> header = read(timeline, start, RECORD_PREVIOUS + Long.BYTES);
    if (header.isEmpty() || header.get().getInt(0) < RECORD_HEADER) {
      return false;
    }
    long previous = header.get().getLong(RECORD_PREVIOUS);
    return previous > 0
        && previous < end.value()
        && endsAt(timeline, previous, end.value())
        && computeRecordEnd(start, header.get().getInt(0), segmentBytes)
            > (start / segmentBytes + 1) * segmentBytes;
  }

  /** Returns where recovery from the checkpoint record at {@code start} begins. */
  public Lsn readRedoLsn(int timeline, Lsn start) throws IOException {
    int length = read(timeline, start.value(), Integer.BYTES).map(b -> b.getInt(0)).orElse(0);
    byte[] record =
        readRecord(timeline, start.value(), length)
            .orElseThrow(
                () -> new IOException("the checkpoint record at " + start + " is damaged"));
    return new Lsn(ByteBuffer.wrap(record).order(ByteOrder.nativeOrder()).getLong(CHECKPOINT_REDO));
  }

  private boolean endsAt(int timeline, long start, long end) throws IOException {
    OptionalLong its = findEndOf(timeline, start);
    return its.isPresent() && findNextRecordStart(timeline, start, its.getAsLong()) == end;
  }

  /** Returns a record without the page headers inside it; empty if it is damaged. */
  private Optional<byte[]> readRecord(int timeline, long start, int length) throws IOException {
    if (length < RECORD_HEADER || length > MAX_READ_BYTES) {
      return Optional.empty();
    }
    ByteBuffer record = ByteBuffer.allocate(length);
    return isIntact(timeline, start, length, record::put)
        ? Optional.of(record.array())
        : Optional.empty();
  }

  /**
   * Reads the records that begin between two positions, until one is damaged or missing. Returns
   * the end of the last intact one.
   *
   * @param from the end of a record
   */
  public Lsn findIntactEnd(int timeline, Lsn from, Lsn upTo) throws IOException {
    long end = from.value();
    while (end < upTo.value()) {
      long start = skipPageHeader(end);
      int length = read(timeline, start, Integer.BYTES).map(b -> b.getInt(0)).orElse(0);
      if (length < RECORD_HEADER || !isIntact(timeline, start, length, _ -> {})) {
        break;
      }
      end = findNextRecordStart(timeline, start, computeRecordEnd(start, length, segmentBytes));
    }
    return new Lsn(end);
  }

  /**
   * Whether all records between two positions are intact, and none commits or prepares a
   * transaction.
   *
   * @param from the end of a record
   */
  public boolean hasNoCommit(int timeline, Lsn from, Lsn upTo) throws IOException {
    Lsn end = from;
    while (end.isBefore(upTo)) {
      Lsn next = findIntactEnd(timeline, end, new Lsn(end.value() + 1));
      if (next.equals(end) || isCommit(timeline, skipPageHeader(end.value()))) {
        return false;
      }
      end = next;
    }
    return true;
  }

  private boolean isCommit(int timeline, long start) throws IOException {
    int manager = readHeaderByte(timeline, start, RECORD_MANAGER);
    return manager < 0 // the file has just been removed
        || (manager == TRANSACTION_MANAGER
            && !WITHOUT_RESULT.contains(
                readHeaderByte(timeline, start, RECORD_INFO) & TRANSACTION_OPERATION));
  }

  /**
   * Checks a record's checksum, and that each of its pages names its own position. A reused file
   * holds intact records from another position.
   *
   * @param pieces receives the record's bytes, without page headers
   */
  private boolean isIntact(int timeline, long start, int length, Consumer<ByteBuffer> pieces)
      throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER).order(ByteOrder.nativeOrder());
    CRC32C sum = new CRC32C();
    int left = length;
    for (long from = start; left > 0; from += headerSizeOf(from)) {
      long page = from / PAGE * PAGE;
      int size = (int) Math.min(page + PAGE - from, left);
      Optional<ByteBuffer> piece = read(timeline, from, size);
      if (piece.isEmpty() || last.bytes().getLong(PAGE_ADDRESS) != page) {
        return false;
      }
      pieces.accept(piece.get().duplicate());
      int ofHeader = Math.min(header.remaining(), size);
      header.put(piece.get().slice(0, ofHeader));
      sum.update(piece.get().position(ofHeader));
      left -= size;
      from += size;
    }
    sum.update(header.array(), 0, RECORD_SUM);
    return (int) sum.getValue() == header.getInt(RECORD_SUM);
  }

  /** Returns one byte of a record's header, which may continue after the next page header. */
  private int readHeaderByte(int timeline, long start, int offset) throws IOException {
    long room = PAGE - start % PAGE;
    long at = offset < room ? start + offset : start + offset + headerSizeOf(start + room);
    return read(timeline, at, 1).map(b -> b.get(0) & 0xFF).orElse(-1);
  }

  /** Returns where the record at {@code start} ends, and so where the next record may begin. */
  public static long computeRecordEnd(long start, int length, long segmentBytes) {
    long at = start;
    long left = length;
    while (true) {
      long room = PAGE - at % PAGE;
      if (left <= room) {
        return align(at + left);
      }
      left -= room;
      at += room;
      at += at % segmentBytes == 0 ? FIRST_PAGE_HEADER : PAGE_HEADER;
    }
  }

  private long headerSizeOf(long page) {
    return page % segmentBytes == 0 ? FIRST_PAGE_HEADER : PAGE_HEADER;
  }

  private static long align(long position) {
    return (position + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
  }

  private Optional<ByteBuffer> read(int timeline, long at, int length) throws IOException {
    if (at < 0) {
      return Optional.empty(); // only a damaged file names such a position
    }
    int offset = (int) (at % PAGE);
    if (last.timeline() != timeline || last.start() != at - offset) {
      last = new Page(timeline, at - offset, loadPage(timeline, at - offset));
    }
    return offset + length <= last.bytes().limit()
        ? Optional.of(last.bytes().slice(offset, length).order(ByteOrder.nativeOrder()))
        : Optional.empty();
  }

  /** Reads a page and the first bytes of the next one, as far as they exist. */
  private ByteBuffer loadPage(int timeline, long at) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(PAGE + RECORD_HEADER).order(ByteOrder.nativeOrder());
    // Files from before a fork have the number of an earlier timeline.
    for (int number = timeline; number > 0; number--) {
      Path file =
          wal.resolve(WalFileNames.formatSegmentName(number, at / segmentBytes, segmentBytes));
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
        if (number == timeline || isAncestor(number, timeline)) {
          channel.read(bytes, at % segmentBytes);
          break;
        }
      } catch (NoSuchFileException e) {
        // try the next lower timeline
      }
    }
    return bytes.flip();
  }

  /** An interrupted promotion leaves a segment of a timeline that is no ancestor. */
  private boolean isAncestor(int number, int timeline) throws IOException {
    if (ancestorsOf != timeline) {
      ancestors = new HistoryFiles(wal).readForks(timeline);
      ancestorsOf = timeline;
    }
    return ancestors.stream().anyMatch(fork -> fork.timeline() == number);
  }
}
