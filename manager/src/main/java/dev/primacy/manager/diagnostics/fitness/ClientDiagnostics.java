package dev.primacy.manager.diagnostics.fitness;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.decision.DegradedPrimary;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.StalledCommits;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells operators what the client probes have found, unless that is a success. */
public record ClientDiagnostics(ClusterView view) {

  private static final String SEE_LOG = "see PostgreSQL's log on that host";
  private static final String CHECK_ADDRESS =
      "other hosts do not confirm that, so applications may be unaffected; check that the host's firewall admits its own connections, also on loopback, and that it still has the first address of listen_addresses";

  /** Returns the diagnostics of all nodes. */
  public List<Diagnostic> find() {
    Stream<Diagnostic> ofPrimary =
        view
            .state()
            .primary()
            .filter(node ->
                (view.isPrimaryUp() || view.hasVerdict(Verdict.REFUSES_CLIENTS))
                    && view.findReportEvenIfLate(node).isPresent())
            .flatMap(this::findOnPrimary)
            .stream();
    return Stream.concat(
            ofPrimary,
            view.state().nodes().ids().stream().flatMap(id -> findOnStandby(id).stream()))
        .toList();
  }

  private Optional<Diagnostic> findOnPrimary(NodeId node) {
    ClientProbeResult probe = view.fitness().clientProbeOf(node);
    String failure =
        "a new client cannot connect or commit on the primary %s: %s"
            .formatted(node, probe.error());
    return switch (probe.state()) {
      case SUCCEEDED -> Optional.empty();
      case PENDING ->
          Optional.of(
              DiagnosticCode.CLIENT_PROBE_PENDING.createFor(
                  node.name(),
                  node + " is primary, but its first test commit has not ended yet",
                  "try again in a moment"));
      case LOCKED_OUT ->
          Optional.of(
              DiagnosticCode.CLIENT_PROBE_REFUSED.createFor(
                  node.name(),
                  "commits on the primary %s are not checked, because its agent cannot log in as a client: %s"
                      .formatted(node, probe.error()),
                  "applications may be unaffected; check the replication role's password file, pg_hba.conf, and CONNECT on the database primacy"));
      case PORT_FAULT ->
          Optional.of(
              DiagnosticCode.CLIENT_PROBE_REFUSED.createFor(
                  node.name(),
                  "commits on the primary %s are not checked, because its agent cannot reach its port: %s"
                      .formatted(node, probe.error()),
                  CHECK_ADDRESS));
      case FAILED ->
          Optional.of(
                  DiagnosticCode.NEW_CLIENTS_FAIL.createFor(
                      node.name(),
                      failure,
                      "open sessions may still work; it stays primary, because a new primary would probably fail in the same way; "
                          + SEE_LOG))
              .filter(_ -> StalledCommits.of(view).isEmpty()); // that names the missing standbys
      case HOST_FAULT ->
          Optional.of(
              DiagnosticCode.NEW_CLIENTS_FAIL.createFor(
                  node.name(),
                  failure,
                  "open sessions may still work; "
                      + DegradedPrimary.find(view)
                          .filter(primary -> primary.fault() == DegradedPrimary.Fault.LOGINS)
                          .map(primary -> advise(primary, SEE_LOG))
                          .orElse(SEE_LOG)));
    };
  }

  private Optional<Diagnostic> findOnStandby(NodeId node) {
    ClientProbeResult probe = view.fitness().clientProbeOf(node);
    return view.runningStandby(node)
        .filter(_ -> !probe.error().isEmpty())
        .map(_ ->
            DiagnosticCode.STANDBY_LOGIN_FAILS.createWithLabel(
                node.name(),
                "a new connection fails: " + probe.error(),
                probe.state() == ClientProbeResult.State.PORT_FAULT ? CHECK_ADDRESS : SEE_LOG));
  }

  /** Says whether a degraded primary will be replaced, and what the operator can do. */
  static String advise(DegradedPrimary primary, String repair) {

    String cluster = primary.view().state().id().name();
    String orMove = "; %s, or type: primacy switchover %s".formatted(repair, cluster);
    return switch (primary.findObstacle().orElse(DegradedPrimary.Obstacle.TOO_EARLY)) {
      case TOO_EARLY ->
          "if that lasts for %s, a standby that is healthy takes over; %s"
              .formatted(Amounts.formatMillis(primary.limit().toMillis()), repair);
      case SWITCHED_OFF -> "it stays primary, because failover.when_degraded is false" + orMove;
      case PAUSED -> "it stays primary until you type: primacy resume " + cluster;
      case WOULD_LOSE_DATA ->
          "it stays primary, because a move would lose %s%s"
              .formatted(
                  String.join(" and ", primary.listLosses()),
                  "; %s, or review these losses with: primacy switchover %s --dry-run"
                      .formatted(repair, cluster));
      case ALREADY_MOVED ->
          "it stays primary, because the last primary was just replaced for a fault too; look for a common cause, or allow another move with: primacy resume "
              + cluster;
      case NO_BETTER_SUCCESSOR ->
          "it stays primary, because too few standbys are healthy and up to date" + orMove;
      case HARMLESS -> "it stays primary as long as the fault hardly delays applications" + orMove;
    };
  }
}
