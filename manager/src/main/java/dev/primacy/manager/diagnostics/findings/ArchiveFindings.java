package dev.primacy.manager.diagnostics.findings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_FAILS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_LAGS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_OFF;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;

import dev.primacy.api.v1.Archiver;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import java.util.Map;
import java.util.Optional;

/** Compares what the agents say about the archive, so that each cause gets one line. */
record ArchiveFindings(ClusterView view, Map<NodeId, ServerDetails> details) {

  /**
   * Returns a finding if the node is or may become primary and does not archive WAL, although
   * another node does.
   */
  private Optional<ServerFinding> checkArchiverOff(NodeId id) {
    Archiver own = getCurrentDetails(id).getArchiver();
    boolean mayBePrimary =
        isPrimary(id)
            || view.state()
                .nodes()
                .find(id)
                .filter(n -> n.settings().promotion() != PromotionPriority.MUST_NOT)
                .isPresent();
    if (!mayBePrimary
        || !getCurrentDetails(id).hasArchiver()
        || isArchiving(own)
        || hasFinding(id, SERVER_FINDING_KIND_ARCHIVER_FAILS)) {
      return Optional.empty();
    }
    return view.state().nodes().ids().stream()
        .filter(other -> isArchiving(getCurrentDetails(other).getArchiver()))
        // Ignore a standby with archive_mode = always: it may be meant to be the only archiver.
        .filter(other -> isPrimary(other) || !getCurrentDetails(other).getArchiver().getActive())
        .findFirst()
        .map(other -> describeArchiverOff(id, other));
  }

  private ServerFinding describeArchiverOff(NodeId id, NodeId other) {
    // If archive_mode only awaits a restart, this finding is just a warning. The pending restart is
    // already reported as a problem, unless the operator allows it.
    boolean isPending =
        getCurrentDetails(id).getFindingsList().stream()
            .anyMatch(f ->
                f.getKind() == SERVER_FINDING_KIND_RESTART_PENDING
                    && f.getName().equals("archive_mode"));
    return ServerFinding.newBuilder()
        .setKind(SERVER_FINDING_KIND_ARCHIVER_OFF)
        .setWarning(isPending)
        .setCause(
            "%s, unlike on %s, so %s"
                .formatted(
                    getCurrentDetails(id).getArchiver().getMode().equals("off")
                        ? "archive_mode is off"
                        : "archive_command stores nothing",
                    other,
                    isPrimary(id)
                        ? "nothing is archived now"
                        : "archiving would stop after a failover to this node"))
        .setRemedy(
            isPending
                ? "the restart corrects that"
                : "remove this host's own setting, and set it for all nodes: primacy config edit "
                    + view.state().id().name())
        .build();
  }

  /** Returns the node's details as operators see them. */
  ServerDetails buildDisplayedDetails(NodeId id) {
    Optional<ServerFinding> off = checkArchiverOff(id);
    ServerDetails.Builder shown = getCurrentDetails(id).toBuilder().clearFindings();
    getCurrentDetails(id).getFindingsList().stream()
        .filter(f -> off.isEmpty() || f.getKind() != SERVER_FINDING_KIND_ARCHIVER_OFF)
        .filter(f -> !isExplained(id, f) && !hasKnownCause(id, f))
        .forEach(shown::addFindings);
    off.ifPresent(shown::addFindings);
    return shown.build();
  }

  /**
   * Whether this is an archiver failure, and the node has another problem with the same WAL file.
   * That other problem names the cause and the repair.
   */
  private boolean hasKnownCause(NodeId id, ServerFinding finding) {
    return finding.getKind() == SERVER_FINDING_KIND_ARCHIVER_FAILS
        && !getCurrentDetails(id).getArchiver().getFailingFile().isEmpty()
        && getCurrentDetails(id).getFindingsList().stream()
            .filter(f -> !f.getWarning() && !f.equals(finding) && !isExplained(id, f))
            .anyMatch(f -> f.getName().equals(finding.getName()));
  }

  /**
   * Whether a finding of the primary already explains why this node cannot read the archive. An
   * archive that is down fails for every node, and the primary's finding is the most informative.
   */
  private boolean isExplained(NodeId id, ServerFinding finding) {
    return finding.getKind() == SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE
        && view.state().nodes().ids().stream()
            .filter(this::isPrimary)
            .anyMatch(primary ->
                hasFinding(primary, SERVER_FINDING_KIND_ARCHIVER_FAILS)
                    || (!primary.equals(id) && hasFinding(primary, finding.getKind())));
  }

  private static boolean isArchiving(Archiver archiver) {
    return archiver.getCommandSet() && !archiver.getMode().equals("off");
  }

  private boolean hasFinding(NodeId id, ServerFindingKind kind) {
    return getCurrentDetails(id).getFindingsList().stream().anyMatch(f -> f.getKind() == kind);
  }

  private boolean isPrimary(NodeId id) {
    var epochs = view.state().primaryEpochs();
    return !epochs.isEmpty() && epochs.getLast().primary().equals(id);
  }

  /**
   * Returns the node's details, without outdated facts about its archiver if it has no fresh
   * report. Otherwise the last archiver findings of a lost former primary would be shown forever.
   */
  private ServerDetails getCurrentDetails(NodeId id) {
    ServerDetails last = details.getOrDefault(id, ServerDetails.getDefaultInstance());
    if (view.observations(id)
        .findFreshReport(view.now(), view.times().failoverDelay())
        .isPresent()) {
      return last;
    }
    return last.toBuilder()
        .clearArchiver()
        .clearFindings()
        .addAllFindings(
            last.getFindingsList().stream()
                .filter(f -> isPrimary(id) || !isAboutArchiver(f))
                .toList())
        .build();
  }

  private static boolean isAboutArchiver(ServerFinding finding) {
    return finding.getKind() == SERVER_FINDING_KIND_ARCHIVER_FAILS
        || finding.getKind() == SERVER_FINDING_KIND_ARCHIVER_LAGS;
  }
}
