package dev.primacy.agent.backlog;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.wal.WalFileNames;
import java.util.List;
import java.util.stream.Stream;

/**
 * The segment files that a restore reads on its way to a timeline: one for each segment number. A
 * segment with a fork counts under the newer timeline. So the names ascend with the numbers.
 */
record SegmentChain(Lineage lineage, long segmentBytes) {

  int timeline() {
    return lineage.current().number();
  }

  Stream<Timeline> timelines() {
    return Stream.concat(
        lineage.branches().stream().map(Position::timeline), Stream.of(lineage.current()));
  }

  boolean hasTimelineOf(String name) {
    return timelines().anyMatch(timeline -> timeline.number() == WalFileNames.timelineOf(name));
  }

  /** Whether an earlier primary wrote the file. */
  boolean isInherited(String name) {
    return WalFileNames.timelineOf(name) < timeline();
  }

  long number(Lsn position) {
    return position.value() / segmentBytes;
  }

  long number(String name) {
    return WalFileNames.numberOf(name, segmentBytes);
  }

  /** Returns the number of the first segment of the newest timeline. */
  long firstOwn() {
    return lineage.branches().isEmpty() ? 0 : number(lineage.branches().getLast().lsn());
  }

  /** Returns the number of the first segment whose name is not below this one. */
  long firstFrom(String name) {
    return lineage.branches().stream()
        .filter(fork -> fork.timeline().number() >= WalFileNames.timelineOf(name))
        .mapToLong(fork -> number(fork.lsn()))
        .reduce(number(name), Math::min);
  }

  String name(long number) {
    int timeline = timeline();
    for (Position fork : lineage.branches().reversed()) {
      if (number(fork.lsn()) <= number) {
        break;
      }
      timeline = fork.timeline().number();
    }
    return WalFileNames.segment(timeline, number, segmentBytes);
  }

  boolean contains(String name) {
    return WalFileNames.isSegment(name) && name(number(name)).equals(name);
  }

  /** Names ascending segments for operators. */
  String describe(List<Long> numbers) {
    return numbers.size() == 1
        ? "the WAL file " + name(numbers.getFirst())
        : "%d WAL files from %s to %s"
            .formatted(numbers.size(), name(numbers.getFirst()), name(numbers.getLast()));
  }
}
