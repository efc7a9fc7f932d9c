package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Decides when the agent resets one of its own PostgreSQL settings to fit the node's role. */
public record SettingsPlan(Safeguards safeguards)
    implements Plan<SettingsPlan.Facts, SettingsChange> {
  /**
   * @param settings empty unless the server answers; they need not be read in a pause
   * @param signalRemoved whether this agent has removed {@code standby.signal} for a pause
   * @param acknowledges whether the node may be a synchronous standby
   */
  public record Facts(
      Optional<Settings> settings,
      boolean signalRemoved,
      boolean delaySuspended,
      boolean acknowledges) {}

  /**
   * What {@code postgresql.auto.conf} says, and what it should say.
   *
   * @param rule a standby's sentinels, or the settings of a primary's proven durability rule
   * @param mayBeUnloaded whether the server may run with other constants than its file has
   */
  public record Settings(
      Map<String, String> file,
      Map<String, String> constants,
      Map<String, String> rule,
      boolean mayBeUnloaded) {
    boolean fileHas(Map<String, String> wanted) {
      return file.entrySet().containsAll(wanted.entrySet());
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.EACH_TURN;
  }

  @Override
  public List<SettingsChange> decide(Facts facts, Turn turn) {
    List<SettingsChange> changes = new ArrayList<>();
    decideStandbySignal(facts, turn).ifPresent(changes::add);
    // A stopped server must start as a standby, even if an operator starts it. After an interrupted
    // promotion, standby.signal is gone, and the server would continue on the old timeline.
    if (turn.server() instanceof ObservedServer.Down) {
      changes.add(new SettingsChange.PrepareStandbyStart());
    }
    facts.settings().ifPresent(settings -> changes.addAll(listReverts(settings, turn)));
    decideApplyDelay(facts, turn).ifPresent(changes::add);
    return changes;
  }

  /**
   * Removes the primary's {@code standby.signal} during a pause, so that it is still the primary
   * after an operator's {@code pg_ctl restart}. That is safe because no other node is promoted
   * meanwhile. The file is removed only once: an operator may create it again. A restarted agent
   * has forgotten the removal, and restores the file with the next durability rule or stop.
   */
  private static Optional<SettingsChange> decideStandbySignal(Facts facts, Turn turn) {
    if (facts.signalRemoved()) {
      return turn.isPaused()
          ? Optional.empty()
          : Optional.of(new SettingsChange.RestoreStandbySignal());
    }
    return turn.primary().isPresent()
            && turn.goal().equals(new Goal.Paused(Goal.Paused.Serving.WRITES))
        ? Optional.of(new SettingsChange.RemoveStandbySignal())
        : Optional.empty();
  }

  /** Lists the changes that undo edits by hand. The changes that can fail come last. */
  private List<SettingsChange> listReverts(Settings settings, Turn turn) {
    List<SettingsChange> changes = new ArrayList<>();
    Map<String, String> wanted = new TreeMap<>(settings.constants());
    wanted.forEach((name, value) -> {
      String found = settings.file().getOrDefault(name, value);
      if (!found.equals(value)) {
        changes.add(new SettingsChange.Report(name, value, found));
      }
    });
    if (turn.standby().isPresent()) {
      wanted.putAll(settings.rule());
    } else if (!settings.fileHas(settings.rule())) {
      // The rule must be loaded and proven again. Writing it back is not enough, because some
      // processes may have used the changed rule.
      changes.add(new SettingsChange.DropProof());
    }
    // Changed settings are dangerous. For example, a standby that has lost its sentinel rule
    // acknowledges commits if it is promoted by hand.
    if (!settings.fileHas(wanted) && safeguards.isOn(Safeguard.OWNED_SETTINGS_ARE_REVERTED)) {
      changes.add(new SettingsChange.Write(wanted));
    } else if (settings.mayBeUnloaded()) {
      changes.add(new SettingsChange.Reload());
    }
    return changes;
  }

  /**
   * Suspends a standby's {@code recovery_min_apply_delay} while writes may need that standby. The
   * delay is also suspended for the rebuild of a node that may acknowledge commits, because a
   * rewind brings its data up to date anyway.
   */
  private static Optional<SettingsChange> decideApplyDelay(Facts facts, Turn turn) {
    boolean isNeeded =
        turn.goal().suspendsApplyDelay()
            || (turn.goal() instanceof Goal.Rebuild && facts.acknowledges());
    boolean suspends =
        isNeeded && turn.standby().filter(ObservedServer.Standby::delayed).isPresent();
    if (suspends == facts.delaySuspended() || !(turn.answers() || turn.isPaused())) {
      return Optional.empty();
    }
    return Optional.of(
        suspends
            ? new SettingsChange.SuspendApplyDelay()
            : new SettingsChange.RestoreApplyDelay(turn.isPaused()));
  }
}
