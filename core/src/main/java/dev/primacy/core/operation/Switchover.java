package dev.primacy.core.operation;

import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.id.NodeId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A request to move a running primary to another node, or to restart it.
 *
 * @param from the primary at the time of the request
 * @param requestedBy the name of the operator, for the audit record
 * @param successor present if the writes move to another site: see {@link Handover#successor}.
 *     Until the primary has stopped, such a request is a restart
 * @param keepsSlots whether the primary may stop only while the target has all failover slots
 * @param fault present if the managers requested the switchover because the primary has this fault.
 *     Such a switchover never prefers the old primary, and becomes a failover if it is slow
 */
public record Switchover(
    NodeId from,
    NodeId to,
    String requestedBy,
    OptionalLong successor,
    boolean keepsSlots,
    Optional<EpochCause> fault) {

  /** How {@code requestedBy} begins if the primary's own agent asks. The node's name follows. */
  public static final String BY_SHUTDOWN = "the shutdown of ";

  public Switchover(NodeId from, NodeId to, String requestedBy) {
    this(from, to, requestedBy, OptionalLong.empty());
  }

  public Switchover(NodeId from, NodeId to, String requestedBy, OptionalLong successor) {
    this(from, to, requestedBy, successor, false, Optional.empty());
  }

  /** Returns the managers' own request to replace a primary that runs, but has this fault. */
  public static Switchover forFault(EpochCause fault, NodeId to) {
    return new Switchover(
        fault.node(),
        to,
        ForcedFailover.BY_MANAGERS,
        OptionalLong.empty(),
        false,
        Optional.of(fault));
  }

  public boolean isForFault() {
    return fault.isPresent();
  }

  /**
   * Whether the primary is only restarted. It is stopped and then preferred in the choice, so a
   * standby takes over if it does not come back.
   */
  public boolean isRestart() {
    return from.equals(to);
  }

  /**
   * Whether the switchover was requested because the primary's host shuts down. The primary's
   * transactions then end anyway.
   */
  public boolean isForShutdown() {
    return requestedBy.equals(BY_SHUTDOWN + from);
  }

  public boolean isToOtherSite() {
    return successor.isPresent();
  }
}
