package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DRILL;

import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.api.v1.SiteDrill;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.manager.diagnostics.NodeStatuses;
import java.util.Optional;

/** Begins a drill for {@code site promote --drill}, and ends it for {@code site follow}. */
record DrillSteps(SiteClient site, SiteCommand.Consent consent, CommandContext context) {
  static final int DEFAULT_PORT = 5499;

  void begin(int port) {
    var request =
        PromoteSiteRequest.newBuilder()
            .setCluster(site.cluster())
            .setDrillPort(port)
            .setRequestedBy(SiteClient.USER);
    SiteChangeResponse plan = site.send(o -> o.promoteSite(request.setDryRun(true).build()));
    if (plan.getChanged()) {
      if (!consent.ask(context, plan.getConsequencesList(), "Begin the drill?")) {
        return;
      }
      var _ = site.send(o -> o.promoteSite(request.setDryRun(false).build()));
    }
    site.await(_ -> findObstacle());
    SiteDrill drill = site.status().getSite().getDrill();
    context
        .out()
        .println(
            "%s takes the writes of a drill on port %d. To end it, type for this site: primacy site follow %s"
                .formatted(drill.getNode(), drill.getPort(), site.cluster()));
  }

  private Optional<String> findObstacle() {
    String name = site.status().getSite().getDrill().getNode();
    NodeStatus node =
        NodeStatuses.find(site.status(), name).orElse(NodeStatus.getDefaultInstance());
    return node.getState() == NODE_STATE_DRILL
        ? Optional.empty()
        : Optional.of(
            "the drill takes no writes yet"
                + (node.getTrouble().isEmpty()
                    ? ""
                    : " (%s: %s)".formatted(name, node.getTrouble())));
  }

  void end() {
    var request =
        FollowSiteRequest.newBuilder()
            .setCluster(site.cluster())
            .setEndDrill(true)
            .setRequestedBy(SiteClient.USER);
    String node = site.status().getSite().getDrill().getNode();
    SiteChangeResponse plan = site.send(o -> o.followSite(request.setDryRun(true).build()));
    if (consent.ask(context, plan.getConsequencesList(), "End the drill?")) {
      var _ = site.send(o -> o.followSite(request.setDryRun(false).build()));
      site.awaitStreaming();
      context
          .out()
          .println(
              "the drill on %s has ended, and this site follows %s"
                  .formatted(node, site.status().getSite().getSourcePrimary()));
    }
  }
}
