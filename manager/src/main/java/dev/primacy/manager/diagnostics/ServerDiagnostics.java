package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;
import static dev.primacy.api.v1.Severity.SEVERITY_PROBLEM;
import static dev.primacy.api.v1.Severity.SEVERITY_WARNING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodePrefix;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.wire.ApiEnums;
import java.util.List;
import java.util.Set;

/**
 * Turns the findings about a server into diagnostics. Their code is the name of the finding's kind.
 */
public record ServerDiagnostics(String cluster, String node, ServerFinding finding) {

  static List<Diagnostic> find(ClusterStatus cluster, NodeStatus node) {
    boolean restartsAll =
        NodeStatuses.countWithFinding(cluster, SERVER_FINDING_KIND_RESTART_PENDING) > 1;
    return node.getDetails().getFindingsList().stream()
        .map(each ->
            new ServerDiagnostics(cluster.getName(), node.getName(), each).explain(restartsAll))
        .toList();
  }

  public static Diagnostic convert(String cluster, String node, ServerFinding finding) {
    return new ServerDiagnostics(cluster, node, finding).explain(false);
  }

  public static boolean hasKind(Diagnostic diagnostic, Set<ServerFindingKind> kinds) {
    return kinds.stream().anyMatch(kind -> formatCode(kind).equals(diagnostic.getCode()));
  }

  public static String formatCode(ServerFindingKind kind) {
    return ApiEnums.toMetricLabel(kind).replace("server_finding_kind_", "");
  }

  private Diagnostic explain(boolean restartsAll) {
    String name = finding.getName();
    String value = finding.getValue().isEmpty() ? "empty" : finding.getValue();
    String other = finding.getOther().isEmpty() ? "empty" : finding.getOther();
    String otherOrDefault = finding.getOther().isEmpty() ? "the default" : other;
    String cause = finding.getCause();
    String reload = "then type: primacy reload " + cluster;
    return switch (finding.getKind()) {
      case SERVER_FINDING_KIND_RESTART_PENDING ->
          buildDiagnostic(
              "%s is %s, and will be %s after a restart of PostgreSQL"
                  .formatted(name, value, otherOrDefault),
              "type: primacy restart "
                  + cluster
                  + (restartsAll ? " --rolling" : " --node " + node));
      case SERVER_FINDING_KIND_OVERRIDDEN ->
          buildDiagnostic(
              "%s sets %s to %s, but Primacy's configuration says %s"
                  .formatted(cause, name, value, other),
              cause.equals("ALTER SYSTEM")
                  ? "to use Primacy's value, run there: alter system reset %s; select pg_reload_conf()"
                      .formatted(name)
                  : "to use Primacy's value, remove the line that overrides it");
      case SERVER_FINDING_KIND_CHANGED_BACK ->
          buildDiagnostic(
              "%s was changed to %s by hand, and Primacy has changed it back to %s"
                  .formatted(name, otherOrDefault, value),
              "leave this setting to Primacy");
      case SERVER_FINDING_KIND_PREVENTS_START ->
          buildDiagnostic(
              "%s sets %s to '%s', but this node needs '%s'; PostgreSQL runs, but will not be started again"
                  .formatted(cause, name, finding.getValue(), finding.getOther()),
              "remove that line");
      case SERVER_FINDING_KIND_RAISED_TO_START ->
          buildDiagnostic(
              "%s is %s instead of %s, because a standby must not have less than its primary had"
                  .formatted(name, value, otherOrDefault),
              "to lower it, give all nodes the same value, then type: primacy restart %s --rolling"
                  .formatted(cluster));
      case SERVER_FINDING_KIND_LOWER_THAN_PRIMARY ->
          buildDiagnostic(
              "%s is %s, but %s on the primary %s, so this standby replays no more WAL: its readers see old rows, and a failover takes longer"
                  .formatted(name, value, other, cause),
              "its agent restarts it with %s as soon as commits can do without it; if this lasts, repair the other standbys"
                  .formatted(other));
      case SERVER_FINDING_KIND_UNREADABLE_SETTING ->
          buildDiagnostic(
              "PostgreSQL ignores changes of its settings until this line is corrected: " + cause,
              "correct it, " + reload);
      case SERVER_FINDING_KIND_UNREADABLE_RULE ->
          buildDiagnostic(
              "PostgreSQL ignores changes of its pg_hba.conf rules until this rule is corrected: '%s': %s"
                  .formatted(other, cause),
              "correct it, " + reload);
      case SERVER_FINDING_KIND_HOST_FILE_REFUSED ->
          buildDiagnostic(
              "primacy.yaml was changed: " + cause,
              "to test the file, type on that host: primacy check-config");
      case SERVER_FINDING_KIND_CONFIGURATION_REFUSED ->
          buildDiagnostic(
              "cannot use version %s of the configuration, and %s: %s"
                  .formatted(
                      other,
                      value.equals("0") ? "does not start PostgreSQL" : "keeps version " + value,
                      cause),
              "correct this host, or type: primacy config edit " + cluster);
      case SERVER_FINDING_KIND_CONFIGURATION_BEHIND ->
          buildDiagnostic(
              "has not applied version %s of the configuration yet".formatted(other),
              "it applies that version as soon as its agent runs and is not paused");
      case SERVER_FINDING_KIND_ROLE_CHANGE_FAILED ->
          buildDiagnostic(
              "on_role_change for the role %s %s; PostgreSQL is not affected; the agent's log has the output"
                  .formatted(value, cause),
              "to run it again, type on that host: systemctl reload primacy-agent");
      case SERVER_FINDING_KIND_CONNECTIONS_TAKEN ->
          finding.getWarning()
              ? buildDiagnostic(
                  "reserved_connections is not set, so clients can take the connection that a rewind needs; commits may then wait for a clone",
                  "if your pools leave 30 connections free, type: primacy config set %s parameters.reserved_connections=15; it needs a restart, and 0 only ends this warning"
                      .formatted(cluster))
              : buildDiagnostic(
                  "clients use %s of %s connections, and the rest is reserved, so PostgreSQL refuses new clients"
                      .formatted(value, other),
                  "a connection pooler would reduce the connections; to see who uses them, run there: select usename, client_addr, state, count(*) from pg_stat_activity group by 1, 2, 3");
      case SERVER_FINDING_KIND_DEBIAN_CLUSTER ->
          buildDiagnostic(
              "Debian's cluster %s has the same data directory, so a boot or an upgrade of PostgreSQL can start or stop the server beside Primacy"
                  .formatted(name),
              "as root, run on that host: echo disabled >" + cause);
      default -> buildDiagnostic(cause, finding.getRemedy());
    };
  }

  private Diagnostic buildDiagnostic(String message, String remedy) {
    Diagnostic withoutNode =
        Diagnostic.newBuilder()
            .setCode(formatCode(finding.getKind()))
            .setSeverity(finding.getWarning() ? SEVERITY_WARNING : SEVERITY_PROBLEM)
            .setMessage(Diagnostics.joinLines(message))
            .setRemedy(remedy)
            .build();
    return Diagnostics.addNodePrefix(withoutNode, NodePrefix.NODE_PREFIX_LABEL, node);
  }
}
