package dev.primacy.core.preflight;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.Defect;
import dev.primacy.core.view.ClusterView;
import java.util.List;

/** What happens to writes if a node is restarted now. For the primary, that is by a switchover. */
public enum RestartPreflight {
  /** Commits do not need the node. */
  WRITES_CONTINUE,
  /** The standby must first leave the durability rule, which the policy allows. */
  STEPS_ASIDE,
  /** No standby is missing, but the policy has no fallback. So no later moment would be better. */
  WRITES_WAIT,
  /** Not now: it is not certain yet for which standbys commits wait. */
  RULE_CHANGING,
  /** Not now: commits need the node, and what keeps another standby down may hit it too. */
  OTHER_STANDBY_MISSING,
  /** Not now: the server would not start again. */
  CANNOT_RESTART;

  /** Judges a cluster in which no failover or switchover is under way. */
  public static RestartPreflight of(ClusterView view, NodeId node) {
    if (!view.fitness().listDefects(node, Defect.Kind.CANNOT_RESTART).isEmpty()) {
      return CANNOT_RESTART;
    }
    if (view.state().isStandbyCluster()) {
      return WRITES_CONTINUE;
    }
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    boolean isPrimary = last.primary().equals(node);
    // The primary needs one extra standby, because its switchover makes one of the standbys
    // primary.
    boolean isNeeded =
        last.rules().stream()
            .map(LoggedDurabilityRule::rule)
            .filter(rule -> isPrimary ? !rule.isAsync() : rule.includes(node))
            .anyMatch(rule ->
                view.listWorkingStandbys(rule, node).size()
                    < rule.required() + (isPrimary ? 1 : 0));
    if (!isNeeded) {
      return WRITES_CONTINUE;
    }
    if (!listMissingStandbys(view, node).isEmpty()) {
      return OTHER_STANDBY_MISSING;
    }
    if (isPrimary) {
      return WRITES_CONTINUE;
    }
    if (last.rules().size() > 1 && !view.isStopPlanned(node)) {
      return RULE_CHANGING;
    }
    return NodePausePreflight.allowsFallback(view.state()) ? STEPS_ASIDE : WRITES_WAIT;
  }

  /** Returns the other standbys that should acknowledge commits, but do not now. */
  public static List<NodeId> listMissingStandbys(ClusterView view, NodeId node) {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    List<NodeId> working = view.listWorkingStandbys(last.newestRule().rule(), node);
    return view.state().nodes().ids().stream()
        .filter(id -> !id.equals(node) && !working.contains(id))
        .filter(id -> view.state().nodes().find(id).orElseThrow().settings().acknowledge())
        .filter(id ->
            view.state().pauses().isNodePaused(id)
                || (view.canAcknowledgeFor(last.primary(), id) && !isInReserve(view, id)))
        .toList();
  }

  /**
   * Whether the standby is delayed, or cascades and keeps up. Such a standby may stay out of the
   * durability rule until commits need it.
   */
  private static boolean isInReserve(ClusterView view, NodeId id) {
    return !view.isStopPlanned(id)
        && (view.isDelayed(id)
            || (view.state().hasUpstreamTag(id) && FailoverReadiness.keepsUp(view, id)));
  }
}
