package dev.primacy.agent.adoption;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import java.time.Duration;

/**
 * The second step of an adoption, in which commits wait until a standby streams under its new name.
 * The first round of reconciliation is slow, so it comes afterwards.
 *
 * @param goal the first goal after the adoption
 */
public record AdoptionWriteGap(Goal goal, Deadline latestEnd) {
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(3);

  public AdoptionWriteGap(Goal goal) {
    this(goal, Deadline.after(MAX_WRITE_GAP));
  }

  public boolean isOngoing(ObservedServer server) {
    if (latestEnd.hasPassed()) {
      return false;
    }
    if (goal instanceof Goal.BeStandby wanted && server instanceof ObservedServer.Standby standby) {
      String name = wanted.grant().applicationName();
      return !standby.receiving()
          || standby.upstream().filter(source -> source.applicationName().equals(name)).isEmpty();
    }
    return goal instanceof Goal.BePrimary wanted
        && !wanted.rule().isAsync()
        && server instanceof ObservedServer.Primary primary
        && primary.marker().isBefore(wanted.epoch());
  }
}
