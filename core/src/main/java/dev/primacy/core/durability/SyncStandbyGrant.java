package dev.primacy.core.durability;

import dev.primacy.core.id.NodeId;

/**
 * A node's right to count as a synchronous standby, with a unique number. The standby streams with
 * it as {@code application_name}.
 *
 * <p>A durability rule names grants and not nodes, because a node's name outlives its data:
 *
 * <ol>
 *   <li>Under 1 of (b, c), only b flushes a commit. The primary acknowledges it, and fails.
 *   <li>The data of b are replaced by an older copy.
 *   <li>A failover hears from b and c, finds the quorum complete, and loses the commit.
 * </ol>
 *
 * <p>With grants, the rule is 1 of (b_2, c_3). Whenever a node's data are replaced, its agent saves
 * the highest grant number so far, and the node counts for no grant up to it. No node answers for
 * b_2, so the failover waits.
 */
public record SyncStandbyGrant(NodeId node, long number) implements Comparable<SyncStandbyGrant> {

  public SyncStandbyGrant {
    if (number < 1) {
      throw new IllegalArgumentException("grant " + number + " of " + node);
    }
  }

  /**
   * The standby's {@code application_name}, such as {@code n2_17}. It has at most 63 bytes, because
   * PostgreSQL cuts longer names.
   */
  public String applicationName() {
    return node.name() + "_" + number;
  }

  @Override
  public int compareTo(SyncStandbyGrant other) {
    int byNode = node.compareTo(other.node);
    return byNode != 0 ? byNode : Long.compare(number, other.number);
  }

  @Override
  public String toString() {
    return applicationName();
  }
}
