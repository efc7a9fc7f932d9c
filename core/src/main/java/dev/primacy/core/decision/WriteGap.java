package dev.primacy.core.decision;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.node.ObservedServer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * For how long no commit would be acknowledged if the primary changed now.
 *
 * <p>The new primary must replay all its WAL before it is promoted. Meanwhile the standbys replay
 * theirs, because PostgreSQL connects to a new primary only after that. The first commit waits for
 * the quickest of them.
 *
 * @param unknown whether a part of the time is unknown; then {@code time} is only the known part
 * @param slowest the node that writes would wait for; empty if none adds to the time
 * @param required how many standbys would have to acknowledge the first commit
 */
public record WriteGap(
    Duration time, boolean unknown, NodeId candidate, Optional<NodeId> slowest, int required) {

  /** One WAL file. A busy standby is often so far behind, and needs less than a second for it. */
  static final long USUAL_LAG_BYTES = 16 << 20;

  /** About how long a change of primary takes if nothing has to be replayed. */
  private static final Duration PROMOTION = Duration.ofSeconds(1);

  /** How long it takes until one node has done its part. */
  private record Wait(NodeId node, Duration time, boolean unknown) {
    static final Comparator<Wait> QUICKEST =
        Comparator.comparing(Wait::unknown).thenComparing(Wait::time);

    Wait atLeast(Duration least) {
      return time.compareTo(least) < 0 ? new Wait(node, least, unknown) : this;
    }
  }

  /** Returns empty if too few standbys would be left to acknowledge a commit. */
  static Optional<WriteGap> ofFailover(ClusterView view, NodeId candidate, List<NodeId> followers) {
    Duration noticed = view.times().silent().plus(FailoverDelay.forSilence(view.state()));
    Duration fenced =
        view.state()
            .policy()
            .lease()
            .filter(_ -> view.state().reigns().getLast().mayBeAsync())
            .map(Policy.Lease::length)
            .filter(lease -> lease.compareTo(noticed) > 0)
            .orElse(noticed);
    return of(
        view,
        fenced,
        candidate,
        followers,
        PrimaryChoiceResult.required(view.state(), false, followers.size()));
  }

  /** Likewise for a switchover, after which the old primary is a standby too. */
  public static Optional<WriteGap> ofSwitchover(ClusterView view, NodeId target) {
    List<NodeId> followers =
        view.state().nodes().ids().stream()
            .filter(id -> !id.equals(target) && PrimaryChoiceResult.mayAcknowledge(view, id))
            .filter(id -> view.report(id).filter(r -> r.facts().fsync()).isPresent())
            .filter(id ->
                standby(view, id).isPresent() || view.state().primary().equals(Optional.of(id)))
            .toList();
    return of(
        view,
        Duration.ZERO,
        target,
        followers,
        PrimaryChoiceResult.required(view.state(), true, followers.size()));
  }

  private static Optional<WriteGap> of(
      ClusterView view, Duration fenced, NodeId candidate, List<NodeId> followers, int required) {
    Wait promoted = replay(view, candidate); // a promotion ends a pause and a delay
    Optional<Wait> followed =
        required == 0
            ? Optional.of(promoted)
            : followers.stream()
                .map(id -> follow(view, id, promoted))
                .sorted(Wait.QUICKEST)
                .skip(required - 1L)
                .findFirst();
    Optional<Wait> fallback =
        view.state()
            .policy()
            .asyncFallback()
            .waitWith(view.state().nodes().size() - 1)
            .map(limit ->
                new Wait(
                    followed.map(Wait::node).orElse(candidate),
                    promoted.time().plus(limit),
                    false));
    return Stream.concat(followed.stream(), fallback.stream())
        .min(Wait.QUICKEST)
        .map(acknowledged -> {
          Wait last = Wait.QUICKEST.compare(acknowledged, promoted) > 0 ? acknowledged : promoted;
          Duration time = acknowledged.atLeast(promoted.time()).time();
          return new WriteGap(
              fenced.plus(PROMOTION).plus(time),
              last.unknown(),
              candidate,
              Optional.of(last.node()).filter(_ -> last.unknown() || time.isPositive()),
              required);
        });
  }

  private static Wait replay(ClusterView view, NodeId node) {
    return standby(view, node)
        .map(s -> {
          OptionalLong speed = s.pace().bytesPerSecond();
          return speed.orElse(0) > 0
              ? new Wait(node, Duration.ofSeconds(s.backlog() / speed.getAsLong()), false)
              : new Wait(node, Duration.ZERO, speed.isPresent() || s.backlog() > USUAL_LAG_BYTES);
        })
        .orElse(new Wait(node, Duration.ZERO, false));
  }

  private static Wait follow(ClusterView view, NodeId node, Wait promoted) {
    Wait replay = replay(view, node);
    return standby(view, node)
        .map(s -> {
          // The agent ends a pause only when there is a new primary.
          Duration time = s.pace().paused() ? promoted.time().plus(replay.time()) : replay.time();
          // It is not known whether, and how fast, it would fetch the WAL that it lacks.
          boolean lacksWal = !FailoverReadiness.keepsUp(view, node);
          return new Wait(node, time, replay.unknown() || lacksWal).atLeast(s.pace().delay());
        })
        .orElse(replay);
  }

  static Optional<ObservedServer.Standby> standby(ClusterView view, NodeId node) {
    return view.report(node)
        .flatMap(r ->
            r.server() instanceof ObservedServer.Standby s ? Optional.of(s) : Optional.empty());
  }
}
