package dev.primacy.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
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
 * among them come last. But if the client is connected through an address that the managers have
 * never named, it may be behind a balancer or NAT, and reach no other. Then such addresses come
 * first.
 */
final class ManagerRotation {

  private static final long QUICK_MILLIS = 100;

  private final List<String> configured;
  private final Set<String> neverNamed;
  private final List<String> managers;
  private final long longestMillis;
  private final Random random;
  private String chosen = "";
  private int next;
  private int failures;
  private int overloads;

  ManagerRotation(List<String> managers, Duration longest, Random random) {
    this.configured = List.copyOf(managers);
    this.managers = new ArrayList<>(managers);
    this.neverNamed = new LinkedHashSet<>(managers);
    this.longestMillis = longest.toMillis();
    this.random = random;
    Collections.shuffle(this.managers, random);
  }

  String next() {
    chosen = managers.get(next);
    next = (next + 1) % managers.size();
    return chosen;
  }

  /**
   * Updates the list of managers with the group's current members, as the manager that was chosen
   * last has reported them.
   *
   * @param all the members' addresses; empty if that manager does not know all of them
   */
  void updateManagers(List<String> all) {
    if (all.isEmpty()) {
      return;
    }
    all.forEach(neverNamed::remove);
    Set<String> order = new LinkedHashSet<>();
    if (neverNamed.contains(chosen)) {
      order.addAll(shuffle(neverNamed));
    }
    order.addAll(shuffle(all));
    order.addAll(configured);
    managers.clear();
    managers.addAll(order);
    next = 0;
  }

  private List<String> shuffle(Collection<String> addresses) {
    List<String> order = new ArrayList<>(addresses);
    Collections.shuffle(order, random);
    if (order.remove(chosen)) {
      // If the current manager fails, all others are tried before it.
      order.add(chosen);
    }
    return order;
  }

  /**
   * Whether two subscriptions may use this address at once. They may if it could be a load
   * balancer, and a whole round of attempts has failed.
   */
  boolean mayShare(String address) {
    return neverNamed.contains(address) && failures >= managers.size();
  }

  boolean hasOthers() {
    return managers.size() > 1;
  }

  /** Resets the backoffs, because the current manager is useful. */
  void resetBackoff() {
    failures = 0;
    overloads = 0;
  }

  /** Doubles the next backoff, because quick attempts would add to a manager's overload. */
  void slowDown() {
    overloads++;
  }

  /**
   * Notes that the current manager is of no use, and returns how long to wait before the next one
   * is asked.
   */
  Duration computeNextBackoff() {
    failures++;
    int rounds = Math.max(overloads, failures / managers.size());
    // The shift is capped so that the value does not overflow. The longest backoff is reached
    // before.
    long most = Math.min(longestMillis, QUICK_MILLIS << Math.min(rounds, 30));
    long least = rounds == 0 ? 0 : most / 2;
    return Duration.ofMillis(least + random.nextLong(most - least + 1));
  }
}
