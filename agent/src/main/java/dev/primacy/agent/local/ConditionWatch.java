package dev.primacy.agent.local;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.Defect.Kind;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.monitor.RecentInventory;
import dev.primacy.wire.FitnessMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Collects what the agent has found about its host, as far as it matters for the choice of a
 * primary. Only one thread at a time may use it.
 */
public final class ConditionWatch {
  private final NodeId node;
  private final RecentInventory inventory;
  private final HandoverCosts costs;
  private boolean archives;
  private boolean isPrimary;

  public ConditionWatch(NodeId node, RecentInventory inventory, HandoverCosts costs) {
    this.costs = costs;
    this.node = node;
    this.inventory = inventory;
  }

  /** Returns the facts with the host's condition, and begins the next inspection if it is due. */
  public LocalFacts addCondition(LocalFacts facts, ServerDetails details, NodeSpeed speed) {
    boolean answers =
        facts.server() instanceof ObservedServer.Primary
            || facts.server() instanceof ObservedServer.Standby;
    if (answers) {
      isPrimary = facts.server() instanceof ObservedServer.Primary;
      inventory.scanIfDue(facts.incarnation());
    }
    if (details.hasArchiver()) {
      archives =
          details.getArchiver().getCommandSet() && !details.getArchiver().getMode().equals("off");
    }
    RecentInventory.Scanned last = inventory.last();
    List<Defect> defects =
        new ArrayList<>(FitnessMapper.readDefects(last.found().getDefectsList()));
    details.getFindingsList().stream()
        .filter(finding -> !isAboutStateDisk(finding, details))
        .flatMap(finding -> classify(finding).stream())
        .distinct()
        .map(Defect::of)
        .forEach(defects::add);
    return facts.withCondition(
        new HostCondition(
            defects,
            listFeatures(last.found()),
            last.found().getClientRulesList().stream().map(String::hashCode).toList(),
            answers && last.incarnation() != facts.incarnation(),
            speed,
            Stream.concat(
                    details.getFindingsList().stream()
                        .flatMap(finding -> describeLoss(finding).stream()),
                    costs.list(isPrimary && speed.isDegraded()).stream())
                .toList(),
            ClientProbeResult.PENDING,
            List.of()));
  }

  /**
   * Whether the finding is about a disk that holds only the agent's state. Neither a promotion nor
   * a commit needs space there.
   */
  private static boolean isAboutStateDisk(ServerFinding finding, ServerDetails details) {
    return details.getDisksList().stream()
        .anyMatch(disk -> DiskSpace.hasOnlyState(disk) && disk.getPath().equals(finding.getName()));
  }

  private static Optional<String> describeLoss(ServerFinding finding) {
    return Optional.of("the slot " + finding.getName())
        .filter(
            _ -> finding.getKind() == ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK);
  }

  /**
   * Returns the defect that makes this host a worse primary. A finding is no defect if a promotion
   * would end it, or if any other primary would have it too.
   */
  private Optional<Kind> classify(ServerFinding finding) {
    return switch (finding.getKind()) {
      case SERVER_FINDING_KIND_DISK_FULL -> Optional.of(Kind.DISK_FULL);
      case SERVER_FINDING_KIND_DISK_LOW -> Optional.of(Kind.DISK_LOW);
      case SERVER_FINDING_KIND_CHECKSUM_FAILURES -> Optional.of(Kind.DAMAGED_PAGES);
      case SERVER_FINDING_KIND_HEALTH_PORT_TAKEN -> Optional.of(Kind.HEALTH_PORT_TAKEN);
      case SERVER_FINDING_KIND_OTHER_FAILOVER_TOOL -> Optional.of(Kind.OTHER_FAILOVER_TOOL);
      case SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE, SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT ->
          Optional.of(Kind.ARCHIVE_AT_RISK);
      case SERVER_FINDING_KIND_PREVENTS_START,
          SERVER_FINDING_KIND_UNREADABLE_SETTING,
          SERVER_FINDING_KIND_WRONG_PERMISSIONS ->
          Optional.of(Kind.CANNOT_RESTART);
      case SERVER_FINDING_KIND_CONFIGURATION_REFUSED, SERVER_FINDING_KIND_UNREADABLE_RULE ->
          Optional.of(Kind.CONFIGURATION_REFUSED);
      case SERVER_FINDING_KIND_UNREADABLE_FILE -> Optional.of(Kind.CANNOT_BE_COPIED);
      case SERVER_FINDING_KIND_WATCHDOG_UNUSABLE -> Optional.of(Kind.WATCHDOG_UNUSABLE);
      case SERVER_FINDING_KIND_CERTIFICATE ->
          finding.getName().equals(node.name())
              ? Optional.of(Kind.CERTIFICATE_EXPIRED)
              : Optional.empty();
      default -> Optional.empty();
    };
  }

  private List<String> listFeatures(ServerInventory found) {
    List<String> features = new ArrayList<>(archives ? List.of("archiving") : List.of());
    for (String name : List.of("ssl", "wal_level", "track_commit_timestamp")) {
      String value = found.getSettingsOrDefault(name, "");
      if (value.equals("on") || value.equals("logical")) {
        features.add(name + " = " + value);
      }
    }
    Stream.of(found.getSettingsOrDefault("shared_preload_libraries", "").split(",", -1))
        .filter(name -> !name.isEmpty())
        .forEach(name -> features.add("the preloaded library " + name));
    return features;
  }
}
