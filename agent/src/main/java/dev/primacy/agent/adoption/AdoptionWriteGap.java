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
    return switch (goal) {
      case Goal.BeStandby wanted ->
          server instanceof ObservedServer.Standby standby
              && !isStreamingUnder(wanted.grant().applicationName(), standby);
      case Goal.BePrimary wanted ->
          !wanted.rule().isAsync()
              && server instanceof ObservedServer.Primary primary
              && primary.marker().isBefore(wanted.epoch());
      case Goal.Enrol _,
          Goal.Bootstrap _,
          Goal.PrepareSwitchover _,
          Goal.StopPrimary _,
          Goal.PromiseOnly _,
          Goal.Detached _,
          Goal.CatchUp _,
          Goal.Stopped _,
          Goal.Rebuild _,
          Goal.Paused _,
          Goal.Observe _,
          Goal.Adopt _,
          Goal.FollowSource _,
          Goal.FollowStandbyLeader _,
          Goal.Drill _ ->
          false;
    };
  }

  private static boolean isStreamingUnder(String name, ObservedServer.Standby standby) {
    return standby.receiving()
        && standby.upstream().filter(source -> source.applicationName().equals(name)).isPresent();
  }
}
