package dev.primacy.core.evidence;

import dev.primacy.core.id.NodeId;
import java.util.List;

/** Why an epoch was begun: the verdict on the previous primary, with its evidence. */
public record EpochCause(NodeId node, Verdict verdict, List<Observation> evidence) {

  public EpochCause {
    evidence = List.copyOf(evidence);
  }

  /** Whether the server ended without a clean stop, on a host that still runs. */
  public boolean isCrash() {
    return hasEvidence(Observation.Seen.EXIT_REPORTED)
        && !hasEvidence(Observation.Seen.CLEAN_STOP_REPORTED);
  }

  private boolean hasEvidence(Observation.Seen seen) {
    return evidence.stream().anyMatch(observation -> observation.seen() == seen);
  }
}
