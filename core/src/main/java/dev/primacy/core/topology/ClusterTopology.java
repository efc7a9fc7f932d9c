package dev.primacy.core.topology;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of one cluster as subscribers see it: the confirmed primary, and the nodes that may
 * serve reads.
 *
 * @param epoch the newest confirmed epoch, or the one in which the cluster has followed another
 *     site
 * @param begun the newest epoch that was begun; above {@code epoch} while a change of primary is
 *     under way
 * @param revision the log index of the last change of the cluster's record
 * @param primary the primary of {@code epoch}; a newly chosen node appears only once it is
 *     confirmed
 * @param nodes all nodes, in order of name
 */
public record ClusterTopology(
    ClusterId cluster,
    Epoch epoch,
    Epoch begun,
    long revision,
    Phase phase,
    Optional<Primary> primary,
    List<Member> nodes) {

  /** A node's role. */
  public enum Role {
    PRIMARY,
    STANDBY,
    /** The node is an old or a new primary, and the change is not confirmed yet. */
    UNKNOWN
  }

  /** The phase of the cluster's current operation. */
  public enum Phase {
    /** The cluster has a name and no primary yet. */
    CREATED,
    /** The first primary is being created. */
    BOOTSTRAPPING,
    /** A confirmed primary is serving, and no operation is under way. */
    STEADY,
    /** A switchover is announced; the primary still serves. */
    PREPARING_SWITCHOVER,
    /** The primary is being stopped for a switchover. */
    STOPPING_PRIMARY,
    /** The next epoch has begun, and its primary is not chosen yet. */
    CHOOSING_PRIMARY,
    /** The next primary is chosen, and not confirmed yet. */
    PROMOTING,
    /** The agents only observe their servers. */
    OBSERVING,
    /** The agents prepare their servers for an adoption. */
    ADOPTING,
    /** The cluster follows another site, and has no primary. */
    FOLLOWING;

    public static Phase of(Operation operation) {
      return switch (operation) {
        case Operation.Created _ -> CREATED;
        case Operation.Bootstrapping _ -> BOOTSTRAPPING;
        case Operation.Steady _ -> STEADY;
        case Operation.PreparingSwitchover _ -> PREPARING_SWITCHOVER;
        case Operation.StoppingPrimary _ -> STOPPING_PRIMARY;
        case Operation.ChoosingPrimary _ -> CHOOSING_PRIMARY;
        case Operation.Promoting _ -> PROMOTING;
        case Operation.Observing _ -> OBSERVING;
        case Operation.Adopting _ -> ADOPTING;
        case Operation.Following _ -> FOLLOWING;
      };
    }
  }

  /**
   * The primary of the last confirmed epoch.
   *
   * @param certain whether it is expected to stay primary, because no change of primary has begun
   * @param timelineEnds where the last timelines before its own ended, oldest first
   */
  public record Primary(
      NodeId node, String address, boolean certain, List<Position> timelineEnds) {}

  /**
   * A node of the cluster.
   *
   * @param readable whether it can serve reads that may be slightly stale
   * @param lagBytes how much WAL it has not replayed yet; empty if unknown, and for the primary
   */
  public record Member(
      NodeId node,
      String address,
      Role role,
      boolean readable,
      OptionalLong lagBytes,
      String zone) {

    Member withoutLag() {
      return new Member(node, address, role, readable, OptionalLong.empty(), zone);
    }
  }

  /**
   * The age of a topology, compared by epoch first, so that no subscriber goes back to an older
   * primary (I10).
   */
  public record Point(Epoch epoch, long revision) implements Comparable<Point> {

    private static final Comparator<Point> ORDER =
        Comparator.comparing(Point::epoch).thenComparingLong(Point::revision);

    @Override
    public int compareTo(Point other) {
      return ORDER.compare(this, other);
    }

    public boolean isBefore(Point other) {
      return compareTo(other) < 0;
    }
  }

  public ClusterTopology {
    nodes = List.copyOf(nodes);
    if (begun.isBefore(epoch) || (primary.isPresent() && epoch.equals(Epoch.NONE))) {
      throw new IllegalArgumentException(
          "epoch %s of %s, begun %s, primary %s".formatted(epoch, cluster, begun, primary));
    }
  }

  public Point point() {
    return new Point(epoch, revision);
  }

  /** Whether the two are equal except for lag, which changes all the time. */
  public boolean equalsIgnoringLag(ClusterTopology other) {
    return withoutLag().equals(other.withoutLag());
  }

  private ClusterTopology withoutLag() {
    return new ClusterTopology(
        cluster,
        epoch,
        begun,
        revision,
        phase,
        primary,
        nodes.stream().map(Member::withoutLag).toList());
  }
}
