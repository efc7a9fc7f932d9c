package dev.primacy.core.candidate;

import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.evidence.RankedCandidate.Standing;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Ranks the failover candidates by how well they would serve as primary. Safety does not rest on
 * this order: a node that lacks WAL must fetch it first ({@link PrimaryChoiceResult}).
 *
 * <p>The first difference decides. The better node:
 *
 * <ol>
 *   <li>is the preferred one, such as the target of a switchover;
 *   <li>holds all WAL of the cluster, and also that of a promotion by hand, whose commits may have
 *       been acknowledged;
 *   <li>has a certificate that enough standbys accept;
 *   <li>has no critical defect, such as another collation version or a full disk;
 *   <li>lacks at most 1 GB of WAL;
 *   <li>has neither an apply delay nor {@code fsync = off};
 *   <li>has enough other candidates to acknowledge its commits;
 *   <li>has no serious defect, such as a missing library;
 *   <li>has more usable slots, because no later switchover brings a lost one back;
 *   <li>has at most 64 MB more to replay than the quickest;
 *   <li>has the better tag {@code promotion}, and then no tag {@code upstream};
 *   <li>has no minor defect;
 *   <li>holds more WAL, so that equal nodes need no catch-up;
 *   <li>has less to replay, and last the earlier name, so that every manager agrees (I13).
 * </ol>
 */
public final class CandidateRanking {
  private static final long MAX_FETCH_BYTES = 1L << 30;
  // A standby replays this much in about a second.
  private static final long SHORT_REPLAY_BYTES = 64L << 20;

  private final ClusterView view;
  private final List<FailoverCandidate> candidates;
  private final FailoverCandidate highest;
  private final List<FailoverCandidate> sorted;

  /**
   * @param candidates at least one
   */
  public CandidateRanking(
      ClusterView view, List<FailoverCandidate> candidates, Optional<NodeId> preferred) {
    this.view = view;
    this.candidates = candidates;
    this.highest =
        Collections.max(
            candidates,
            Comparator.comparing(FailoverCandidate::common).thenComparing(FailoverCandidate::end));
    this.sorted = candidates.stream().sorted(buildComparator(preferred)).toList();
  }

  private Comparator<FailoverCandidate> buildComparator(Optional<NodeId> preferred) {
    long quickest =
        candidates.stream()
            .filter(this::mayBePromoted)
            .mapToLong(this::bytesToReplay)
            .min()
            .orElse(0);
    return Comparator.comparing((FailoverCandidate c) -> !preferred.equals(Optional.of(c.node())))
        .thenComparing(
            c -> !highest.end().equals(highest.common()) && !c.end().equals(highest.end()))
        .thenComparing(this::isRefused)
        .thenComparing(FailoverCandidate::node, view.fitness().compareBy(Weight.CRITICAL))
        .thenComparing(c -> bytesToFetch(c) > MAX_FETCH_BYTES)
        .thenComparing(c -> view.isDelayed(c.node()) || view.lacksFsync(c.node()))
        .thenComparing(this::lacksStandbys)
        .thenComparing(FailoverCandidate::node, view.fitness().compareBy(Weight.SERIOUS))
        .thenComparingInt(c -> -c.failoverSlots())
        .thenComparing(c -> bytesToReplay(c) - quickest > SHORT_REPLAY_BYTES)
        .thenComparing(this::promotionPriorityOf)
        .thenComparing(c -> view.state().hasUpstreamTag(c.node()))
        .thenComparing(FailoverCandidate::node, view.fitness().compareBy(Weight.MINOR))
        .thenComparing(FailoverCandidate::common, Comparator.reverseOrder())
        .thenComparingLong(FailoverCandidate::unreplayedBytes)
        .thenComparing(FailoverCandidate::node);
  }

  /** Returns the candidates whose tags and volumes allow a promotion, best first. */
  List<FailoverCandidate> listPromotable() {
    return sorted.stream().filter(this::mayBePromoted).toList();
  }

  /**
   * Returns the best candidate that holds the most WAL or can fetch it. A candidate that must fetch
   * WAL is returned with the WAL end that it would have afterwards.
   */
  public Optional<FailoverCandidate> findBest() {
    return listPromotable().stream()
        .flatMap(c -> holdsMostWal(c) ? Stream.of(c) : findWalSourcesFor(c).map(c::withWalEndOf))
        .findFirst();
  }

  /** Whether no other candidate holds more of the cluster's own WAL. */
  boolean holdsMostWal(FailoverCandidate candidate) {
    return candidate.common().equals(highest.common());
  }

  /** Returns the other candidates that hold the most WAL, and continue this one's history. */
  Stream<FailoverCandidate> findWalSourcesFor(FailoverCandidate candidate) {
    return sorted.stream()
        .filter(c -> !c.equals(candidate) && holdsMostWal(c) && candidate.isPrefixOf(c))

        // A source whose certificate the candidate refuses still counts if that source cannot be
        // promoted itself. Trying to fetch its WAL is better than discarding that WAL.
        .filter(source -> !refuses(candidate.node(), source) || !mayBePromoted(source));
  }

  /**
   * Returns all candidates for the log, the chosen one first, each with the reason for its place.
   */
  public List<RankedCandidate> explain(FailoverCandidate chosen) {
    return sorted.stream()
        .sorted(Comparator.comparing(c -> !c.node().equals(chosen.node())))
        .map(c -> new RankedCandidate(c.node(), c.end(), explainRank(c, chosen)))
        .toList();
  }

  private Standing explainRank(FailoverCandidate other, FailoverCandidate chosen) {
    if (other.node().equals(chosen.node())) {
      return Standing.CHOSEN;
    }
    if (!other.common().equals(chosen.common())) {
      return other.common().isBefore(chosen.common()) ? Standing.BEHIND : Standing.LEFT_AHEAD;
    }
    if (chosen
        .memory()
        .goal()
        .findCatchUpSource()
        .filter(s -> s.address().equals(settingsOf(other).replicationAddress()))
        .isPresent()) {
      return Standing.WAL_SOURCE;
    }
    if (!mayBePromoted(other)) {
      return view.hasStalledVolume(other.node()) ? Standing.LESS_FIT : Standing.EXCLUDED;
    }
    if (isRefused(other) && !isRefused(chosen)) {
      return Standing.CERTIFICATE_REFUSED;
    }
    if (view.fitness().isFitter(chosen.node(), other.node())) {
      return Standing.LESS_FIT;
    }
    if (view.isDelayed(other.node()) && !view.isDelayed(chosen.node())) {
      return Standing.DELAYED;
    }
    if (chosen.failoverSlots() > other.failoverSlots()) {
      return Standing.FEWER_SLOTS;
    }
    if (promotionPriorityOf(other) == promotionPriorityOf(chosen)
        && view.fitness().compareBy(Weight.MINOR).compare(chosen.node(), other.node()) < 0) {
      return Standing.LESS_FIT;
    }
    return promotionPriorityOf(other).compareTo(promotionPriorityOf(chosen)) <= 0
            && chosen.unreplayedBytes() < other.unreplayedBytes()
        ? Standing.MORE_TO_REPLAY
        : Standing.EQUAL;
  }

  /**
   * Whether this node, as primary, would have too few standbys to commit. That is no problem if the
   * policy allows asynchronous commits and promises no other zone, because the new primary then
   * starts with a lower W.
   */
  private boolean lacksStandbys(FailoverCandidate primary) {
    ZonePromise zones = new ZonePromise(view.state());
    return (zones.isEnabled() || view.state().asyncFallbackDelay().isEmpty())
        && view.state().nodes().ids().stream()
                .filter(this::isAvailable)
                .filter(node ->
                    view.canAcknowledgeFor(primary.node(), node)
                        && zones.allows(primary.node(), node))
                .count()
            < view.state().policy().synchronousStandbys();
  }

  /**
   * A delayed standby that still replays is no candidate yet, but it will follow the new primary.
   */
  private boolean isAvailable(NodeId node) {
    return candidates.stream().anyMatch(c -> c.node().equals(node))
        || (view.isDelayed(node)
            && view.runningStandby(node).filter(s -> s.isDetached()).isPresent()
            && !view.state().isOutOfService(node));
  }

  /**
   * Whether standbys refuse this node's certificate, so that it would have too few standbys as
   * primary, or none.
   */
  private boolean isRefused(FailoverCandidate primary) {
    List<NodeId> standbys =
        candidates.stream()
            .map(FailoverCandidate::node)
            .filter(node -> view.canAcknowledgeFor(primary.node(), node))
            .toList();
    long accepting = standbys.stream().filter(node -> !refuses(node, primary)).count();
    return accepting < standbys.size()
        && accepting < Math.max(1, view.state().policy().synchronousStandbys());
  }

  private boolean refuses(NodeId client, FailoverCandidate server) {
    return view.findFreshReport(client)
        .filter(r -> r.facts().refusedServers().contains(server.node().name()))
        .isPresent();
  }

  private long bytesToFetch(FailoverCandidate candidate) {
    return Math.max(0, highest.common().lsn().bytesSince(candidate.common().lsn()));
  }

  private long bytesToReplay(FailoverCandidate candidate) {
    // A standby that accepts no connections does not report how far it has replayed.
    return bytesToFetch(candidate)
        + (candidate.replayed().equals(Lsn.ZERO) ? 0 : candidate.unreplayedBytes());
  }

  private boolean mayBePromoted(FailoverCandidate candidate) {
    return view.state().nodes().mayBePromoted(candidate.node())
        && !view.hasStalledVolume(candidate.node());
  }

  private PromotionPriority promotionPriorityOf(FailoverCandidate candidate) {
    return settingsOf(candidate).promotion();
  }

  private NodeSettings settingsOf(FailoverCandidate candidate) {
    return view.state().nodes().find(candidate.node()).orElseThrow().settings();
  }
}
