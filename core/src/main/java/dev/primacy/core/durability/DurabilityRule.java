package dev.primacy.core.durability;

import static java.util.stream.Collectors.joining;

import dev.primacy.core.id.NodeId;
import java.util.Collection;
import java.util.List;

/**
 * The durability rule: which standbys are synchronous, and how many of them must flush a commit
 * before it is acknowledged.
 *
 * <p>Every failover rests on one inequality. Let the rule name N standbys, of which W must flush
 * each commit. If a failover detaches R of them from the primary, and {@code R + W > N}, then:
 *
 * <ul>
 *   <li>The primary is fenced. It keeps at most N - R standbys, which is less than W. So it can
 *       acknowledge nothing that all detached standbys lack, even if it never learns of the
 *       failover.
 *   <li>No acknowledged commit is missing. The W standbys that flushed it and the R that are
 *       detached cannot all be different. And each standby holds a prefix of the same WAL, so the
 *       detached one with the most WAL holds all that the others hold.
 * </ul>
 *
 * <p>For example, with N = 3:
 *
 * <pre>
 * standby       b    c    d
 * flushed to   90   70   50
 *
 * W = 1: acknowledged up to 90, R = 3. Only b has it all, and any absent standby could be b.
 * W = 2: acknowledged up to 70, R = 2. Each pair includes b or c.
 * W = 3: acknowledged up to 50, R = 1. Any standby will do.
 * </pre>
 *
 * <p>The argument needs standbys that still hold what they flushed ({@link SyncStandbyGrant}), and
 * that follow the same history ({@code MaxWalEndToFollow}). It needs no clock. With W = 0, no R is
 * large enough, and a failover needs other evidence.
 *
 * @param syncStandbys in order of node, each node at most once
 * @param required W; 0 means asynchronous commits, which only an explicit policy allows
 */
public record DurabilityRule(List<SyncStandbyGrant> syncStandbys, int required) {

  /** Asynchronous commits: the only rule whose {@code synchronous_standby_names} is empty. */
  public static final DurabilityRule NONE_REQUIRED = new DurabilityRule(List.of(), 0);

  /**
   * A {@code synchronous_standby_names} that no standby matches: such a server acknowledges
   * nothing.
   */
  public static final String SENTINEL = "ANY 1 (\"primacy_none\")";

  public DurabilityRule {
    syncStandbys = syncStandbys.stream().sorted().toList();
    long nodes = syncStandbys.stream().map(SyncStandbyGrant::node).distinct().count();
    if (required < 0 || nodes != syncStandbys.size()) {
      throw new IllegalArgumentException("ANY " + required + " of " + syncStandbys);
    }
    if (required == 0 && !syncStandbys.isEmpty()) {
      throw new IllegalArgumentException("W = 0 asks nobody, yet names " + syncStandbys);
    }
  }

  public static DurabilityRule anyOf(int required, Collection<SyncStandbyGrant> syncStandbys) {
    return new DurabilityRule(List.copyOf(syncStandbys), required);
  }

  /**
   * How many synchronous standbys a failover must detach: the least R with {@code R + W > N}. This
   * is 0 if the rule names fewer than W, because then it acknowledges nothing.
   */
  public int candidatesNeeded() {
    return Math.max(0, syncStandbys.size() - required + 1);
  }

  public boolean isAsync() {
    return required == 0;
  }

  /**
   * Whether the rule names fewer than W synchronous standbys, so that no commit can be
   * acknowledged.
   */
  public boolean lacksSyncStandbys() {
    return syncStandbys.size() < required;
  }

  public boolean includes(NodeId node) {
    return syncStandbys.stream().anyMatch(a -> a.node().equals(node));
  }

  /**
   * The value of {@code synchronous_standby_names}. With too few synchronous standbys, no commit
   * can ever satisfy it.
   */
  public String formatStandbyNames() {
    if (isAsync()) {
      return "";
    }
    if (syncStandbys.isEmpty()) {
      return SENTINEL;
    }
    return syncStandbys.stream()
        .map(a -> '"' + a.applicationName() + '"')
        .collect(joining(", ", "ANY " + required + " (", ")"));
  }

  @Override
  public String toString() {
    return isAsync()
        ? "nobody"
        : syncStandbys.stream()
            .map(SyncStandbyGrant::toString)
            .collect(joining(" ", required + " of (", ")"));
  }
}
