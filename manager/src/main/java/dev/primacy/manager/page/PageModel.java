package dev.primacy.manager.page;

import static dev.primacy.api.v1.Severity.SEVERITY_OK;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Outage;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.Names;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.manager.overview.Clause;
import dev.primacy.manager.overview.ClusterOverview;
import dev.primacy.manager.overview.FailoverOutlook;
import dev.primacy.manager.overview.FleetOverview;
import dev.primacy.manager.overview.NodeOverview;
import dev.primacy.manager.overview.Rating;
import dev.primacy.manager.overview.Statement;
import dev.primacy.manager.overview.Writes;
import dev.primacy.manager.tracking.OutageHistory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The overview of a status, arranged for the page. The page's script judges nothing itself.
 *
 * @param title for the browser's tab
 * @param answers whether writes work, and whether a failover would
 * @param problems the problems and warnings that are not among the answers
 * @param outages how long writes stopped, by the number of the operation that ended that
 */
record PageModel(
    String title,
    String headline,
    Statement health,
    List<String> notices,
    List<Card> answers,
    List<Card> problems,
    Map<String, Node> nodes,
    List<Row> rows,
    Map<Long, String> outages) {

  /**
   * @param key stays the same while the card is about the same thing
   */
  record Card(String key, Statement title, String text, List<Clause> remedy, String code) {

    static Card of(String key, Statement title, Diagnostic found, String prefix) {
      return new Card(
          key,
          title,
          prefix + found.getMessage(),
          found.getRemedy().isEmpty() ? List.of() : Clause.parse(found.getRemedy()),
          found.getSeverity() == SEVERITY_OK ? "" : found.getCode());
    }
  }

  record Node(Rating rating, String role, String state, Statement verdict) {}

  record Row(Rating rating, String writes, String problem) {}

  /**
   * @param wanted the cluster that the page's address names, if any
   */
  static PageModel of(String wanted, StatusResponse status, HistoryResponse history) {
    List<String> notices =
        Stream.concat(
                findUnknownCluster(wanted, status).stream(),
                FleetOverview.findCaveat(status).stream())
            .toList();
    return status.getClustersCount() == 0
        ? ofFleet(status, notices)
        : ofCluster(new ClusterOverview(status, status.getClusters(0)), notices, history);
  }

  private static Optional<String> findUnknownCluster(String wanted, StatusResponse status) {
    if (wanted.isEmpty()
        || status.getClustersList().stream().anyMatch(shown -> shown.getName().equals(wanted))) {
      return Optional.empty();
    }
    // A link must not be able to put its own sentences on the page.
    return Optional.of(
        Names.isName(wanted)
            ? "no cluster is named '%s', or your certificate may not see it".formatted(wanted)
            : "this address names no cluster");
  }

  private static PageModel ofFleet(StatusResponse status, List<String> notices) {
    List<Row> rows = status.getSummariesList().stream().map(PageModel::buildRow).toList();
    Statement health = FleetOverview.describeHealth(status);
    String headline = rows.isEmpty() ? "No cluster" : FleetOverview.countClusters(status);
    return new PageModel(
        headline + "; " + health.words(),
        headline,
        health,
        notices,
        List.of(),
        listProblems(status, List.of()),
        Map.of(),
        rows,
        Map.of());
  }

  private static Row buildRow(ClusterSummary cluster) {
    Statement writes = FleetOverview.describeWrites(cluster);
    Statement problem = FleetOverview.describeProblem(cluster);
    return new Row(
        Collections.max(List.of(writes.rating(), problem.rating())),
        writes.words(),
        problem.words());
  }

  private static PageModel ofCluster(
      ClusterOverview overview, List<String> notices, HistoryResponse history) {
    ClusterStatus cluster = overview.cluster();
    Writes writes = Writes.of(cluster);
    Statement aboutWrites = writes.describe(cluster);
    Optional<FailoverOutlook> failover = FailoverOutlook.of(overview.status(), cluster);
    List<Card> answers = new ArrayList<>();
    answers.add(
        writes
            .findCause(cluster)
            .map(cause -> Card.of("writes", aboutWrites, cause, ""))
            .orElseGet(() -> new Card("writes", aboutWrites, explain(overview), List.of(), "")));
    failover.map(PageModel::buildCard).ifPresent(answers::add);
    List<Diagnostic> answered =
        Stream.concat(
                writes.findCause(cluster).stream(),
                failover.flatMap(FailoverOutlook::cause).stream())
            .toList();
    Statement health = overview.describeHealth();
    return new PageModel(
        "%s: %s; %s".formatted(cluster.getName(), aboutWrites.words(), health.words()),
        "%s: %s%s"
            .formatted(
                cluster.getName(),
                overview.describePrimary(name -> name),
                cluster.getPhase() == Phase.PHASE_FOLLOWING ? "" : ", " + overview.describeEpoch()),
        health,
        notices,
        answers,
        listProblems(overview.status(), answered),
        cluster.getNodesList().stream()
            .collect(Collectors.toMap(NodeStatus::getName, node -> buildNode(cluster, node))),
        List.of(),
        history.getOutagesList().stream()
            .filter(outage -> outage.getOperation() != 0 && outage.getEndedAtMillis() != 0)
            .collect(
                Collectors.toMap(
                    Outage::getOperation, OutageHistory::describeLength, (_, later) -> later)));
  }

  private static String explain(ClusterOverview overview) {
    if (overview.cluster().getPhase() == Phase.PHASE_FOLLOWING) {
      return "it is a standby cluster, and " + overview.describeSource();
    }
    if (Writes.of(overview.cluster()) == Writes.WORK_AT_DATABASE) {
      return overview.cluster().getPoolersList().stream()
          .filter(pooler -> !pooler.getProblem().isEmpty())
          .map(pooler -> pooler.getName() + ": " + pooler.getProblem())
          .collect(Collectors.joining("; "));
    }
    return ObservedClusterDiagnostics.isObserved(overview.cluster())
        ? "Primacy only observes the cluster"
        : overview.describeDurability();
  }

  private static Card buildCard(FailoverOutlook failover) {
    return failover
        .cause()
        .map(cause -> Card.of("failover", failover.answer(), cause, ""))
        .orElseGet(
            () -> new Card("failover", failover.answer(), "", Clause.parse(failover.advice()), ""));
  }

  private static List<Card> listProblems(StatusResponse status, List<Diagnostic> answered) {
    return Diagnostics.listAll(status).stream()
        .filter(found -> found.getSeverity() != SEVERITY_OK && !answered.contains(found))
        .map(found ->
            Card.of(
                found.getCode() + found.getNodesList(),
                new Statement(Rating.of(found), Diagnostics.formatSeverity(found)),
                found,
                status.getDiagnosticsList().contains(found) && !found.getCluster().isEmpty()
                    ? found.getCluster() + ": "
                    : ""))
        .toList();
  }

  private static Node buildNode(ClusterStatus cluster, NodeStatus node) {
    NodeOverview overview = new NodeOverview(cluster, node);
    return new Node(
        overview.rate(),
        overview.describeRole(),
        overview.describeState().words(),
        overview.describeVerdict());
  }
}
