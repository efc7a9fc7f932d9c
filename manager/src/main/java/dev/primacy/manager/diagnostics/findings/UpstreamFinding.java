package dev.primacy.manager.diagnostics.findings;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.decision.Upstreams;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;

/** Tells operators why a standby does not stream from the node that its tag names. */
final class UpstreamFinding {
  private UpstreamFinding() {}

  static Optional<ServerFinding> check(ClusterView view, NodeId id) {
    ClusterState state = view.state();
    if (state.primaryEpochs().isEmpty()
        || state.upstreamTags().findUpstream(id).isEmpty()
        || state.isObserved(id)
        || view.runningStandby(id).flatMap(ObservedServer.Standby::upstream).isEmpty()) {
      return Optional.empty();
    }
    NodeId tag = state.upstreamTags().findUpstream(id).orElseThrow();
    Optional<UpstreamTags.Mistake> mistake = state.upstreamTags().findMistake(id);
    if (mistake.isEmpty() && new Upstreams(view).findCurrentUpstream(id).equals(Optional.of(tag))) {
      return Optional.empty();
    }
    return Optional.of(
        ServerFinding.newBuilder()
            .setKind(ServerFindingKind.SERVER_FINDING_KIND_UPSTREAM_NOT_USED)
            .setName(tag.name())
            .setWarning(mistake.isEmpty())
            .setRemedy(
                mistake.isEmpty()
                    ? ""
                    : "correct the tag in its primacy.yaml, and type: primacy reload " + state.id())
            .setCause(
                mistake
                    .map(m -> describeMistake(tag, m))
                    .orElseGet(() -> describeDetour(view, id, tag)))
            .build());
  }

  private static String describeMistake(NodeId tag, UpstreamTags.Mistake mistake) {
    String what =
        switch (mistake) {
          case ITSELF -> "which is this node itself";
          case UNKNOWN_NODE -> "but the cluster has no such node";
          case CYCLE -> "whose own upstream leads back to this node";
        };
    return "agent.tags.upstream names %s, %s, so it streams from the primary".formatted(tag, what);
  }

  private static String describeDetour(ClusterView view, NodeId id, NodeId tag) {
    return new Upstreams(view).isNeededForCommits(id)
        ? ("it streams from the primary instead of %s, because commits need it as a synchronous"
                + " standby; it moves by itself when enough other standbys stream steadily")
            .formatted(tag)
        : ("it streams from %1$s instead of %2$s, and moves by itself when %2$s streams steadily; if"
                + " this lasts, check %2$s and the connection to it")
            .formatted(
                new Upstreams(view).findCurrentUpstream(id).map(NodeId::name).orElse("the primary"),
                tag);
  }
}
