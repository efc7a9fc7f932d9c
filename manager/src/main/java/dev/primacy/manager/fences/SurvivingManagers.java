package dev.primacy.manager.fences;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The managers that would still work if the hosts of some nodes were switched off.
 *
 * @param all the size of the group
 */
record SurvivingManagers(List<ManagerId> working, int all) {

  static final long SILENT_MILLIS = 3_000;

  static SurvivingManagers of(
      ManagerId leader, List<LogStatus.Member> members, Collection<NodeSettings> nodes) {
    return new SurvivingManagers(
        members.stream()
            .filter(m ->
                m.id().equals(leader) || m.silentMillis().orElse(Long.MAX_VALUE) < SILENT_MILLIS)
            .filter(m -> nodes.stream().noneMatch(node -> isOnHostOf(node, m)))
            .map(LogStatus.Member::id)
            .toList(),
        members.size());
  }

  /** Compares the addresses as they are written. A loopback address names no host. */
  private static boolean isOnHostOf(NodeSettings node, LogStatus.Member manager) {
    return Stream.of(node.address(), node.replicationAddress())
        .flatMap(address -> Address.parse(address).stream())
        .filter(address -> !address.isLoopback())
        .anyMatch(address ->
            Address.parse(manager.address())
                .filter(own -> own.host().equalsIgnoreCase(address.host()))
                .isPresent());
  }

  boolean areMajority() {
    return working.size() > all / 2;
  }
}
