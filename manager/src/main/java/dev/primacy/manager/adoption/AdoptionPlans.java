package dev.primacy.manager.adoption;

import dev.primacy.api.v1.AdoptionObstacle;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.AdoptionPreflight.Finding;
import dev.primacy.core.report.ObservedServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Puts the findings of the preflight checks into words, and adds them to the agents' plans. */
record AdoptionPlans(AdoptionPreflight found) {

  static final NodeAdoptionPlan UNANSWERED =
      NodeAdoptionPlan.newBuilder()
          .addObstacles(
              buildObstacle(
                  "its agent has not examined the server in time",
                  "repeat the command; if that does not help, see on its host: journalctl -t primacy-agent"))
          .build();

  List<NodeAdoptionPlan> combineWith(Map<NodeId, NodeAdoptionPlan> ofAgents) {
    List<NodeAdoptionPlan> plans = new ArrayList<>(List.of(buildClusterPlan()));
    found
        .listNodes()
        .forEach(id ->
            plans.add(
                buildNodePlan(
                    id, ofAgents.getOrDefault(id, NodeAdoptionPlan.getDefaultInstance()))));
    return plans;
  }

  /** Returns the nodes that do not answer, for no known reason. */
  List<String> listSilentNodes(Map<NodeId, NodeAdoptionPlan> ofAgents) {
    return found.listNodes().stream()
        .filter(id ->
            isSilent(
                found.checkNode(id),
                ofAgents.getOrDefault(id, NodeAdoptionPlan.getDefaultInstance())))
        .map(NodeId::name)
        .toList();
  }

  private static boolean isSilent(Finding finding, NodeAdoptionPlan ofAgent) {
    return finding == Finding.AGENT_SILENT
        || ofAgent.equals(UNANSWERED)
        || (finding == Finding.SERVER_SILENT && ofAgent.getObstaclesCount() == 0);
  }

  private NodeAdoptionPlan buildClusterPlan() {
    NodeAdoptionPlan.Builder plan = NodeAdoptionPlan.newBuilder();
    findClusterObstacle().ifPresent(plan::addObstacles);
    if (found.view().state().isObserved() && found.findOnlyPrimary().isPresent()) {
      if (found.isStandbyCluster()) {
        plan.addNotes(
            "this stays a standby cluster: its standby leader follows the source, the other nodes follow the standby leader, and none takes writes until: primacy site promote");
      } else {
        addDurability(plan);
      }
    }
    return plan.build();
  }

  private void addDurability(NodeAdoptionPlan.Builder plan) {
    int now = found.countCurrentlyRequiredStandbys();
    int wanted = found.view().state().policy().synchronousStandbys();
    if (found.listNodes().size() == 1) {
      plan.addNotes("a single server has no failover; Primacy only starts it again after a crash");
    } else if (now != wanted) {
      plan.addChanges(
          "let commits wait for %s instead of %s%s; to keep it as it is: primacy config set %s synchronous.standbys=%d"
              .formatted(
                  formatStandbyCount(wanted),
                  formatStandbyCount(now),
                  wanted > now ? ", once enough have caught up" : ", which is less safe",
                  clusterName(),
                  now));
    }
    if (now > 0 && wanted > 0 && found.passes() && found.chooseFirstSyncStandbys().isEmpty()) {
      plan.addChanges("let commits go on without a standby, until one has caught up");
    }
  }

  private static String formatStandbyCount(int count) {
    return switch (count) {
      case 0 -> "no standby";
      case 1 -> "1 standby";
      default -> count + " standbys";
    };
  }

  private NodeAdoptionPlan buildNodePlan(NodeId id, NodeAdoptionPlan ofAgent) {
    NodeAdoptionPlan.Builder plan = ofAgent.toBuilder().setNode(id.name());
    Finding finding = found.checkNode(id);
    // The agent knows better why its server is of no use, for example because of its version.
    boolean isExplained =
        plan.getObstaclesCount() > 0
            && List.of(Finding.UNUSABLE, Finding.SERVER_SILENT).contains(finding);
    var obstacle = findNodeObstacle(id);
    if (obstacle.isPresent() && !isExplained) {
      plan.addObstacles(0, obstacle.get());
    }
    switch (finding) {
      case PRIMARY, STANDBY ->
          plan.addNotes(
              "from then on, Primacy starts and stops this server, and may rewind or clone it if it cannot follow the primary");
      case EMPTY ->
          plan.addChanges(
              "clone the %s into the empty data directory".formatted(nameLeadingRole()));
      case DISCARDED ->
          plan.addChanges(
              isUnusable(id)
                  ? "clone the primary, but only after you have repaired or emptied the data directory"
                      + describeServerProblem(id)
                  : "stop PostgreSQL, and DELETE its data: a clone of the primary replaces them, and commits that only this node has are lost");
      case DISCARDED_WHILE_SILENT ->
          plan.addChanges(
                  "when its agent returns, DELETE its data: a clone of the primary replaces them, and commits that only this node has are lost")
              .addNotes(
                  "nothing stops its PostgreSQL until then; make sure that no client reaches it");
      default -> plan.clearChanges().clearAfterRestart().clearNotes();
    }
    return plan.build();
  }

  Optional<AdoptionObstacle> findClusterObstacle() {
    return found
        .findObstacle()
        .map(kind ->
            switch (kind) {
              case NOTHING_TO_ADOPT ->
                  buildObstacle("all nodes are managed already", "nothing is left to do");
              case OTHER_OPERATION ->
                  buildObstacle(
                      "the cluster is paused, or a failover or switchover is under way",
                      "wait until it has a stable primary, or resume it; see: primacy status "
                          + clusterName());
              case NO_STANDBY_LEADER ->
                  found.view().state().isObserved()
                      ? buildObstacle(
                          "no primary runs, and no node gets WAL from the source that the configuration names",
                          "start the primary and its agent. Or " + suggestSource())
                      : buildObstacle(
                          "the cluster has no running standby leader",
                          "wait for one; if only these nodes have data, first: primacy release %s --force"
                              .formatted(clusterName()));
              case NO_SOURCE_PRIMARY -> describeMissingSourcePrimary();
              case SOURCE_HAS_OTHER_SYSTEM_ID ->
                  buildObstacle(
                      "the source holds another database: its system identifier differs from that of the nodes",
                      "correct source.hosts with primacy config set");
              case SOURCE_DIVERGED ->
                  buildObstacle(
                      "the source has diverged: the nodes hold WAL that its primary does not have",
                      "check source.hosts; if it is right, save what you need, and run pg_rewind on the nodes");
              case SOURCE_COUNTS_ANY_STANDBY ->
                  buildObstacle(
                      "the source would count this site as a synchronous standby",
                      "name only the source's own standbys in its synchronous_standby_names, without a *");
              case NO_PRIMARY ->
                  found.listNodes().isEmpty()
                      ? buildObstacle(
                          "no agent has joined yet",
                          "on each database host: systemctl enable --now primacy-agent")
                      : buildObstacle(
                          "no agent reports a running primary"
                              + (found.discarded().isEmpty() ? "" : " that is not discarded"),
                          "start the primary and its agent; a restored server must first end its recovery"
                              + (found.hasOnlyStandbys() ? ". Or " + suggestSource() : ""));
              case SEVERAL_PRIMARIES ->
                  buildObstacle(
                      found.listPrimaries().stream()
                              .map(NodeId::name)
                              .collect(Collectors.joining(" and "))
                          + " run as primaries, and each may hold commits of its own",
                      "choose one, save what you need from the other primaries, and drop their data with --discard NODE");
              case NO_STANDBY_IN_OTHER_ZONE ->
                  buildObstacle(
                      "synchronous.other_zone is set, but no standby is ready in another zone than the primary",
                      "check agent.tags.zone on each host, or set that key only after the adoption");
              case SYNC_STANDBY_WITHOUT_AGENT ->
                  buildObstacle(
                      "commits wait for a standby without an agent: "
                          + String.join(", ", found.listSyncStandbysWithoutAgent()),
                      "start an agent on its host, or take it out of synchronous_standby_names");
            });
  }

  Optional<AdoptionObstacle> findNodeObstacle(NodeId id) {
    // Without a primary, this node may have the only good data, as after pg_upgrade or a restore.
    boolean isReplaceable = found.findOnlyPrimary().isPresent();
    String orDiscard = isReplaceable ? ", or drop its data with --discard " + id : "";
    String orRemove =
        isReplaceable
            ? ", or forget the node (primacy remove-node %s %s)".formatted(clusterName(), id)
            : "";
    return Optional.ofNullable(
        switch (found.checkNode(id)) {
          case PRIMARY, STANDBY, EMPTY, DISCARDED, DISCARDED_WHILE_SILENT -> null;
          case NOT_OBSERVED -> buildObstacle("it is managed already", "leave it out of --discard");
          case AGENT_SILENT ->
              buildObstacle(
                  "its agent does not answer",
                  "start it (systemctl start primacy-agent)" + orRemove + orDiscard);
          case SERVER_SILENT ->
              buildObstacle(
                  "PostgreSQL does not answer its agent" + describeServerProblem(id),
                  "wait until it has started, and check agent.postgres.admin and the port in agent.postgres.listen");
          case STOPPED ->
              buildObstacle(
                  "PostgreSQL does not run",
                  "start PostgreSQL as you did before Primacy was installed" + orDiscard);
          case UNUSABLE ->
              buildObstacle(
                  "its data directory cannot be used" + describeServerProblem(id),
                  "correct that, or agent.postgres.data_dir");
          case OTHER_PRIMARY ->
              buildObstacle(
                  found.isStandbyCluster() ? "it runs as a primary" : "it runs as a second primary",
                  "make it a standby" + orDiscard);
          case OTHER_SYSTEM_ID ->
              buildObstacle(
                  "it holds another database: its system identifier is %s, and the primary's is %s"
                      .formatted(
                          formatSystemId(id),
                          found.findOnlyPrimary().map(this::formatSystemId).orElse("unknown")),
                  "correct agent.postgres.data_dir or agent.cluster" + orDiscard);
          case DIVERGED ->
              buildObstacle(
                  "it has diverged: it holds WAL that the primary does not have",
                  "save what you need from it; then run pg_rewind" + orDiscard);
          case NOT_STREAMING ->
              buildObstacle(
                  found.isStandbyCluster()
                      ? "it does not stream"
                      : "it does not stream from the primary",
                  "repair its replication (its PostgreSQL log says what is wrong)" + orDiscard);
          case CASCADING ->
              buildObstacle(
                  "it streams from another server than the primary",
                  "set agent.tags.upstream to the node that it follows and reload its agent, or name the primary in its primary_conninfo");
          case FAR_BEHIND ->
              buildObstacle(
                  "it is far behind the primary, so commits would wait for it",
                  "wait until it has caught up, or give it the tag acknowledge: false");
        });
  }

  private String nameLeadingRole() {
    return found.isStandbyCluster() ? "standby leader" : "primary";
  }

  /**
   * Suggests the command that sets a standby cluster's source. The operator must choose the source,
   * because an upstream that seems external may be another name of one of the nodes.
   */
  private String suggestSource() {
    List<ObservedServer.Upstream> upstreams = found.listOutsideUpstreams();
    return "if this is a standby cluster, name its source: primacy config set %s %s (the nodes get WAL from %s)"
        .formatted(
            clusterName(),
            upstreams.contains(ObservedServer.Upstream.ARCHIVE)
                ? "source.archive=true backup.restore_command=COMMAND"
                : "source.hosts=HOSTS",
            LogLine.joinWithAnd(
                upstreams.stream().map(ObservedServer.Upstream::address).distinct().toList()));
  }

  private AdoptionObstacle describeMissingSourcePrimary() {
    return found.findSource().stream()
        .flatMap(source -> source.refusals().stream())
        .findFirst()
        .map(refusal ->
            buildObstacle(
                "the source's server %s cannot be used".formatted(refusal.address()),
                refusal.reason()))
        .orElseGet(() ->
            buildObstacle(
                "no primary runs here, and the agents find none or several among source.hosts",
                "start the primary; if it runs, check source.hosts and the firewall"));
  }

  private boolean isUnusable(NodeId id) {
    return found
        .view()
        .findFreshReport(id)
        .filter(r -> r.server() instanceof ObservedServer.Unusable)
        .isPresent();
  }

  private String describeServerProblem(NodeId id) {
    return found
        .view()
        .findFreshReport(id)
        .map(report ->
            switch (report.server()) {
              case ObservedServer.Unusable(String reason) -> ": " + reason;
              case ObservedServer.Unresponsive(String reason, _) -> ": " + reason;
              default -> "";
            })
        .orElse("");
  }

  private String formatSystemId(NodeId id) {
    return Long.toUnsignedString(
        found.view().findFreshReport(id).orElseThrow().facts().systemId().orElseThrow());
  }

  private String clusterName() {
    return found.view().state().id().name();
  }

  private static AdoptionObstacle buildObstacle(String problem, String remedy) {
    return AdoptionObstacle.newBuilder().setProblem(problem).setRemedy(remedy).build();
  }
}
