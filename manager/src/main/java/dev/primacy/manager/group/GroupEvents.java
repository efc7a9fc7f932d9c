package dev.primacy.manager.group;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ManagerId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Tells once when another manager or the Raft leader is lost, and once when it is back. */
final class GroupEvents {

  // A change is logged only after this many checks in a row agree, so that a flapping connection
  // causes only one event.
  private static final int CHECKS = 3;
  private static final long SILENT_MILLIS = 1500;

  private final Consumer<LogLine> log;
  private final Map<ManagerId, Presence> others = new TreeMap<>();
  private final Presence anyLeader = new Presence();
  private Optional<ManagerId> toldLeader = Optional.empty();

  GroupEvents(Consumer<LogLine> log) {
    this.log = log;
  }

  /**
   * Takes the result of one check: the Raft status, and for each other manager whether a connection
   * to it is open.
   */
  void logChanges(LogStatus status, Map<ManagerId, Boolean> connected) {
    others.keySet().retainAll(connected.keySet());
    connected.forEach((id, isConnected) -> {
      boolean answers =
          isConnected
              && status.members().stream()
                  .noneMatch(m -> m.id().equals(id) && m.silentMillis().orElse(0) > SILENT_MILLIS);
      if (others.computeIfAbsent(id, _ -> new Presence()).confirmChange(answers)) {
        log.accept(
            new LogLine(
                !answers,
                "manager "
                    + id
                    + (answers
                        ? " answers again"
                        : " does not answer; a failover needs a majority of the managers")));
      }
    });
    if (anyLeader.confirmChange(status.leader().isPresent()) && status.leader().isEmpty()) {
      toldLeader = Optional.empty();
      log.accept(
          new LogLine(true, "this manager knows no leader; without one, there is no failover"));
    }
    if (status.leader().isPresent() && !status.leader().equals(toldLeader)) {
      toldLeader = status.leader();
      log.accept(new LogLine(false, "manager " + toldLeader.get() + " is now the leader"));
    }
  }

  private static final class Presence {
    private boolean isPresent = true;
    private int against;

    boolean confirmChange(boolean found) {
      against = found == isPresent ? 0 : against + 1;
      if (against < CHECKS) {
        return false;
      }
      against = 0;
      isPresent = found;
      return true;
    }
  }
}
