package dev.primacy.manager.group;

import dev.primacy.api.v1.PingResponse;
import dev.primacy.consensus.Member;
import dev.primacy.core.id.ManagerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;

/**
 * Decides, from the other managers' answers, whether this manager has lost its place in the Raft
 * group. Either the others have formed a new group, or the group has replaced this manager with a
 * newer incarnation.
 */
final class StaleMembership {

  private StaleMembership() {}

  /**
   * Returns why this manager can no longer take part. Empty unless a majority of all managers says
   * so, because a single manager may itself be out of date.
   *
   * @param peers the answers of all other managers
   */
  static Optional<String> findReason(
      Member self, UUID group, SortedMap<ManagerId, Optional<PingResponse>> peers) {
    int managers = peers.size() + 1;
    List<ManagerId> elsewhere = new ArrayList<>();
    List<ManagerId> without = new ArrayList<>();
    peers.forEach((peer, answer) -> {
      if (answer.filter(a -> !a.getGroup().isEmpty()).isPresent()) {
        PingResponse response = answer.orElseThrow();
        if (!response.getGroup().equals(group.toString())) {
          elsewhere.add(peer);
        } else if (response.getMembersCount() > 0
            && !response.getMembersList().contains(self.peerId())) {
          without.add(peer);
        }
      }
    });
    if (elsewhere.size() * 2 > managers) {
      return Optional.of(
          "%s belong to a group that was formed later".formatted(joinNames(elsewhere)));
    }
    if (without.size() * 2 <= managers) {
      return Optional.empty();
    }
    boolean isReplaced =
        peers.values().stream()
            .flatMap(Optional::stream)
            .flatMap(answer -> answer.getMembersList().stream())
            .anyMatch(member -> member.startsWith(self.id() + "."));
    return Optional.of(
        isReplaced
            ? self.id() + " was replaced by a newer member since this directory was last used"
            : self.id() + " was removed from the group");
  }

  private static String joinNames(List<ManagerId> managers) {
    return String.join(" and ", managers.stream().map(ManagerId::name).toList());
  }
}
