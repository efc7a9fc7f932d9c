package dev.primacy.agent.adoption;

import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;

/** One subject of an adoption that concerns the host, whether its server runs or not. */
@FunctionalInterface
public interface HostStep {
  /** Adds what is still to do. It only reads; the changes are actions in the plan. */
  void addToPlan(LocalServerSettings config, AdoptionPlan plan) throws IOException;
}
