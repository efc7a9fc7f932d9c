package dev.primacy.core.speed;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.Optional;

/**
 * How one volume of a node, or its link to another node, has behaved in the last seconds.
 *
 * @param name what the volume holds and its path, or the name of the other node
 * @param lasting how long tests have confirmed this state
 * @param time the median time of a synced write, or of a TCP handshake
 * @param usual the same time on an ordinary day; zero if it is unknown
 * @param lossPercent the share of handshakes that got no answer
 * @param throughput the work that was done while tests were slow; empty if it is unknown, or if
 *     none was
 */
public record Measurement(
    Part part,
    String name,
    State state,
    Duration lasting,
    Duration time,
    Duration usual,
    int lossPercent,
    Optional<Throughput> throughput) {

  /** What is measured. */
  public enum Part {
    VOLUME,
    LINK
  }

  /** The judgement of the tests. */
  public enum State {
    /** Nearly all tests were quick. */
    HEALTHY,
    /** It is neither healthy nor slow. */
    UNCLEAR,
    /** It is slow, and its work explains that. */
    BUSY,
    /** It is slow, and its work is unknown. */
    SLOW,
    /** It is slow although it does little work. */
    DEGRADED
  }

  /** Whether it is slow, for whatever reason. */
  public boolean isSlow() {
    return state != State.HEALTHY && state != State.UNCLEAR;
  }

  /** Whether it has been in this state for so long. */
  public boolean hasBeen(State wanted, Duration limit) {
    return state == wanted && lasting.compareTo(limit) >= 0;
  }

  /** Whether this is the link to that node. */
  public boolean leadsTo(NodeId node) {
    return part == Part.LINK && name.equals(node.name());
  }

  /** Returns the figures as a sentence. */
  public String describe() {
    String usually = usual.isZero() ? "" : " (usually %s)".formatted(Amounts.formatLatency(usual));
    String takes = "takes " + Amounts.formatLatency(time) + usually;
    Optional<Throughput> work = isSlow() ? throughput : Optional.empty();
    return switch (part) {
      case VOLUME ->
          "a write to the volume for %s %s%s"
              .formatted(
                  name,
                  takes,
                  work.map(w ->
                          " at %d IOPS and %s/s"
                              .formatted(w.operations(), Amounts.formatBytes(w.bytes())))
                      .orElse(""));
      case LINK ->
          "the link to %s %s%s"
              .formatted(
                  name,
                  lossPercent > 0
                      ? "loses %d%% of its packets and %s".formatted(lossPercent, takes)
                      : takes,
                  state == State.BUSY && work.isPresent()
                      ? " at %s/s".formatted(Amounts.formatBytes(work.get().bytes()))
                      : "");
    };
  }
}
