package dev.primacy.manager.group;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.LeaveGroupResponse;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Ends a Raft group that can never have a majority again, so that all managers can form a new one.
 *
 * <p>This is allowed only if the loss is certain: all managers answer, and most of them have lost
 * their directories. A silent manager could still complete a majority, unless an operator says that
 * its host is lost.
 */
final class GroupDissolution {

  private final ManagerSettings settings;
  private final PeerManagers peers;
  private final Set<String> lost;

  /**
   * @param lost the managers whose hosts are lost for good, as an operator says
   */
  GroupDissolution(ManagerSettings settings, PeerManagers peers, List<String> lost) {
    this.settings = settings;
    this.peers = peers;
    this.lost = Set.copyOf(lost);
  }

  /**
   * Returns the managers that still have data of the old group.
   *
   * @param member whether this manager is one of them
   * @throws StatusRuntimeException if the group may not be lost, or if the managers could not form
   *     a new one, with what to do instead
   */
  LeaveGroupResponse listRemainingMembers(boolean member) {
    return listRemainingMembers(member, peers.ping());
  }

  LeaveGroupResponse listRemainingMembers(
      boolean member, SortedMap<ManagerId, Optional<PingResponse>> answers) {
    int all = answers.size() + 1;
    requireLostOnesGone(answers);
    answers.keySet().removeIf(manager -> lost.contains(manager.name()));
    answers.forEach((manager, answer) -> {
      if (answer.isEmpty() || isElsewhere(manager, answers)) {
        throw buildSilentManagerRefusal(manager);
      }
      if (answer.get().hasLeader()) {
        throw buildLeaderExistsRefusal(new ManagerId(answer.get().getLeader()));
      }
    });
    List<String> members = new ArrayList<>();
    if (member) {
      members.add(settings.id().name());
    }
    answers.forEach((manager, answer) -> {
      if (hasLog(answer)) {
        members.add(manager.name());
      }
    });
    if (members.size() * 2 > all) {
      throw Refusal.of(
              Reason.NOT_READY,
              ("%s are a majority and will elect a leader; to see it in a few seconds:"
                      + " primacy managers")
                  .formatted(String.join(" and ", members)))
          .toException();
    }
    requireSameLists(answers);
    return LeaveGroupResponse.newBuilder()
        .addAllMembers(members.stream().sorted().toList())
        .build();
  }

  /**
   * Refuses the request if a manager that was declared lost still answers and has its log. A lost
   * manager is not asked to leave, so it could keep the old group alive.
   */
  private void requireLostOnesGone(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    answers.forEach((manager, answer) -> {
      if (lost.contains(manager.name()) && hasLog(answer) && !isElsewhere(manager, answers)) {
        throw Refusal.of(
                Reason.NOT_READY,
                "%s is not lost: it answers, and has the managers' Raft log. Leave it out of --lost-managers, or stop it for good"
                    .formatted(manager))
            .toException();
      }
    });
  }

  private static boolean hasLog(Optional<PingResponse> answer) {
    return answer.filter(response -> !response.getGroup().isEmpty()).isPresent();
  }

  /**
   * Whether this answer comes from the old host of a manager that has moved. The manager on the new
   * host may still have the log.
   */
  private boolean isElsewhere(
      ManagerId manager, SortedMap<ManagerId, Optional<PingResponse>> answers) {
    String answered = peers.others().findAddress(manager).map(Address::toString).orElse("");
    return answers.values().stream()
        .flatMap(Optional::stream)
        .flatMap(response -> response.getAddressesList().stream())
        .anyMatch(known ->
            known.getManager().equals(manager.name()) && !known.getAddress().equals(answered));
  }

  /** All managers that form a new group must list each other, and no others. */
  private void requireSameLists(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    Set<String> founders = new TreeSet<>(Set.of(settings.id().name()));
    answers.keySet().forEach(manager -> founders.add(manager.name()));
    Set<String> wrong = new TreeSet<>();
    Set<String> own =
        settings.peers().stream().map(peer -> peer.id().name()).collect(Collectors.toSet());
    if (!own.equals(founders)) {
      wrong.add(settings.id().name());
    }
    answers.forEach((manager, answer) -> {
      if (!Set.copyOf(answer.orElseThrow().getFoundingList()).equals(founders)) {
        wrong.add(manager.name());
      }
    });
    if (!wrong.isEmpty()) {
      throw Refusal.of(
              Reason.NOT_READY,
              ("the new group will consist of %s, but manager.peers of %s lists other managers."
                      + " Correct the configuration files, restart these managers, and repeat the"
                      + " command")
                  .formatted(String.join(", ", founders), String.join(", ", wrong)))
          .toException();
    }
  }

  private static StatusRuntimeException buildSilentManagerRefusal(ManagerId manager) {
    return Refusal.of(
            Reason.NOT_READY,
            ("%s does not answer, but it may still have the managers' Raft log. Start it, with an empty directory"
                    + " (manager.data_dir) if its data directory is lost. Only if its host is lost for good,"
                    + " repeat the command with --lost-managers %s")
                .formatted(manager, manager))
        .toException();
  }

  static StatusRuntimeException buildLeaderExistsRefusal(ManagerId leader) {
    return Refusal.of(
            Reason.NOT_READY,
            "%s is the leader, so the group works and is not dissolved. To add a lost manager: primacy"
                    .formatted(leader)
                + " managers replace NAME")
        .toException();
  }

  /** Asks all other managers to set aside their data of the group. */
  void askOthersToLeave() {
    peers.others().addresses().keySet().stream()
        .filter(manager -> !lost.contains(manager.name()))
        .forEach(peers::requestLeave);
  }
}
