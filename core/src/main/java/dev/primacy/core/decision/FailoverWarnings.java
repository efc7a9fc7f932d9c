package dev.primacy.core.decision;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.decision.SwitchoverWarning.Inspected;
import dev.primacy.core.decision.SwitchoverWarning.Kind;
import dev.primacy.core.node.ServerActivity;
import dev.primacy.core.node.ServerInventory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds what applications would lack on a new primary, and which settings put a failover at risk.
 */
public final class FailoverWarnings {

  private static final int MOST_NAMED = 10;

  private final List<SwitchoverWarning> warnings = new ArrayList<>();

  private FailoverWarnings() {}

  /**
   * Returns the running primary, and then each running standby that may be promoted; or no node.
   */
  public static List<NodeId> toInspect(ClusterView view) {
    return view.runningPrimary().isEmpty()
        ? List.of()
        : Stream.concat(
                Stream.of(view.state().reigns().getLast().primary()),
                view.state().nodes().ids().stream()
                    .filter(id -> WriteGap.standby(view, id).isPresent() && !isExcluded(view, id)))
            .toList();
  }

  public static List<SwitchoverWarning> of(
      ClusterView view, Inspected primary, List<Inspected> standbys) {
    FailoverWarnings all = new FailoverWarnings();
    SwitchoverWarning.notInspected(primary).ifPresent(all.warnings::add);
    for (Inspected standby : standbys) {
      SwitchoverWarning.notInspected(standby).ifPresent(all.warnings::add);
      if (primary.found().isPresent() && standby.found().isPresent()) {
        SwitchoverWarning.moving(
            primary.found().get(), standby.node(), standby.found().get(), all.warnings);
      }
    }
    all.warnings.addAll(ofInventories(primary, standbys));
    all.addRisks(view, view.state().reigns().getLast());
    return List.copyOf(all.warnings);
  }

  static List<SwitchoverWarning> ofInventories(Inspected primary, List<Inspected> standbys) {
    FailoverWarnings all = new FailoverWarnings();
    List<Inspected> nodes =
        Stream.concat(Stream.of(primary), standbys.stream())
            .filter(n -> n.found().isPresent())
            .toList();
    nodes.forEach(node -> all.addMissing(node, primary, nodes));
    List<String> unlogged = inventory(primary).unlogged();
    if (!unlogged.isEmpty()) {
      all.add(
          Kind.UNLOGGED_DATA,
          "on a new primary, unlogged tables are empty and unlogged sequences start again: "
              + String.join(", ", unlogged)
              + "; to keep one: alter table NAME set logged");
    }
    standbys.forEach(standby -> all.addDifferences(primary, standby));
    return all.warnings;
  }

  private void addMissing(Inspected node, Inspected primary, List<Inspected> all) {
    List<String> missing = inventory(node).missing();
    if (!missing.isEmpty()) {
      // What no host has is often a leftover, and a change of primary makes nothing worse.
      boolean everywhere =
          inventory(primary).missing().containsAll(missing)
              && all.stream()
                  .map(FailoverWarnings::inventory)
                  .allMatch(other -> !other.complete() || other.missing().containsAll(missing));
      add(
          everywhere ? Kind.MISSING_EVERYWHERE : Kind.MISSING_ON_HOST,
          "%s lacks %s; applications that need this fail there, so install it on that host"
              .formatted(node.node(), some(missing)));
    }
    if (!inventory(node).complete()) {
      add(
          Kind.NOT_INSPECTED,
          "not all databases of %s could be checked in time; try again in a moment"
              .formatted(node.node()));
    }
  }

  private void addDifferences(Inspected primary, Inspected standby) {
    ServerInventory there = inventory(standby);
    inventory(primary)
        .settings()
        .forEach((name, value) -> {
          String other = there.settings().getOrDefault(name, value);
          if (!other.equals(value)) {
            add(
                Kind.SETTINGS_DIFFER,
                "%s is '%s' on %s, but '%s' on the primary %s; make it the same on both hosts"
                    .formatted(name, other, standby.node(), value, primary.node()));
          }
        });
    List<String> rules =
        inventory(primary).clientRules().stream()
            .filter(rule -> !there.clientRules().contains(rule))
            .toList();
    if (!rules.isEmpty() && !there.clientRules().isEmpty()) {
      add(
          Kind.SETTINGS_DIFFER,
          "%s lacks client rules (hba) of the primary %s, so it may refuse its clients: %s"
              .formatted(standby.node(), primary.node(), some(rules)));
    }
  }

  private void addRisks(ClusterView view, Reign reign) {
    for (NodeId id : view.state().nodes().ids()) {
      if (reign.newestRule().rule().names(id) && !PrimaryChoiceResult.mayAcknowledge(view, id)) {
        add(
            Kind.WRITES_AT_RISK,
            id
                + " has acknowledge: false, but commits wait for it until another standby can replace it");
      }
      if (isExcluded(view, id) && !id.equals(reign.primary())) {
        add(
            Kind.WRITES_AT_RISK,
            id
                + " has promotion: must_not, so a failover waits if it alone has received the last WAL;"
                + " prefer_not avoids that");
      }
    }
    if (reign.mayBeAsync() && view.state().policy().lease().isEmpty()) {
      add(
          Kind.WRITES_AT_RISK,
          "commits wait for no standby and there is no lease, so a failover needs an operator if"
              + " the primary's whole host is lost");
    }
  }

  private static boolean isExcluded(ClusterView view, NodeId id) {
    return view.state().nodes().find(id).orElseThrow().settings().promotion()
        == PromotionPriority.MUST_NOT;
  }

  private static ServerInventory inventory(Inspected node) {
    return node.found().map(ServerActivity::inventory).orElse(ServerInventory.EMPTY);
  }

  private static String some(List<String> all) {
    return all.size() <= MOST_NAMED
        ? String.join(", ", all)
        : "%s and %d more"
            .formatted(String.join(", ", all.subList(0, MOST_NAMED)), all.size() - MOST_NAMED);
  }

  private void add(Kind kind, String found) {
    warnings.add(new SwitchoverWarning(kind, found));
  }
}
