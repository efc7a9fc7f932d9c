package dev.primacy.agent.rebuild;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides how long one stall of a replay from the archive may last. PostgreSQL takes each failure
 * of {@code restore_command} for a missing file, so the agent asks the archive itself.
 */
final class ArchiveWait {

  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

  private final ArchivedSegments archive;

  private Optional<String> outage = Optional.empty();

  // Both count from the beginning of the stall.
  private Duration lastProbe = Duration.ZERO;
  private Duration lastOutage = Duration.ZERO;

  ArchiveWait(ArchivedSegments archive) {
    this.archive = archive;
  }

  /** Asks the archive now and then, and always before the wait would end. */
  void update(String segment, Duration stalled, Deadline deadline) throws IOException {
    boolean isDue = stalled.minus(lastProbe).compareTo(PROBE_INTERVAL) >= 0;
    if (isDue || (outage.isEmpty() && stalled.compareTo(computeLimit(deadline)) > 0)) {
      lastProbe = stalled;
      if (outage.isPresent()) {
        lastOutage = stalled; // the replay gets its whole time again when the archive is back
      }
      outage = archive.findOutage(segment, deadline);
    }
  }

  /** Lets the next update ask the archive, unless it has been asked during this stall. */
  void requestFirstProbe() {
    if (lastProbe.isZero()) {
      lastProbe = PROBE_INTERVAL.negated();
    }
  }

  /** Returns why the archive does not answer; empty if it did so when it was last asked. */
  Optional<String> outage() {
    return outage;
  }

  /** Returns the longest stall, as far as is known now. */
  Duration computeLimit(Deadline deadline) throws IOException {
    Duration longest = archive.computeOutageLimit(deadline);
    Duration ordinary = lastOutage.plus(archive.computeWaitLimit(deadline));
    return outage.isPresent() || ordinary.compareTo(longest) > 0 ? longest : ordinary;
  }
}
