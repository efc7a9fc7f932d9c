package dev.primacy.manager.group;

import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.id.ManagerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides when managers with empty directories form a new group: only all of them together, and
 * only if they all list the same managers.
 *
 * <p>A manager that is to be added to a group lists members that do not list it. If these members
 * have lost their directories, they must not form a new group with it, because others may still
 * have the log of the old one.
 */
final class GroupFormation {

  private final ManagerId self;
  private final long instance;
  private final Set<String> configured = new TreeSet<>();
  // The newest process instance of each configured manager that waits to form a new group.
  private final SortedMap<String, Long> founders = new TreeMap<>();

  /**
   * @param configured all managers that this one lists, including itself
   * @param instance a number that differs with each start of this process
   */
  GroupFormation(ManagerId self, List<ManagerId> configured, long instance) {
    this.self = self;
    this.instance = instance;
    configured.forEach(id -> this.configured.add(id.name()));
    founders.put(self.name(), instance);
  }

  /** Returns the managers with which this one would form a group, including itself. */
  synchronized Set<String> configured() {
    return configured;
  }

  /** Returns the managers that wait to form a new group. */
  synchronized Set<String> listWaitingManagers() {
    return new TreeSet<>(founders.keySet());
  }

  /**
   * Records that another manager waits to form a new group.
   *
   * @param by its process instance; 0 if it does not wait for that
   */
  synchronized void recordWaitingManager(String manager, long by) {
    if (by != 0 && configured.contains(manager) && !manager.equals(self.name())) {
      founders.put(manager, by);
    }
  }

  /** Returns the process instances that form a new group now; empty if it is not yet possible. */
  synchronized Optional<List<Long>> findFounders(
      SortedMap<ManagerId, Optional<PingResponse>> answers) {
    List<PingResponse> responses = answers.values().stream().flatMap(Optional::stream).toList();
    boolean groupExists = responses.stream().anyMatch(answer -> !answer.getGroup().isEmpty());
    if (!groupExists && founders.size() == configured.size() && areAgreed(responses)) {
      return Optional.of(new ArrayList<>(founders.values()));
    }
    return responses.stream()
        .map(PingResponse::getFoundersList)
        .filter(all -> all.contains(instance))
        .findFirst();
  }

  /** Whether all answering managers list the same founders as this one. */
  private boolean areAgreed(List<PingResponse> responses) {
    return responses.stream()
        .map(PingResponse::getFoundingList)
        .allMatch(listed -> Set.copyOf(listed).equals(configured));
  }
}
