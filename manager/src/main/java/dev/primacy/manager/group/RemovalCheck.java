package dev.primacy.manager.group;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ManagerId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Decides whether the group would still work without one of its members. */
final class RemovalCheck {

  /** A member that has not answered the leader for this long counts as down. */
  private static final long SILENT_MILLIS = 2_000;

  private RemovalCheck() {}

  /**
   * Returns why the member cannot be removed now; empty if it can.
   *
   * @param status the group as its leader sees it
   */
  static Optional<String> findObstacle(LogStatus status, ManagerId leader, ManagerId leaving) {
    List<LogStatus.Member> rest =
        status.members().stream().filter(m -> !m.id().equals(leaving)).toList();
    if (rest.isEmpty()) {
      return Optional.of(
          leaving + " is the only manager. Add another one first: primacy managers add HOST:PORT");
    }
    List<LogStatus.Member> down =
        rest.stream().filter(m -> !m.id().equals(leader) && !isResponsive(m)).toList();
    return (rest.size() - down.size()) * 2 > rest.size()
        ? Optional.empty()
        : Optional.of(
            "without %s, no majority of the managers would run, because %s %s down. Start or remove %s first"
                .formatted(
                    leaving,
                    down.stream().map(m -> m.id().name()).collect(Collectors.joining(" and ")),
                    down.size() == 1 ? "is" : "are",
                    down.size() == 1 ? "it" : "them"));
  }

  /** Returns the member that should lead if the leader leaves: the one with the longest log. */
  static Optional<ManagerId> chooseSuccessor(LogStatus status, ManagerId leaving) {
    return status.members().stream()
        .filter(m -> !m.id().equals(leaving) && isResponsive(m))
        .max(Comparator.comparingLong(m -> m.matched().orElse(-1)))
        .map(LogStatus.Member::id);
  }

  private static boolean isResponsive(LogStatus.Member member) {
    return member.silentMillis().orElse(Long.MAX_VALUE) < SILENT_MILLIS;
  }
}
