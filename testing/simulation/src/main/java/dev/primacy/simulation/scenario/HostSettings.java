package dev.primacy.simulation.scenario;

import dev.primacy.core.config.PromotionPriority;

/**
 * What an operator has configured on one simulated host.
 *
 * @param zone empty if the host has none
 * @param delayed whether it has a {@code recovery_min_apply_delay}
 */
public record HostSettings(
    String zone, PromotionPriority promotion, boolean acknowledge, boolean delayed) {

  public static HostSettings inZone(String zone) {
    return new HostSettings(zone, PromotionPriority.NEUTRAL, true, false);
  }
}
