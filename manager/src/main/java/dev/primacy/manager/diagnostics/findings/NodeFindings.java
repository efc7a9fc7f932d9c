package dev.primacy.manager.diagnostics.findings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_BEHIND;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_REFUSED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOWER_THAN_PRIMARY;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.decision.RemovedWal;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.StandbySettingsCheck;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.view.ClusterView;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** Joins the findings of a node's agent with those that only a manager can make. */
public record NodeFindings(ClusterView view, Map<NodeId, ServerDetails> details) {

  private static final String WAL_REMOVED =
      "the primary has removed WAL that this node still needs, so it cannot follow; it gets that"
          + " WAL from the archive, or else is cloned, as soon as no acknowledged commit depends on this node's data";

  /** Returns the node's details as operators see them, with all findings. */
  public ServerDetails buildDetails(NodeId id) {
    ServerDetails.Builder shown = ServerDetails.newBuilder();
    if (view.observations(id).report().isPresent()) {
      shown.mergeFrom(new ArchiveFindings(view, details).buildDisplayedDetails(id));
    }
    shown.getFindingsBuilderList().forEach(NodeFindings::hideSecrets);
    StandbySettingsCheck.findTooLowSettings(view, id)
        .forEach(low -> shown.addFindings(toFinding(low)));
    if (!view.state().isObserved(id)) {
      checkConfigurationVersion(view.state(), detailsOf(id)).ifPresent(shown::addFindings);
    }
    view.observations(id)
        .volumes()
        .listStalled(view.now(), view.times())
        .forEach(volume -> shown.addFindings(toFinding(volume)));
    findOlderVersion(id).ifPresent(shown::addFindings);
    UpstreamFinding.check(view, id).ifPresent(shown::addFindings);
    return shown.clearVerifications().build();
  }

  private ServerDetails detailsOf(NodeId id) {
    return details.getOrDefault(id, ServerDetails.getDefaultInstance());
  }

  /** The status also reaches callers that may not read the passwords in the configuration. */
  private static void hideSecrets(ServerFinding.Builder finding) {
    switch (finding.getKind()) {
      case SERVER_FINDING_KIND_OVERRIDDEN,
          SERVER_FINDING_KIND_RESTART_PENDING,
          SERVER_FINDING_KIND_UNREADABLE_SETTING -> {
        String key = "parameters." + finding.getName();
        finding
            .setValue(ConfigurationDiff.redactSecret(key, finding.getValue()))
            .setOther(ConfigurationDiff.redactSecret(key, finding.getOther()));
      }
      default -> {}
    }
  }

  private Optional<ServerFinding> findOlderVersion(NodeId id) {
    String own = detailsOf(id).getServerVersion();
    boolean needsOnlyRestart =
        detailsOf(id).getFindingsList().stream()
            .anyMatch(
                f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED);
    return view.state().nodes().ids().stream()
        .map(node -> detailsOf(node).getServerVersion())
        .max(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
        .filter(newest -> !own.isEmpty() && !own.equals(newest) && !needsOnlyRestart)
        .map(newest ->
            ServerFinding.newBuilder()
                .setKind(ServerFindingKind.SERVER_FINDING_KIND_OLDER_VERSION)
                .setWarning(true)
                .setCause("PostgreSQL %s runs here, but another node has %s".formatted(own, newest))
                .setRemedy(
                    "install that version, then type: primacy restart %s --rolling"
                        .formatted(view.state().id().name()))
                .build());
  }

  private static Optional<ServerFinding> checkConfigurationVersion(
      ClusterState state, ServerDetails details) {
    String newest = Long.toString(state.configuration().version());
    String used = Long.toString(details.getConfigurationVersion());
    boolean refused =
        details.getFindingsList().stream()
            .anyMatch(f ->
                f.getKind() == SERVER_FINDING_KIND_CONFIGURATION_REFUSED
                    && f.getOther().equals(newest));
    return refused || !details.hasConfigurationVersion() || used.equals(newest)
        ? Optional.empty()
        : Optional.of(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_CONFIGURATION_BEHIND)
                .setValue(used)
                .setOther(newest)
                .build());
  }

  private static ServerFinding toFinding(VolumeSample volume) {
    return ServerFinding.newBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_VOLUME_HUNG)
        .setName(volume.path())
        .setCause(
            volume.describe()
                + (volume.isEssential()
                    ? "; this node cannot serve as primary until that ends"
                    : "; statements that need this tablespace wait or fail there"))
        .setRemedy("to see the cause, type on that host: journalctl -k -e")
        .build();
  }

  private static ServerFinding toFinding(StandbySettingsCheck.TooLow low) {
    return ServerFinding.newBuilder()
        .setKind(SERVER_FINDING_KIND_LOWER_THAN_PRIMARY)
        .setName(low.name())
        .setValue(Long.toString(low.value()))
        .setOther(Long.toString(low.needed()))
        .setCause(low.primary().name())
        .build();
  }

  /** Returns the last problem on the node's host, in words. */
  public Optional<String> describeProblem(NodeId id) {
    return view.observations(id)
        .report()
        .flatMap(h -> describeMissingStateFile(h.report()).or(() -> describeTrouble(h.report())));
  }

  /** Says what an agent without a state file waits for. */
  private Optional<String> describeMissingStateFile(AgentReport report) {
    return view.isMemoryExpected(report.node()) && !view.isForeign(report)
        ? Optional.of(
            ("its agent finds no state file (agent.state_dir): perhaps a volume is mounted late."
                    + " After %d s, the node joins as a new one, and a failover can no longer count"
                    + " on the commits that it acknowledged")
                .formatted(view.stateFileTimeout().toSeconds()))
        : Optional.empty();
  }

  private Optional<String> describeTrouble(AgentReport report) {
    if (view.isForeign(report)) {
      return Optional.of(
          "its data directory holds another database (system identifier %s), which Primacy neither uses nor deletes; mount the right volume; or, to clone this node, stop its PostgreSQL and empty its data directory"
              .formatted(Long.toUnsignedString(report.facts().systemId().orElseThrow())));
    }
    if (RemovedWal.isNeededBy(view, report.node())) {
      return Optional.of(WAL_REMOVED);
    }
    return report.server() instanceof ObservedServer.Unusable(String reason)
        ? Optional.of(reason)
        : report.facts().describeTrouble();
  }
}
