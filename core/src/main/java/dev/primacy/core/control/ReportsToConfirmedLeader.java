package dev.primacy.core.control;

import dev.primacy.core.control.ControllerOutput.Prove;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Remembers which reports of agents arrived before this manager proved, by committing a log entry,
 * that it is still the Raft leader. An agent may attach, promote, rebuild or hold a lease only
 * after such a report.
 */
final class ReportsToConfirmedLeader {

  /**
   * The part of an agent's report that a confirmation covers.
   *
   * @param asked when the agent sent the report, by its own clock
   */
  record Heard(Incarnation incarnation, MonoTime asked) {
    static Heard of(AgentReport report) {
      return new Heard(report.incarnation(), report.asked());
    }
  }

  // Several confirmations may be open at once, so that a Raft commit that hangs does not stop a
  // lease from being renewed.
  private static final int MAX_IN_FLIGHT = 5;

  // By ticket: what had been reported when each open confirmation was submitted.
  private final SortedMap<Long, SortedMap<NodeId, Heard>> submitted = new TreeMap<>();
  private final SortedMap<NodeId, Heard> proven = new TreeMap<>();
  private long ticket;

  /** Forgets everything, because a confirmation counts only in its own Raft term. */
  void forget() {
    submitted.clear();
    proven.clear();
  }

  /**
   * Continues the ticket numbers of {@code earlier}, so that none is used twice. The answer to an
   * old ticket may still arrive, and would otherwise confirm reports that came after its log entry.
   */
  void continueAfter(ReportsToConfirmedLeader earlier) {
    ticket = earlier.ticket;
  }

  /**
   * Returns the next confirmation of leadership to request, if one is due.
   *
   * <p>It is due for a new incarnation of a node. It is also due if the node that needs a lease has
   * asked again since the last confirmation, finished or not.
   */
  Optional<Prove> requestProofIfDue(
      SortedMap<NodeId, Heard> heard, Optional<NodeId> leased, Duration renewal) {
    boolean due =
        submitted.isEmpty()
            ? heard.entrySet().stream().anyMatch(e -> isNew(e.getKey(), e.getValue()))
                || leased.filter(node -> isOlder(proven, heard, node, renewal)).isPresent()
            : submitted.size() < MAX_IN_FLIGHT
                && leased
                    .filter(node -> isOlder(newestSubmitted(), heard, node, renewal))
                    .isPresent();
    if (!due) {
      return Optional.empty();
    }
    submitted.put(++ticket, new TreeMap<>(heard));
    return Optional.of(new Prove(ticket));
  }

  private SortedMap<NodeId, Heard> newestSubmitted() {
    return submitted.lastEntry().getValue();
  }

  private static boolean isOlder(
      SortedMap<NodeId, Heard> known,
      SortedMap<NodeId, Heard> heard,
      NodeId node,
      Duration renewal) {
    Heard last = known.get(node);
    Heard now = heard.get(node);
    return now != null
        && (last == null
            || !last.incarnation().equals(now.incarnation())
            || now.asked().since(last.asked()).compareTo(renewal) >= 0);
  }

  private boolean isNew(NodeId node, Heard heard) {
    return findConfirmedReport(node)
        .filter(p -> p.incarnation().equals(heard.incarnation()))
        .isEmpty();
  }

  /** Marks a confirmation as successful, and with it all that were submitted earlier. */
  void recordProofSuccess(long of) {
    SortedMap<NodeId, Heard> known = submitted.get(of);
    if (known != null) {
      proven.putAll(known);
      submitted.headMap(of + 1).clear();
    }
  }

  void recordProofFailure(long of) {
    submitted.remove(of);
  }

  /** Returns what the node had reported before the last successful confirmation. */
  Optional<Heard> findConfirmedReport(NodeId node) {
    return Optional.ofNullable(proven.get(node));
  }

  /** Whether a confirmation covers the process of the node's agent that was heard last. */
  boolean coversAgent(NodeId node, SortedMap<NodeId, Heard> heard) {
    Heard last = heard.get(node);
    return last != null
        && findConfirmedReport(node)
            .filter(p -> p.incarnation().agent() == last.incarnation().agent())
            .isPresent();
  }
}
