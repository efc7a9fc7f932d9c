package dev.primacy.core.decision;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.RestartPreflight;
import dev.primacy.core.report.Defect;
import dev.primacy.core.view.ClusterView;

/**
 * Decides when a standby restarts that has a lower {@code max_connections}, or a similar limit,
 * than its primary. It replays no more WAL, but it still acknowledges commits. After a restart, it
 * does that only when it has replayed all WAL since its last restartpoint.
 *
 * <p>Its agent restarts it when it is detached. A synchronous standby first leaves the durability
 * rule. So the Raft log puts the restarts in order, and two standbys never both restart in the
 * belief that the other one acknowledges commits.
 */
record LimitRestarts(ClusterView view) {
  // A broken stream or a failover can force the restart at any time, and commits then wait until
  // the whole backlog is replayed. This limit is high enough for most rewinds to end before the
  // restart, and such a backlog is replayed in minutes.
  private static final long MAX_BACKLOG_BYTES = 4L << 30;

  /** Whether the node should leave the durability rule for its restart, or stay out of it. */
  boolean stepsAside(NodeId id) {
    if (!needsRestart(id)) {
      return false;
    }
    DurabilityRule rule = newestRule();
    if (!rule.includes(id)) {
      return !NodeProvisioning.mayEndWait(view, id)
          || view.listWorkingStandbys(rule, id).size() >= rule.required();
    }
    return rule.syncStandbys().stream()
        .map(SyncStandbyGrant::node)
        .filter(node -> needsRestart(node) && isDispensable(node))
        .limit(1)
        .anyMatch(id::equals);
  }

  /** Whether a node that still has its grant is to be detached for its restart now. */
  boolean isDue(NodeId id) {
    if (!needsRestart(id)) {
      return false;
    }
    // In these cases, waiting does harm. With remote_apply, a standby whose replay has paused
    // acknowledges nothing. It also removes no WAL before its restart, so its disk fills up.
    if (view.state().policy().remoteApply() || lacksDiskSpace(id) || hasLargeBacklog(id)) {
      return true;
    }
    // If no other standby can take its place, writes must wait for the restart anyway. A later
    // restart would only have more WAL to replay.
    return newestRule().includes(id)
        ? RestartPreflight.of(view, id) == RestartPreflight.WRITES_WAIT
        : stepsAside(id);
  }

  private boolean needsRestart(NodeId id) {
    return view.findFreshReport(id).filter(r -> r.facts().limits().tooLow()).isPresent();
  }

  private boolean isDispensable(NodeId id) {
    RestartPreflight result = RestartPreflight.of(view, id);
    return result == RestartPreflight.WRITES_CONTINUE || result == RestartPreflight.STEPS_ASIDE;
  }

  private boolean hasLargeBacklog(NodeId id) {
    return view.runningStandby(id).filter(s -> s.unreplayedBytes() > MAX_BACKLOG_BYTES).isPresent();
  }

  private boolean lacksDiskSpace(NodeId id) {
    return view.fitness().listDefects(id).stream()
        .anyMatch(d -> d.kind() == Defect.Kind.DISK_LOW || d.kind() == Defect.Kind.DISK_FULL);
  }

  private DurabilityRule newestRule() {
    return view.state().primaryEpochs().getLast().newestRule().rule();
  }
}
