package dev.primacy.core.reconciliation;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The plans that have a single change. Their only fact is whether that change is needed. */
public final class RepairPlan implements Plan<Boolean, RepairPlan.Repair> {
  /** Repairs nothing. It stands in for a plan that does not apply in this turn. */
  public static final RepairPlan NONE = new RepairPlan(ChangeKind.ROLE, _ -> Schedule.NEVER);

  /** Gives the standby leader the {@code restore_command} that the configuration asks for. */
  public static final RepairPlan SOURCE_ARCHIVE =
      new RepairPlan(
          ChangeKind.SETTINGS,
          turn ->
              Schedule.EACH_TURN
                  .onlyIf(turn.goal() instanceof Goal.FollowSource)
                  .onlyIf(turn.standby().flatMap(ObservedServer.Standby::upstream).isPresent()));

  /** Passes a new password to a standby's WAL receiver. */
  public static final RepairPlan PASSWORD_FILE =
      new RepairPlan(
          ChangeKind.SETTINGS,
          turn ->
              Schedule.every(Duration.ofSeconds(1))
                  .onlyIf(turn.standby().isPresent() && !turn.isPaused()));

  /** Deletes the files of an abandoned clone or rewind, but only while the node streams. */
  public static final RepairPlan CLONE_REMAINS =
      new RepairPlan(
          ChangeKind.ROLE,
          turn ->
              Schedule.every(Duration.ofMinutes(1))
                  .onlyIf(turn.goal().followsUpstream())
                  .onlyIf(turn.standby().filter(ObservedServer.Standby::receiving).isPresent()));

  /**
   * Terminates the session that has filled a primary's lock table, but only while commits wait for
   * a standby that has to log in. Sessions whose commits wait would never free their locks.
   */
  public static final RepairPlan LOCK_TABLE =
      new RepairPlan(
          ChangeKind.REPLICATION,
          turn -> Schedule.every(Duration.ofMillis(500)).onlyIf(lacksSyncStandby(turn)));

  /** Terminates a primary's sessions whose clients are silent, if they block other sessions. */
  public static final RepairPlan SILENT_BLOCKERS =
      new RepairPlan(
          ChangeKind.LOST_CLIENTS,
          turn ->
              Schedule.every(Duration.ofSeconds(1))
                  .onlyIf(turn.primary().isPresent() && !turn.isPaused()));

  private static final Duration HOST_SETTINGS_INTERVAL = Duration.ofSeconds(5);
  // After a reload, the next round waits this long, so that each process has loaded the files.
  private static final Duration RELOAD_DELAY = Duration.ofMillis(300);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);
  // How long a standby may fail to answer before it is restarted. A restart repeats the replay
  // since the last restartpoint, so a short stall must not cause a restart.
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_DOUBLINGS = 8;

  /** The change, with the turn in which it was decided. */
  public record Repair(ChangeKind kind, Turn turn) implements Change {}

  private final ChangeKind kind;
  private final Function<Turn, Schedule> schedule;

  private RepairPlan(ChangeKind kind, Function<Turn, Schedule> schedule) {
    this.kind = kind;
    this.schedule = schedule;
  }

  private static boolean lacksSyncStandby(Turn turn) {
    DurabilityRule rule =
        turn.goal().asPrimary().map(Goal.BePrimary::rule).orElse(DurabilityRule.NONE_REQUIRED);
    return turn.server() instanceof ObservedServer.Primary primary
        && rule.syncStandbys().stream()
                .filter(grant -> primary.findWalsender(grant.applicationName()).isPresent())
                .count()
            < rule.required();
  }

  /**
   * Writes this host's settings and client rules, and reloads the server if they have changed.
   *
   * @param isUrgent whether the server is new to the agent, or a known change waits
   * @param reloads how often this plan has reloaded the server
   */
  public static RepairPlan ofHostSettings(boolean isUrgent, int reloads) {
    Schedule schedule =
        isUrgent
            ? Schedule.EACH_TURN.rerunOnChange(reloads)
            : Schedule.every(HOST_SETTINGS_INTERVAL).rerunOnChange(reloads, RELOAD_DELAY);
    return new RepairPlan(ChangeKind.SETTINGS, turn -> schedule.onlyIf(turn.answers()));
  }

  /**
   * Stops a standby that does not answer its agent although it has opened for connections, if its
   * goal is to detach or to change its upstream, as in a failover. The controller then starts it
   * detached. A standby that follows as ordered is left alone, because it may still acknowledge
   * commits. So is a detached one whose replay advances.
   *
   * @param upstream the upstream in its files
   * @param progress a text that changes while it replays
   * @param restarts how often it was restarted since it last answered; each doubles the wait
   */
  public static RepairPlan ofUnresponsiveStandby(
      Optional<ObservedServer.Upstream> upstream, String progress, int restarts) {
    Duration timeout = ANSWER_TIMEOUT.multipliedBy(1L << Math.min(restarts, MAX_DOUBLINGS));
    // Progress counts only without an upstream. With an upstream, replay may advance for ever, and
    // the failover would wait as long.
    String finiteProgress = upstream.isEmpty() ? progress : "";
    return new RepairPlan(
        ChangeKind.ROLE,
        turn -> {
          boolean isStuck =
              turn.server() instanceof ObservedServer.Unresponsive
                  && mustAnswer(upstream, turn.goal());
          return Schedule.every(timeout)
              .rerunOnChange(List.of(isStuck, turn.facts().incarnation(), finiteProgress), timeout)
              .onlyIf(isStuck);
        });
  }

  private static boolean mustAnswer(Optional<ObservedServer.Upstream> upstream, Goal goal) {
    return goal instanceof Goal.BeStandby standby
        ? !upstream.equals(Optional.of(ObservedServer.Upstream.of(standby)))
        : goal.detachesStandby();
  }

  /** Deletes the files that the {@link UnloggedFilesPlan} has released. */
  public static RepairPlan ofUnloggedFiles(Optional<UnloggedFilesPlan.Release> released) {
    return new RepairPlan(
        ChangeKind.UNLOGGED_TABLES,
        _ -> Schedule.every(RETRY_INTERVAL).rerunOnChange(released).onlyIf(released.isPresent()));
  }

  @Override
  public Schedule schedule(Turn turn) {
    return schedule.apply(turn);
  }

  @Override
  public List<Repair> decide(Boolean isNeeded, Turn turn) {
    return isNeeded ? List.of(new Repair(kind, turn)) : List.of();
  }
}
