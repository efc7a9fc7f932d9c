package dev.primacy.core.speed;

import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.speed.Measurement.State;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What an agent has measured of its node's speed.
 *
 * @param commit how long a commit takes, with its wait for standbys; empty on a standby, and while
 *     no application writes or waits for a disk
 * @param sinceDegraded how long ago the node was last degraded; empty if this agent has never found
 *     that
 * @param retransmits whether the host's open TCP connections keep losing packets
 */
public record NodeSpeed(
    List<Measurement> measurements,
    Optional<Duration> commit,
    Optional<Duration> sinceDegraded,
    boolean retransmits) {

  public static final NodeSpeed UNKNOWN =
      new NodeSpeed(List.of(), Optional.empty(), Optional.empty(), false);

  public NodeSpeed {
    measurements = List.copyOf(measurements);
  }

  /** Returns the measurements of all volumes, or of all links. */
  public List<Measurement> list(Part part) {
    return measurements.stream().filter(m -> m.part() == part).toList();
  }

  /**
   * Returns what has been degraded for so long, and is this node's own fault. A link has two ends,
   * so links count only if there are several and all are degraded.
   */
  public List<Measurement> listDegradedParts(Duration limit) {
    List<Measurement> links = list(Part.LINK);
    boolean isOwnNetwork =
        links.size() > 1 && links.stream().allMatch(m -> m.hasBeen(State.DEGRADED, limit));
    return measurements.stream()
        .filter(m -> m.hasBeen(State.DEGRADED, limit) && (m.part() == Part.VOLUME || isOwnNetwork))
        .toList();
  }

  /** Whether the node has a degraded volume or network now. */
  public boolean isDegraded() {
    return !listDegradedParts(Duration.ZERO).isEmpty();
  }

  /** Whether the node is slow, and no load is known that would explain it. */
  public boolean isSlowWithoutLoad() {
    return isDegraded() || list(Part.VOLUME).stream().anyMatch(m -> m.state() == State.SLOW);
  }
}
