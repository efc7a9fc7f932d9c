package dev.primacy.agent.local;

import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;

/**
 * Explains a start that lacks the WAL of the last checkpoint: a former primary exits, and a standby
 * waits for ever. The WAL end is then unknown, so only an operator can have the data replaced.
 */
final class DamagedWal {

  private DamagedWal() {}

  static LocalFacts addTo(LocalFacts facts, DataDirectory directory) {
    boolean failsToStart =
        facts.server() instanceof ObservedServer.Down
            ? facts.trouble().filter(trouble -> trouble.kind().isFailedStep()).isPresent()
            : facts.server().equals(new ObservedServer.Unresponsive("starting"));
    try {
      return failsToStart
          ? directory
              .findDamagedStartSegment()
              .map(name -> facts.withTrouble(Trouble.Kind.EFFECT_FAILED, describe(name)))
              .orElse(facts)
          : facts;
    } catch (IOException e) {
      return facts; // the start fails for that reason too, and reports it
    }
  }

  private static String describe(String segment) {
    return "PostgreSQL cannot start, because the WAL segment %s with its last checkpoint is missing or damaged; while another node is primary, run primacy reinit for this node, which replaces its data"
        .formatted(segment);
  }
}
