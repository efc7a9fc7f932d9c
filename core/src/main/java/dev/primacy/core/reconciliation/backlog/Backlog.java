package dev.primacy.core.reconciliation.backlog;

import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * What the archive may still lack, as far as one node knows. Everything else was archived, and that
 * stays true. So the knowledge of two nodes can be merged in any order.
 *
 * @param next the name of a segment. All segments of the {@link SegmentChain} before it are
 *     archived, except for those in {@code late}
 * @param late the numbers of the segments that earlier primaries have left unarchived. They are
 *     tracked one by one, because some may be missing
 * @param history the history files of the chain's timelines are archived up to this timeline
 * @param owner the primary whose status files tell what was archived since. A standby's status
 *     files do not, because PostgreSQL creates a {@code .done} file for all that it receives
 */
public record Backlog(String next, NavigableSet<Long> late, int history, Optional<Owner> owner) {

  private static final long MAX_LATE = 200_000;
  private static final Pattern RANGE = Pattern.compile("(\\d{1,15})-(\\d{1,15})");
  private static final Pattern TEXT =
      Pattern.compile(
          "next ([0-9A-F]{24})\nlate([-\\d ]*)\nhistory (\\d+)\nowner(?: (-?\\d+) (\\d+) (-?\\d+))?\n");

  /** A data directory, by its token, and the timeline on which it is or was primary. */
  public record Owner(long token, Timeline timeline) {}

  /** Begins the bookkeeping on a primary that writes the segment {@code current}. */
  public static Backlog createInitial(SegmentChain chain, long current, StatusFiles status) {
    long next =
        status.ready().stream()
            .filter(chain::contains)
            .mapToLong(chain::toSegmentNumber)
            .reduce(current, Math::min);
    int waiting = listHistories(chain, status.ready()).reduce(chain.timeline() + 1, Math::min);
    return new Backlog(chain.toFileName(next), new TreeSet<>(), waiting - 1, Optional.empty());
  }

  public boolean needsArchiving(SegmentChain chain, long segment) {
    return late.contains(segment) || chain.toFileName(segment).compareTo(next) >= 0;
  }

  /**
   * Returns whether a restore needs this file, and the archive may lack it. The history file of a
   * skipped timeline number is left to {@code SkippedHistory}, because the archive needs other
   * bytes than {@code pg_wal} has.
   */
  public boolean needsArchiving(SegmentChain chain, String name) {
    return WalFileNames.isHistory(name)
        ? WalFileNames.parseTimeline(name) > Math.max(1, history) && chain.hasTimelineOf(name)
        : chain.contains(name) && needsArchiving(chain, chain.toSegmentNumber(name));
  }

  /** Returns the wanted segments before {@code end}, oldest first. */
  public List<Long> listWanted(SegmentChain chain, long end) {
    long first = Math.max(chain.findFirstNotBefore(next), end - MAX_LATE);
    return Stream.concat(
            late.headSet(Math.min(first, end)).stream(), LongStream.range(first, end).boxed())
        .toList();
  }

  /**
   * Returns this backlog without the files that the status files show as archived. They count only
   * if the token is that of the owner's data directory.
   */
  public Backlog withProgress(SegmentChain chain, long token, StatusFiles status) {
    if (owner.isEmpty()
        || owner.get().token() != token
        || chain.timelines().noneMatch(owner.get().timeline()::equals)) {
      return this;
    }
    int own = owner.get().timeline().number();
    Predicate<String> counts =
        name -> chain.contains(name) && WalFileNames.parseTimeline(name) <= own;
    // Only a .done file proves something: a listing can miss a file that is being made.
    long waiting =
        status.ready().stream()
            .filter(name -> name.compareTo(next) >= 0 && counts.test(name))
            .mapToLong(chain::toSegmentNumber)
            .reduce(Long.MAX_VALUE, Math::min);
    List<Long> done = status.done().stream().filter(counts).map(chain::toSegmentNumber).toList();
    Optional<Long> last = done.stream().filter(n -> n < waiting).max(Long::compare);
    int waitingHistory = listHistories(chain, status.ready()).reduce(own + 1, Math::min);
    return new Backlog(
            max(next, last.map(n -> chain.toFileName(n + 1)).orElse(next)),
            late,
            listHistories(chain, status.done())
                .filter(n -> n < waitingHistory)
                .reduce(history, Math::max),
            owner)
        .withoutLate(done);
  }

  /**
   * Returns this backlog without the files that another node knows to be archived. The other
   * backlog is ignored if it is about a timeline outside this chain.
   */
  public Backlog merge(SegmentChain chain, Backlog other) {
    if (!chain.hasTimelineOf(other.next)) {
      return this;
    }
    NavigableSet<Long> both = new TreeSet<>(late);
    both.addAll(other.late);
    both.removeIf(
        segment -> !needsArchiving(chain, segment) || !other.needsArchiving(chain, segment));
    boolean isAncestor = chain.timelines().anyMatch(timeline -> timeline.number() == other.history);
    return new Backlog(
        max(next, other.next),
        both,
        isAncestor ? Math.max(history, other.history) : history,
        owner);
  }

  public Backlog withNext(String name) {
    return new Backlog(name, late, history, owner);
  }

  public Backlog withOwner(Optional<Owner> changed) {
    return new Backlog(next, late, history, changed);
  }

  public Backlog withLate(Collection<Long> segments) {
    NavigableSet<Long> all = new TreeSet<>(late);
    all.addAll(segments);
    return new Backlog(next, all, history, owner);
  }

  public Backlog withoutLate(Collection<Long> segments) {
    NavigableSet<Long> rest = new TreeSet<>(late);
    segments.forEach(rest::remove);
    return new Backlog(next, rest, history, owner);
  }

  public String format() {
    StringBuilder ranges = new StringBuilder();
    for (long segment : late) {
      ranges.append(late.contains(segment - 1) ? "" : " " + segment);
      ranges.append(late.contains(segment + 1) ? "" : "-" + segment);
    }
    String owned =
        owner
            .map(o -> " " + o.token() + " " + o.timeline().number() + " " + o.timeline().id())
            .orElse("");
    return "next %s\nlate%s\nhistory %s\nowner%s\n".formatted(next, ranges, history, owned);
  }

  /** Returns empty for a damaged text. {@code pg_rewind} cuts off a file that grows meanwhile. */
  public static Optional<Backlog> parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    NavigableSet<Long> late = new TreeSet<>();
    for (MatchResult range : RANGE.matcher(parts.group(2)).results().toList()) {
      LongStream.rangeClosed(Long.parseLong(range.group(1)), Long.parseLong(range.group(2)))
          .limit(MAX_LATE)
          .forEach(late::add);
    }
    try {
      Optional<Owner> owner =
          Optional.ofNullable(parts.group(4))
              .map(token ->
                  new Owner(
                      Long.parseLong(token),
                      new Timeline(
                          Integer.parseInt(parts.group(5)), Long.parseLong(parts.group(6)))));
      return Optional.of(
          new Backlog(parts.group(1), late, Integer.parseInt(parts.group(3)), owner));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static IntStream listHistories(SegmentChain chain, Set<String> names) {
    return names.stream()
        .filter(WalFileNames::isHistory)
        .filter(chain::hasTimelineOf)
        .mapToInt(WalFileNames::parseTimeline);
  }

  private static String max(String one, String other) {
    return one.compareTo(other) >= 0 ? one : other;
  }
}
