package dev.primacy.core.node;

import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.ObservedServer;

/** What an agent must do with its host's watchdog (decision record 0039). */
public enum WatchdogAction {
  /** The primary acknowledges commits alone, under a lease. */
  ARM,
  /** A process of such a primary may be left, so an armed watchdog stays armed. */
  KEEP,
  /** No process acknowledges commits under a lease, or the agent must leave its host alone. */
  DISARM;

  public static WatchdogAction of(AgentMemory memory, ObservedServer server) {
    if (isRuledOut(memory)) {
      return DISARM;
    }
    return switch (server) {
      case ObservedServer.Primary primary ->
          memory
              .goal()
              .asPrimary()
              .map(goal -> NodeController.hasLoadedSyncRule(goal, primary) ? DISARM : ARM)
              .orElse(KEEP);
      case ObservedServer.Down(boolean attached, _) -> attached ? KEEP : DISARM;
      case ObservedServer.Standby _ -> DISARM;
      // Without the data directory, the agent cannot see which processes still run.
      case ObservedServer.Unresponsive _, ObservedServer.Absent _, ObservedServer.Unusable _ ->
          KEEP;
    };
  }

  /** Whether the goal alone says to disarm: a pause, a release, or a primary without a lease. */
  public static boolean isRuledOut(AgentMemory memory) {
    return memory.isPassive() || memory.goal().asPrimary().filter(g -> !g.needsLease()).isPresent();
  }

  /**
   * Whether the agent may disarm beside a running primary. Its goal must show that the log has a
   * rule without a watchdog. Any other goal says nothing of the log, so the managers may still take
   * the host for reset when the lease has expired.
   */
  public static boolean mayWithdraw(AgentMemory memory) {
    return memory.goal().asPrimary().filter(goal -> goal.watchdog().isEmpty()).isPresent();
  }
}
