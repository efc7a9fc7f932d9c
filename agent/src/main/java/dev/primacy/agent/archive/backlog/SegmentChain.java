package dev.primacy.agent.archive.backlog;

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
    return timelines().anyMatch(timeline -> timeline.number() == WalFileNames.parseTimeline(name));
  }

  /** Whether an earlier primary wrote the file. */
  boolean isInherited(String name) {
    return WalFileNames.parseTimeline(name) < timeline();
  }

  long toSegmentNumber(Lsn position) {
    return position.value() / segmentBytes;
  }

  long toSegmentNumber(String name) {
    return WalFileNames.parseSegmentNumber(name, segmentBytes);
  }

  /** Returns the number of the first segment of the newest timeline. */
  long findFirstOfNewestTimeline() {
    return lineage.branches().isEmpty() ? 0 : toSegmentNumber(lineage.branches().getLast().lsn());
  }

  /** Returns the number of the first segment whose name is not below this one. */
  long findFirstNotBefore(String name) {
    return lineage.branches().stream()
        .filter(fork -> fork.timeline().number() >= WalFileNames.parseTimeline(name))
        .mapToLong(fork -> toSegmentNumber(fork.lsn()))
        .reduce(toSegmentNumber(name), Math::min);
  }

  String toFileName(long number) {
    int timeline = timeline();
    for (Position fork : lineage.branches().reversed()) {
      if (toSegmentNumber(fork.lsn()) <= number) {
        break;
      }
      timeline = fork.timeline().number();
    }
    return WalFileNames.formatSegmentName(timeline, number, segmentBytes);
  }

  boolean contains(String name) {
    return WalFileNames.isSegment(name) && toFileName(toSegmentNumber(name)).equals(name);
  }

  /** Names ascending segments for operators. */
  String describe(List<Long> numbers) {
    return numbers.size() == 1
        ? "the WAL file " + toFileName(numbers.getFirst())
        : "%d WAL files from %s to %s"
            .formatted(
                numbers.size(), toFileName(numbers.getFirst()), toFileName(numbers.getLast()));
  }
}
