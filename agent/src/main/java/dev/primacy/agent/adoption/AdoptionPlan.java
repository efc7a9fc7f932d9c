package dev.primacy.agent.adoption;

import dev.primacy.api.v1.AdoptionObstacle;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.core.reconciliation.Gate;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * What an adoption does on this host. Each change comes with its description, so a dry run shows
 * what the real run does. Sentences begin in lower case, and have no full stop and no secret.
 */
public final class AdoptionPlan {
  private final NodeAdoptionPlan.Builder words = NodeAdoptionPlan.newBuilder();
  private final List<Gate.Action<SQLException>> actions = new ArrayList<>();

  /**
   * Adds a change. Changes are made in this order, and only if there is no obstacle. One may be
   * interrupted anywhere, and is then planned and run again.
   */
  public void addChange(String description, Gate.Action<SQLException> action) {
    words.addChanges(description);
    actions.add(action);
  }

  /** Announces a change that the agent's ordinary work makes, once all nodes are ready. */
  public void addLaterChange(String description) {
    words.addChanges(description);
  }

  public void addObstacle(String problem, String remedy) {
    words.addObstacles(AdoptionObstacle.newBuilder().setProblem(problem).setRemedy(remedy));
  }

  public void addChangeAfterRestart(String description) {
    words.addAfterRestart(description);
  }

  public void addNote(String description) {
    words.addNotes(description);
  }

  public NodeAdoptionPlan describe() {
    return words.build();
  }

  private boolean hasObstacles() {
    return words.getObstaclesCount() > 0;
  }

  EffectOutcome execute(Deadline deadline) throws IOException, SQLException {
    if (hasObstacles()) {
      AdoptionObstacle first = words.getObstacles(0);
      return EffectOutcome.failed(first.getProblem() + "; " + first.getRemedy());
    }
    for (Gate.Action<SQLException> action : actions) {
      if (deadline.isCancelled()) {
        return EffectOutcome.failed("the adoption was cancelled");
      }
      action.run();
    }
    return EffectOutcome.DONE;
  }
}
