package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONSUMERS_WAIT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DISK_FULL;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_WAL_RECEIVED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SERVER_CRASHED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SERVER_NOT_READY;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_TASK_FAILS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_VOLUME_HUNG;
import static dev.primacy.manager.diagnostics.DiagnosticCode.COMMITS_WAIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_UNREACHABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NEW_CLIENTS_FAIL;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NODE_ERROR;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_LOGIN_FAILS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_UNFIT;
import static dev.primacy.manager.diagnostics.ServerDiagnostics.formatCode;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.MissingSyncStandby;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodePrefix;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.Severity;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TroubleKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Joins a cause and the diagnostics that follow from it, for people. Programs and alerts get them
 * all. An effect that also has another cause shows again when the first is repaired.
 *
 * <p>It reads codes, fields and the facts of the status. The only words that count are those of a
 * {@link QuotedError}.
 */
public final class RootCauses {

  /** The effects that can begin a line, the worst first. */
  private static final List<String> HEADLINES =
      Stream.of(
              COMMITS_WAIT,
              FAILOVER_IMPOSSIBLE,
              FAILOVER_IN_DOUBT,
              STANDBY_NOT_READY,
              STANDBY_UNFIT)
          .map(DiagnosticCode::label)
          .toList();

  private final List<Diagnostic> found;
  private final StatusResponse status;

  private RootCauses(List<Diagnostic> found, StatusResponse status) {
    this.found = found;
    this.status = status;
  }

  /** Returns the causes, each at the place and with the severity of its most urgent effect. */
  public static List<RootCause> summarize(List<Diagnostic> found, StatusResponse status) {
    RootCauses causes = new RootCauses(found, status);
    Map<Diagnostic, List<Diagnostic>> effects = new LinkedHashMap<>();
    for (Diagnostic each : found) {
      causes
          .findRoots(each)
          .distinct()
          .limit(Math.max(1, each.getNodesCount())) // what concerns the whole cluster is said once
          .forEach(root -> effects.computeIfAbsent(root, _ -> new ArrayList<>()).add(each));
    }
    return effects.entrySet().stream().map(e -> causes.combine(e.getKey(), e.getValue())).toList();
  }

  private Stream<Diagnostic> findRoots(Diagnostic effect) {
    List<Diagnostic> causes = findCauses(effect);
    return causes.isEmpty() ? Stream.of(effect) : causes.stream().flatMap(this::findRoots);
  }

  /** No chain of these rules leads back to its start. */
  private List<Diagnostic> findCauses(Diagnostic effect) {
    Optional<DiagnosticCode> code = DiagnosticCode.find(effect);
    if (code.isEmpty()) {
      return findCausesOfFinding(effect);
    }
    ClusterStatus cluster = findCluster(effect);
    List<Diagnostic> standbys = filter(effect, STANDBY_NOT_READY::matches);
    return switch (code.get()) {
      case COMMITS_WAIT ->
          cluster.getCommitWait().getMissingCount() == 0
              ? standbys
              : findForEach(
                  cluster.getCommitWait().getMissingList().stream()
                      .map(MissingSyncStandby::getNode)
                      .toList(),
                  standbys);
      case FAILOVER_IMPOSSIBLE ->
          lacksOnlyStandbys(cluster) ? findStandbys(effect, RootCauses::isAway) : List.of();
      case FAILOVER_IN_DOUBT ->
          findStandbys(effect, node -> node.getState() == NodeState.NODE_STATE_CONNECTING);
      case CLIENT_PROBE_REFUSED, STANDBY_LOGIN_FAILS -> findCauseOfError(effect);
      case NOT_INSPECTED ->
          findOnNodes(
              effect,
              formatCode(SERVER_FINDING_KIND_VOLUME_HUNG),
              formatCode(SERVER_FINDING_KIND_DISK_FULL),
              NEW_CLIENTS_FAIL.label(),
              STANDBY_LOGIN_FAILS.label());
      case MANAGERS_WAIT ->
          switch (cluster.getWaiting()) {
            case NO_ACTION_REASON_TOO_FEW_SYNC_STANDBYS -> standbys;
            case NO_ACTION_REASON_PRIMARY_NO_LOCAL_ANSWER ->
                findForEach(
                    List.of(cluster.getPrimary()),
                    filter(effect, each -> hasKind(each, SERVER_FINDING_KIND_SERVER_NOT_READY)));
            default -> List.of();
          };
      case MANAGER_UNREACHABLE ->
          found.stream().filter(each -> isOnSilentHost(effect, each)).toList();
      case NODE_ERROR -> findCauseOfError(effect);
      default -> findPossibleCauses(effect);
    };
  }

  private List<Diagnostic> findCausesOfFinding(Diagnostic effect) {
    if (hasKind(effect, SERVER_FINDING_KIND_CONSUMERS_WAIT)) {
      return filter(effect, COMMITS_WAIT::matches);
    }
    if (hasKind(effect, SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED)) {
      return findOnNodes(effect, STANDBY_NOT_READY.label());
    }
    if (hasKind(effect, SERVER_FINDING_KIND_TASK_FAILS)) {
      List<Diagnostic> logins = findOnNodes(effect, NEW_CLIENTS_FAIL.label());
      return logins.isEmpty() ? findCauseOfError(effect) : logins;
    }
    if (hasKind(effect, SERVER_FINDING_KIND_NO_WAL_RECEIVED)
        || hasKind(effect, SERVER_FINDING_KIND_SERVER_CRASHED)
        || hasKind(effect, SERVER_FINDING_KIND_SERVER_NOT_READY)) {
      return findCauseOfError(effect);
    }
    return findPossibleCauses(effect);
  }

  private List<Diagnostic> findPossibleCauses(Diagnostic effect) {
    return findOnNodes(effect, effect.getPossibleCausesList().toArray(String[]::new));
  }

  private static boolean hasKind(Diagnostic diagnostic, ServerFindingKind kind) {
    return diagnostic.getCode().equals(formatCode(kind));
  }

  /** Errors quote PostgreSQL or the system. One in other words keeps its own line. */
  private List<Diagnostic> findCauseOfError(Diagnostic error) {
    if (QuotedError.NO_SPACE.isQuotedIn(error)) {
      return findOnNodes(error, formatCode(SERVER_FINDING_KIND_DISK_FULL));
    }
    if (QuotedError.READ_ONLY_VOLUME.isQuotedIn(error)) {
      return findOnNodes(error, formatCode(SERVER_FINDING_KIND_VOLUME_HUNG));
    }
    if (hasTroubleKind(error, TroubleKind.TROUBLE_KIND_STANDBY_NOT_OPEN)) {
      return findForEach(
          error.getNodesList(),
          filter(
              error,
              each -> hasKind(each, SERVER_FINDING_KIND_NO_WAL_RECEIVED) && !isRefusedLogin(each)));
    }
    if (isRefusedLogin(error)) {
      List<Diagnostic> role =
          filter(error, each -> explainsLogin(each, error) && !isRefusedLogin(each));
      return !role.isEmpty() || NODE_ERROR.matches(error)
          ? role
          : findForEach(
              error.getNodesList(),
              filter(error, each -> NODE_ERROR.matches(each) && isRefusedLogin(each)));
    }
    return hasKind(error, SERVER_FINDING_KIND_TASK_FAILS)
        ? findForEach(
            error.getNodesList(),
            findStandbys(
                error, node -> isAway(node) || QuotedError.CONNECTION_FAILED.isQuotedIn(error)))
        : List.of();
  }

  private List<Diagnostic> findStandbys(Diagnostic effect, Predicate<NodeStatus> wanted) {
    List<String> names =
        findCluster(effect).getNodesList().stream()
            .filter(wanted)
            .map(NodeStatus::getName)
            .toList();
    return filter(
        effect,
        each ->
            STANDBY_NOT_READY.matches(each)
                && names.stream().anyMatch(each.getNodesList()::contains));
  }

  private static boolean isAway(NodeStatus node) {
    return switch (node.getTakeoverObstacle()) {
      case TAKEOVER_OBSTACLE_AGENT_SILENT,
          TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING,
          TAKEOVER_OBSTACLE_BEING_REBUILT,
          TAKEOVER_OBSTACLE_VOLUME_HUNG ->
          true;
      default -> node.getDetails().hasRejoin();
    };
  }

  private boolean explainsLogin(Diagnostic role, Diagnostic refusal) {
    return hasTroubleKind(role, TroubleKind.TROUBLE_KIND_REPLICATION_ROLE_LOCKED)
        && QuotedError.ROLE_REFUSED.isQuotedIn(refusal);
  }

  private static boolean isRefusedLogin(Diagnostic error) {
    return QuotedError.ROLE_REFUSED.isQuotedIn(error)
        || QuotedError.NO_CLIENT_RULE.isQuotedIn(error);
  }

  private boolean hasTroubleKind(Diagnostic error, TroubleKind kind) {
    return NODE_ERROR.matches(error)
        && findCluster(error).getNodesList().stream()
            .filter(node -> error.getNodesList().contains(node.getName()))
            .anyMatch(node -> node.getTroubleKind() == kind);
  }

  private static boolean lacksOnlyStandbys(ClusterStatus cluster) {
    return cluster.getFailoverBudget().getPrimaryUp()
        && cluster.getPausesCount() == 0
        && (cluster.getFailoverBlocker() == FailoverBlocker.FAILOVER_BLOCKER_NO_CANDIDATE
            || cluster.getFailoverBlocker()
                == FailoverBlocker.FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE);
  }

  private boolean isOnSilentHost(Diagnostic manager, Diagnostic standby) {
    List<String> hosts =
        findCluster(standby).getNodesList().stream()
            .filter(node ->
                node.getState() == NodeState.NODE_STATE_SILENT
                    && standby.getNodesList().contains(node.getName()))
            .flatMap(node -> TakeoverDiagnostics.parseHost(node.getAddress()).stream())
            .toList();
    return STANDBY_NOT_READY.matches(standby)
        && status.getManagersList().stream()
            .filter(each -> manager.getNodesList().contains(each.getId()))
            .flatMap(each -> TakeoverDiagnostics.parseHost(each.getAddress()).stream())
            .anyMatch(hosts::contains);
  }

  /** Prefers the earlier codes. */
  private List<Diagnostic> findOnNodes(Diagnostic effect, String... codes) {
    return findForEach(
        effect.getNodesList(),
        Stream.of(codes)
            .flatMap(code -> filter(effect, each -> each.getCode().equals(code)).stream())
            .toList());
  }

  /** Returns a cause for each node, or nothing if one of them has none. */
  private static List<Diagnostic> findForEach(List<String> nodes, List<Diagnostic> possible) {
    List<Diagnostic> causes =
        nodes.stream()
            .flatMap(node ->
                possible.stream().filter(each -> each.getNodesList().contains(node)).limit(1))
            .toList();
    return causes.size() == nodes.size() ? causes : List.of();
  }

  private List<Diagnostic> filter(Diagnostic inSameCluster, Predicate<Diagnostic> wanted) {
    return found.stream()
        .filter(each -> each.getCluster().equals(inSameCluster.getCluster()))
        .filter(wanted)
        .toList();
  }

  private ClusterStatus findCluster(Diagnostic diagnostic) {
    return status.getClustersList().stream()
        .filter(each -> each.getName().equals(diagnostic.getCluster()))
        .findFirst()
        .orElse(ClusterStatus.getDefaultInstance());
  }

  private RootCause combine(Diagnostic cause, List<Diagnostic> all) {
    List<Diagnostic> effects = all.stream().filter(each -> !each.equals(cause)).toList();
    Diagnostic.Builder line = cause.toBuilder();
    if (effects.stream().anyMatch(Diagnostics::isProblem)) {
      line.setSeverity(Severity.SEVERITY_PROBLEM);
    }
    if (effects.stream().anyMatch(Diagnostics::needsOperator)) {
      line.clearExpected();
    }

    effects.stream()
        .filter(MANAGER_UNREACHABLE::matches)
        .forEach(manager ->
            line.setRemedy(
                "%s; manager %s there is silent too: systemctl start primacy-manager"
                    .formatted(line.getRemedy(), manager.getNodes(0))));
    effects.stream()
        .filter(COMMITS_WAIT::matches)
        .forEach(wait ->
            line.setRemedy(
                findCluster(wait).getCommitWait().hasAsyncFallbackInMillis()
                    ? line.getRemedy() + "; " + wait.getRemedy()
                    : PrimaryDiagnostics.addLastResort(line.getRemedy(), findCluster(wait))));
    return new RootCause(line.build(), findHeadline(effects));
  }

  /** Returns the worst effect without its own reason, for which the cause has better words. */
  private Optional<Diagnostic> findHeadline(List<Diagnostic> effects) {
    return effects.stream()
        .filter(each -> HEADLINES.contains(each.getCode()))
        .min(Comparator.comparingInt(each -> HEADLINES.indexOf(each.getCode())))
        .map(worst -> worst.toBuilder().setMessage(describeWithoutReason(worst)).build());
  }

  private String describeWithoutReason(Diagnostic effect) {
    Optional<DiagnosticCode> code = DiagnosticCode.find(effect);
    if (code.isEmpty()) {
      return effect.getMessage();
    }
    ClusterStatus cluster = findCluster(effect);
    return switch (code.get()) {
      case COMMITS_WAIT -> StalledCommitDiagnostics.describeEffect(cluster);
      case FAILOVER_IMPOSSIBLE ->
          cluster.getWaiting() == NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT
              ? effect.getMessage()
              : TakeoverDiagnostics.describeStop(cluster.getPrimary());
      case FAILOVER_IN_DOUBT -> TakeoverDiagnostics.describeDoubt(cluster);
      case STANDBY_NOT_READY ->
          cluster.getPhase() == Phase.PHASE_FOLLOWING
              ? effect.getMessage()
              : formatSubject(effect) + StandbyDiagnostics.CANNOT_TAKE_OVER;
      case STANDBY_UNFIT -> formatSubject(effect) + Diagnostics.LAST_RESORT;
      default -> effect.getMessage();
    };
  }

  private static String formatSubject(Diagnostic effect) {
    return Diagnostics.formatPrefix(NodePrefix.NODE_PREFIX_SUBJECT, effect.getNodesList());
  }
}
