package dev.primacy.simulation.postgres;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import java.util.List;

/** The value of {@code synchronous_standby_names} on a simulated server, parsed. */
record SimulatedSyncStandbyNames(int required, List<String> names, String text) {

  static final SimulatedSyncStandbyNames EMPTY = new SimulatedSyncStandbyNames(0, List.of(), "");
  static final SimulatedSyncStandbyNames SENTINEL =
      new SimulatedSyncStandbyNames(1, List.of("primacy_none"), DurabilityRule.SENTINEL);

  static SimulatedSyncStandbyNames of(DurabilityRule rule) {
    if (rule.isAsync()) {
      return EMPTY;
    }
    if (rule.syncStandbys().isEmpty()) {
      return SENTINEL;
    }
    List<String> names =
        rule.syncStandbys().stream().map(SyncStandbyGrant::applicationName).toList();
    return new SimulatedSyncStandbyNames(rule.required(), names, rule.formatStandbyNames());
  }

  boolean asksNobody() {
    return names.isEmpty();
  }

  boolean names(String applicationName) {
    return names.contains(applicationName);
  }
}
