package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.ratis.WatchedMachine.Application;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All that the members of a group have ever applied or answered. Each command is submitted once.
 */
final class AppliedEntries {

  private final SortedMap<Long, Application> byIndex = new TreeMap<>();
  private final Map<Long, Long> acknowledgedAt = new HashMap<>();
  private final Set<Long> refused = new HashSet<>();
  private final List<String> differences = new ArrayList<>();

  synchronized void onApplied(String member, Application entry) {
    Application first = byIndex.putIfAbsent(entry.index(), entry);
    if (first != null && !first.equals(entry)) {
      differences.add("%s applied %s in place of %s".formatted(member, entry, first));
    }
  }

  void onAnswer(long command, SubmissionResult<Boolean> answer) {
    if (answer instanceof SubmissionResult.Applied<Boolean> applied) {
      onAcknowledged(command, applied.index());
    } else if (!(answer instanceof SubmissionResult.Unknown)) {
      onRefused(command);
    }
  }

  synchronized void onAcknowledged(long command, long index) {
    acknowledgedAt.put(command, index);
  }

  synchronized void onRefused(long command) {
    refused.add(command);
  }

  synchronized int countAcknowledged() {
    return acknowledgedAt.size();
  }

  synchronized void requireNoDifference() {
    assertThat(differences.stream().findFirst()).as("the first entry that differs").isEmpty();
  }

  /**
   * Requires one history, with every acknowledged and no refused command. Returns its last state.
   */
  synchronized long requireOneHistory() {
    requireNoDifference();
    Map<Long, Long> appliedAt = new HashMap<>();
    long state = 0;
    for (Application entry : byIndex.values()) {
      assertThat(entry.before()).as("the state before %s", entry).isEqualTo(state);
      assertThat(appliedAt.put(entry.command(), entry.index())).as("a twin of %s", entry).isNull();
      assertThat(refused.contains(entry.command())).as("%s was refused", entry).isFalse();
      state = entry.computeState();
    }
    acknowledgedAt.forEach((command, index) ->
        assertThat(appliedAt.get(command)).as("the acknowledged %d", command).isEqualTo(index));
    return state;
  }
}
