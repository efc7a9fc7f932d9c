package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.ReplayPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import java.util.Objects;
import java.util.Set;

/** Reads the facts of the {@link ReplayPlan} from a simulated server, and makes its changes. */
record SimulatedReplay(SimulatedHost host) implements Resource<ReplayPlan.Facts, ReplayPlan.Step> {
  @Override
  public ReplayPlan.Facts read(Turn turn) {
    return new ReplayPlan.Facts(
        switch (Objects.requireNonNull(host.disk()).hold) {
          case PAUSED -> Set.of(ReplayPlan.Obstacle.PAUSE);
          case IN_CONFLICT -> Set.of(ReplayPlan.Obstacle.READER);
          case NONE, BACKLOG, DELAYED, DELAY_SUSPENDED -> Set.of();
        },
        turn.standby().orElseThrow().receiving(),
        host.acknowledges());
  }

  @Override
  public void apply(ReplayPlan.Step step) {
    switch (step) {
      case RESUME -> release(SimulatedReplayBlockReason.PAUSED);
      case TERMINATE_READERS -> release(SimulatedReplayBlockReason.IN_CONFLICT);
      case STOP_FOR_RESTART -> host.killServer();
      case TERMINATE_RESTORE_COMMAND ->
          throw new IllegalStateException("no simulated obstacle needs " + step);
    }
  }

  private void release(SimulatedReplayBlockReason hold) {
    if (Objects.requireNonNull(host.disk()).hold == hold) {
      host.holdReplay(SimulatedReplayBlockReason.NONE);
    }
  }
}
