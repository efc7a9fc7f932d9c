package dev.primacy.manager.control;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.consensus.codec.ClusterStateMachine;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.AllClusters.Outcome;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OtherSite;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.WallClock;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Lets the handlers of requests read clusters, and change them through the log. Each method throws
 * a {@link Refusal} for the operator if it cannot do that, or if the outcome is unknown.
 */
public final class ReplicatedClusters {

  private static final long COMMIT_SECONDS = 5;

  /**
   * Thrown if a change had no effect, because the cluster has changed since the handler read it.
   * The handler is then run again.
   */
  public static final class ChangedMeanwhileException extends RuntimeException {}

  private final ReplicatedLog<Entry, AllClusters, Outcome> log;
  private final Supplier<SortedMap<ClusterId, Snapshot>> snapshots;

  public ReplicatedClusters(
      ReplicatedLog<Entry, AllClusters, Outcome> log,
      Supplier<SortedMap<ClusterId, Snapshot>> snapshots) {
    this.log = log;
    this.snapshots = snapshots;
  }

  /** Returns the newest state of each cluster, with what this manager has observed. */
  public SortedMap<ClusterId, Snapshot> snapshots() {
    return snapshots.get();
  }

  public Snapshot snapshot(String cluster) {
    Snapshot snapshot = Names.isName(cluster) ? snapshots().get(new ClusterId(cluster)) : null;
    if (snapshot == null) {
      throw UnknownClusterRefusal.build(cluster, snapshots().keySet()).toException();
    }
    return snapshot;
  }

  public ClusterView view(String cluster) {
    return snapshot(cluster).view();
  }

  /** Like {@link #view}, but refuses the request if the cluster is only observed. */
  public ClusterView requireManagedView(String cluster) {
    ClusterView view = view(cluster);
    if (view.state().isObserved()) {
      throw Refusal.forObservedCluster(cluster, cluster).toException();
    }
    return view;
  }

  /**
   * Returns the reason to refuse a request that needs more standbys. It is {@code TOO_EARLY} while
   * the cluster is still changing or standbys are on their way, and otherwise {@code NOT_READY}.
   */
  public static Reason classifyLackOfStandbys(ClusterView view) {
    ClusterState state = view.state();
    var onItsWay =
        Set.of(
            DisplayedNode.State.DETACHED,
            DisplayedNode.State.CONNECTING,
            DisplayedNode.State.CATCHING_UP);
    boolean isEarly =
        !state.isSettled()
            || state.primaryEpoch().filter(epoch -> epoch.rules().size() > 1).isPresent()
            || state.nodes().ids().stream()
                .filter(id -> state.pauses().find(Optional.of(id)).isEmpty())
                .anyMatch(id ->
                    onItsWay.contains(DisplayedNode.of(view, id).state()) || isLate(view, id));
    return isEarly ? Reason.TOO_EARLY : Reason.NOT_READY;
  }

  private static boolean isLate(ClusterView view, NodeId id) {
    return view.findFreshReport(id).isEmpty() && view.findReportEvenIfLate(id).isPresent();
  }

  /** Returns the confirmed primary. */
  public static NodeId requirePrimary(ClusterView view) {
    ClusterState state = view.state();
    if (new OtherSite(view).hasTakenOver()) {
      throw Refusal.of(
              Reason.NOT_READY,
              "the other site was promoted to replace this one, so no node may become primary here, and nothing was done. For the ways out, see: primacy check %s"
                  .formatted(state.id()))
          .toException();
    }
    if (state.isStandbyCluster()) {
      throw Refusal.of(
              Reason.NOT_READY,
              "%s is a standby cluster, and has no primary to replace, so nothing was done. To move the writes here: primacy site switchover. If the other site is lost: primacy site promote"
                  .formatted(state.id()))
          .toException();
    }
    return state
        .lastConfirmedEpoch()
        .map(PrimaryEpoch::primary)
        .orElseThrow(() ->
            Refusal.of(
                    state.nodes().size() == 0 ? Reason.STALE : Reason.TOO_EARLY,
                    state.id()
                        + " has no primary yet that could be replaced; see why: primacy status")
                .toException());
  }

  /** Refuses a request that would change a server of a paused cluster. */
  public static void requireNoPause(ClusterState state) {
    if (state.isPaused()) {
      throw Refusal.of(
              Reason.NOT_READY,
              "%s is paused, so nothing was done; first: primacy resume %s"
                  .formatted(state.id(), state.id()))
          .toException();
    }
  }

  /** Refuses a request that would change a paused node. */
  public static void requireNoPause(ClusterState state, NodeId node) {
    requireNoPause(state);
    if (state.pauses().isNodePaused(node)) {
      throw Refusal.of(
              Reason.NOT_READY,
              "%s is paused, so nothing was done; first: primacy resume %s --node %s"
                  .formatted(node, state.id(), node))
          .toException();
    }
  }

  /** Returns the node with this name; empty if the name is empty. */
  public static Optional<NodeId> resolveOptionalNode(ClusterState state, String name) {
    return name.isEmpty() ? Optional.empty() : Optional.of(requireNode(state, name));
  }

  public static NodeId requireNode(ClusterState state, String name) {
    return Optional.of(name)
        .filter(Names::isName)
        .map(NodeId::new)
        .filter(id -> state.nodes().find(id).isPresent())
        .orElseThrow(() ->
            Refusal.of(
                    Reason.UNKNOWN_NODE,
                    "no node '%s' in %s; known: %s"
                        .formatted(name, state.id(), state.nodes().ids()))
                .toException());
  }

  /**
   * Applies a command to the cluster, and returns its new revision. That is also the number of the
   * operation, if the command begins one.
   *
   * @throws ChangedMeanwhileException if the cluster is no longer in the state {@code seen}
   */
  public long applyCommand(ClusterState seen, ReplicatedCommand command) {
    requireAllowed(seen, command);
    Applied<Outcome> applied = commit(new Change.InCluster(seen.id(), seen.revision(), command));
    if (applied.result() != Outcome.DONE) {
      throw new ChangedMeanwhileException();
    }
    return seen.generation().toGlobalIndex(applied.index());
  }

  /** The dry run of {@link #applyCommand}: refuses what that would refuse, and changes nothing. */
  public void check(ClusterState seen, ReplicatedCommand command) {
    requireAllowed(seen, command);
    requireEnabled(new Entry(new Change.InCluster(seen.id(), seen.revision(), command), 0));
    if (seen.apply(command, seen.revision(), seen.revision() + 1, 0).equals(seen)) {
      throw new ChangedMeanwhileException();
    }
  }

  private static void requireAllowed(ClusterState seen, ReplicatedCommand command) {
    if (seen.pauses().forbids(command)) {
      requireNoPause(seen);
    }
  }

  /**
   * Waits a moment until {@link #view} shows a change that was made to the state {@code seen}. The
   * control thread publishes it a little after the log has applied it.
   */
  public void awaitNewerThan(ClusterState seen) {
    Deadline deadline = Deadline.after(Duration.ofSeconds(COMMIT_SECONDS));
    while (!deadline.hasPassed() && isShown(seen)) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
    }
  }

  private boolean isShown(ClusterState state) {
    Snapshot now = snapshots().get(state.id());
    return now != null && now.view().state().revision() == state.revision();
  }

  /** Writes a change to the log, and waits until it is applied. */
  public Applied<Outcome> commit(Change change) {
    Entry entry = new Entry(change, WallClock.millis());
    requireEnabled(entry);
    return append(entry);
  }

  private void requireEnabled(Entry entry) {
    if (!new ClusterStateMachine().isEnabled(log.state(), entry)) {
      throw Refusal.of(
              Reason.NOT_READY,
              "nothing was changed, because the last version of Primacy does not know this feature. Upgrade all hosts, and then: primacy managers finish-upgrade")
          .toException();
    }
  }

  private Applied<Outcome> append(Entry entry) {
    return switch (submit(entry)) {
      case Applied<Outcome> applied -> applied;
      case SubmissionResult.NotLeading<Outcome>(var leader) -> throw buildNotLeaderRefusal(leader);
      case SubmissionResult.Refused<Outcome>(var reason) ->
          throw Refusal.of(Reason.OVERLOADED, "nothing was changed: " + reason).toException();
      case SubmissionResult.Unknown<Outcome>(var reason) ->
          throw Refusal.of(
                  Reason.OUTCOME_UNKNOWN,
                  reason + "; it may still take effect: check primacy status before you repeat it")
              .toException();
    };
  }

  private SubmissionResult<Outcome> submit(Entry entry) {
    try {
      return log.submit(entry).toCompletableFuture().get(COMMIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return new SubmissionResult.Unknown<>(
          "the Raft log did not answer: " + FailureText.describe(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new SubmissionResult.Unknown<>("interrupted");
    }
  }

  public static StatusRuntimeException buildNotLeaderRefusal(Optional<ManagerId> leader) {
    return leader
        .map(l ->
            Refusal.of(Reason.NOT_LEADER, l + " is the leader: send the request there")
                .withDetail("leader", l.name()))
        .orElse(
            Refusal.of(
                Reason.NO_LEADER,
                "no manager leads now, so nothing was done; try again in a second"))
        .toException();
  }
}
