package dev.primacy.core.observation;

import dev.primacy.core.order.Goal;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import java.util.Optional;

/**
 * The newest order and the highest WAL position that were ever reported for one node. They can only
 * grow. So a lower report means that the host was restored from an older copy. Each manager saves
 * them, because otherwise nobody would notice a host that is restored during a total outage.
 *
 * @param accepted the highest order that the agent accepted
 * @param enrolmentIndex identifies, with {@code highestVoidGrant} and {@code rebuilt}, the data to
 *     which {@code end} refers
 * @param end how far the node's WAL reached; empty if nothing was reported for these data
 */
public record NodeHighWaterMark(
    OrderStamp accepted,
    long enrolmentIndex,
    long highestVoidGrant,
    long rebuilt,
    Optional<Position> end) {

  public static final NodeHighWaterMark NOTHING =
      new NodeHighWaterMark(OrderStamp.NONE, 0, 0, 0, Optional.empty());

  boolean isAheadOf(AgentReport report) {
    AgentMemory memory = report.memory();
    // A standby reports less WAL than it has until it has replayed all that is on its disk.
    boolean less =
        isOfSameData(memory)
            && !mayLoseWal(memory)
            && switch (report.server()) {
              case ObservedServer.Standby s -> s.settled() && !holdsEnd(s);
              case ObservedServer.Primary p -> !holdsEnd(p);
              case ObservedServer.Down _,
                  ObservedServer.Absent _,
                  ObservedServer.Unusable _,
                  ObservedServer.Unresponsive _ ->
                  false;
            };
    return less || memory.accepted().isBefore(accepted) || isOlder(memory);
  }

  NodeHighWaterMark withReport(AgentReport report) {
    AgentMemory memory = report.memory();
    if (!memory.enrolled()) {
      return this;
    }
    OrderStamp highest = memory.accepted().isBefore(accepted) ? accepted : memory.accepted();
    if (isOlder(memory)) {
      return new NodeHighWaterMark(highest, enrolmentIndex, highestVoidGrant, rebuilt, end);
    }

    Optional<Position> known = isOfSameData(memory) && !mayLoseWal(memory) ? end : Optional.empty();
    // No position is recorded during a bootstrap. A bootstrap may begin again, and no commit is
    // acknowledged before it has ended.
    boolean further =
        !(memory.goal() instanceof Goal.Bootstrap)
            && !mayLoseWal(memory)
            && (known.isEmpty() || holdsPosition(report.server(), known.get()));
    return new NodeHighWaterMark(
        highest,
        memory.enrolmentIndex(),
        memory.replaced().highestVoidGrant(),
        memory.rebuilt(),
        further ? report.server().findWalEnd().or(() -> known) : known);
  }

  /**
   * Whether the node may report less WAL than before without having been restored. An operator may
   * replace the data of a node that is only observed. A standby cluster drops unreplayed WAL that
   * its source has discarded.
   */
  private static boolean mayLoseWal(AgentMemory memory) {
    return memory.isObserving() || memory.goal().followsOtherSite();
  }

  private boolean isOfSameData(AgentMemory memory) {
    return memory.enrolmentIndex() == enrolmentIndex
        && memory.replaced().highestVoidGrant() == highestVoidGrant
        && memory.rebuilt() == rebuilt;
  }

  private boolean isOlder(AgentMemory memory) {
    return memory.enrolmentIndex() < enrolmentIndex
        || (memory.enrolmentIndex() == enrolmentIndex
            && memory.replaced().highestVoidGrant() < highestVoidGrant);
  }

  private boolean holdsEnd(ObservedServer server) {
    return end.isEmpty() || holdsPosition(server, end.get());
  }

  /**
   * Whether the server's WAL contains {@code wanted}. Comparing LSNs is not enough: restored data
   * may have grown again on another history.
   */
  private static boolean holdsPosition(ObservedServer server, Position wanted) {
    return switch (server) {
      case ObservedServer.Standby s -> s.lineage().holds(s.end(), wanted);
      case ObservedServer.Primary p -> p.lineage().holds(p.walEnd(), wanted);
      case ObservedServer.Down _,
          ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Unresponsive _ ->
          false;
    };
  }
}
