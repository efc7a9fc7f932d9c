package dev.primacy.simulation;

import dev.primacy.simulation.engine.Dice;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws the kinds of faults for one simulated run. It takes only some, because fewer bugs are found
 * when all occur together. It leaves out the combinations that docs/reference/known-gaps.md lists.
 */
final class FaultSelection {

  /** These have a random generator of their own, so that the canaries keep their scenarios. */
  private static final List<SimulatedFault> DRAWN_APART =
      List.of(
          SimulatedFault.FORCED_FAILOVER,
          SimulatedFault.SHUT_PORT,
          SimulatedFault.LOSE_MANAGERS,
          SimulatedFault.LATE_VOLUME,
          SimulatedFault.POWER_CUT,
          SimulatedFault.CHANGE_SETTING,
          SimulatedFault.STREAM_AS_STANDBY,
          SimulatedFault.REMOVE_NODE);

  private static final List<SimulatedFault> DESTRUCTIVE =
      List.of(
          SimulatedFault.LOSE_STATE_FILE,
          SimulatedFault.WIPE_DATA,
          SimulatedFault.REPLACE_HOST,
          SimulatedFault.RESTORE_HOST,
          SimulatedFault.RESTORE_DATA);

  private FaultSelection() {}

  static List<SimulatedFault> draw(Dice dice, long seed, int managers) {
    List<SimulatedFault> some = new ArrayList<>();
    double share = dice.oneOf(List.of(0.15, 0.3, 0.6));
    Dice apart = new Dice(seed ^ 0x5DEECE66DL);
    for (SimulatedFault fault : SimulatedFault.values()) {
      // Managers recognize a restored host only by what they remember of it.
      if (fault != SimulatedFault.RESTORE_AFTER_OUTAGE
          && (DRAWN_APART.contains(fault) ? apart : dice).chance(share)) {
        some.add(fault);
      }
    }
    // If a host is lost and also the data of another one, the rest can mostly prove nothing.
    if (some.contains(SimulatedFault.LOSE_HOST) && dice.chance(0.8)) {
      some.removeAll(DESTRUCTIVE);
    }
    if (some.contains(SimulatedFault.RESTORE_HOST) || some.contains(SimulatedFault.RESTORE_DATA)) {
      some.remove(SimulatedFault.LOSE_MANAGERS);
      some.remove(SimulatedFault.STRAY_ORDER);
    }
    // Only a manager that saw a stranger's acknowledgements, and still runs, can protect them.
    if (managers > 1
        || some.contains(SimulatedFault.CRASH_MANAGER)
        || some.contains(SimulatedFault.LOSE_MANAGERS)) {
      some.remove(SimulatedFault.STREAM_AS_STANDBY);
    }
    return some;
  }
}
