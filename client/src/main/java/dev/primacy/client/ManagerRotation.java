package dev.primacy.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Chooses which manager to ask next, and how long to wait before.
 *
 * <p>Each subscriber uses a random order of its own, so that the subscribers of a lost manager
 * spread over the others. The first round is quick, and then the backoffs double.
 *
 * <p>The managers themselves say which managers there are now. The configured ones that are not
 * among them come last.
 */
final class ManagerRotation {

  private static final long QUICK_MILLIS = 100;

  private final List<String> configured;
  private final List<String> managers;
  private final long longestMillis;
  private final Random random;
  // How many of `managers`, from the first on, are managers of the group as far as is known.
  private int current;
  private int next;
  private int failures;

  ManagerRotation(List<String> managers, Duration longest, Random random) {
    this.configured = List.copyOf(managers);
    this.managers = new ArrayList<>(managers);
    this.current = managers.size();
    this.longestMillis = longest.toMillis();
    this.random = random;
    Collections.shuffle(this.managers, random);
  }

  String next() {
    String manager = managers.get(next);
    next = (next + 1) % managers.size();
    return manager;
  }

  /**
   * Takes the managers that the group has now, from the one that was chosen last.
   *
   * @param all empty if that manager does not know all of them
   */
  void updateManagers(List<String> all) {
    if (all.isEmpty() || Set.copyOf(managers.subList(0, current)).equals(Set.copyOf(all))) {
      return;
    }
    String chosen = managers.get((next + managers.size() - 1) % managers.size());
    List<String> group = new ArrayList<>(all);
    Collections.shuffle(group, random);
    if (group.remove(chosen)) {
      group.add(chosen); // it is the last one to try after it has failed
    }
    managers.clear();
    managers.addAll(group);
    configured.stream().filter(manager -> !group.contains(manager)).forEach(managers::add);
    current = group.size();
    next = 0;
  }

  boolean hasOthers() {
    return managers.size() > 1;
  }

  /** Resets the backoffs, because the current manager is useful. */
  void resetBackoff() {
    failures = 0;
    if (next >= current) {
      next = 0;
    }
  }

  /**
   * Notes that the current manager is of no use, and returns how long to wait before the next one
   * is asked.
   */
  Duration computeNextBackoff() {
    failures++;
    int rounds = failures / managers.size();
    // The shift is capped so that the value does not overflow. The longest backoff is reached
    // before.
    long most = Math.min(longestMillis, QUICK_MILLIS << Math.min(rounds, 30));
    long least = rounds == 0 ? 0 : most / 2;
    return Duration.ofMillis(least + random.nextLong(most - least + 1));
  }
}
