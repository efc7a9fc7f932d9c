package dev.primacy.manager.diagnostics.fitness;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.decision.DegradedPrimary;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ClientAccess.NetworkFault;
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
                (view.isPrimaryUp() && view.findReportEvenIfLate(node).isPresent())
                    || view.hasVerdict(Verdict.REFUSES_CLIENTS))
            .flatMap(this::findOnPrimary)
            .stream();
    return Stream.concat(
            ofPrimary,
            view.state().nodes().ids().stream()
                .flatMap(id -> Stream.concat(findOnStandby(id).stream(), findBrokenLinksTo(id))))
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
      case FAILED, COMMIT_HANGS ->
          StalledCommits.of(view).isPresent()
              ? Optional.empty() // another diagnostic names the missing standbys
              : Optional.of(
                  DiagnosticCode.NEW_CLIENTS_FAIL.createFor(
                      node.name(),
                      failure,
                      "open sessions may still work; it stays primary, because a new primary would probably fail in the same way; "
                          + SEE_LOG));
      case HOST_FAULT ->
          Optional.of(
              DiagnosticCode.NEW_CLIENTS_FAIL.createFor(
                  node.name(),
                  failure,
                  "open sessions may still work; "
                      + DegradedPrimary.find(view)
                          .filter(primary -> primary.fault() == DegradedPrimary.Fault.LOGINS)
                          .map(primary -> advise(primary, describeRepair(node)))
                          .orElse(describeRepair(node))));
    };
  }

  private Optional<Diagnostic> findOnStandby(NodeId node) {
    ClientProbeResult probe = view.fitness().clientProbeOf(node);
    if (view.runningStandby(node).isEmpty() || probe.error().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        DiagnosticCode.STANDBY_LOGIN_FAILS.createWithLabel(
            node.name(),
            view.fitness().clientAccessOf(node).findNetworkFault().isPresent()
                ? probe.error()
                : "a new connection fails: " + probe.error(),
            probe.state() == ClientProbeResult.State.PORT_FAULT
                ? CHECK_ADDRESS
                : describeRepair(node)));
  }

  /**
   * Lists the failed probes that no second witness confirms, so that either end may be at fault.
   */
  private Stream<Diagnostic> findBrokenLinksTo(NodeId node) {
    ClientProbeResult.State state = view.fitness().clientProbeOf(node).state();
    if (state != ClientProbeResult.State.SUCCEEDED
        && state != ClientProbeResult.State.COMMIT_HANGS) {
      return Stream.empty();
    }
    return view
        .fitness()
        .clientAccessOf(node)
        .listFailingWitnesses(view.times().progressTimeout())
        .stream()
        .filter(witness ->
            view.fitness().clientAccessOf(witness.observer()).findNetworkFault().isEmpty())
        .map(witness -> {
          NetworkFault fault = new NetworkFault(List.of(witness), witness.probe().lasting());
          return DiagnosticCode.NODE_DEGRADED.createFor(
              witness.observer().name(),
              "%s does not reach %s: %s".formatted(witness.observer(), node, fault.describe()),
              "this alone causes no failover; " + describeRepair(fault));
        });
  }

  private String describeRepair(NodeId node) {
    return view.fitness()
        .clientAccessOf(node)
        .findNetworkFault()
        .map(ClientDiagnostics::describeRepair)
        .orElse(SEE_LOG);
  }

  private static String describeRepair(NetworkFault fault) {
    String address = fault.witnesses().getFirst().probe().address();
    return fault.losesLargePackets()
        ? "check the MTU on that path (ping -M do -s 1472 %s)"
            .formatted(Address.parse(address).map(Address::host).orElse(address))
        : "check the firewalls, and that the host still has the address " + address;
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
