package dev.primacy.core.reconciliation;

import static dev.primacy.core.reconciliation.AgentMode.MANAGED;
import static dev.primacy.core.reconciliation.AgentMode.OBSERVED;
import static dev.primacy.core.reconciliation.AgentMode.PAUSED;

import dev.primacy.core.effect.LocalEffect;
import java.util.List;

/**
 * The table of what an agent changes, and in which modes. A mode that is not listed refuses. The
 * table in {@code docs/guides/pause.md} is generated from it.
 */
public enum ChangeKind {
  ROLE("starts, restarts, promotes, repoints, rewinds or clones the server", MANAGED),
  SETTINGS("writes settings and pg_hba.conf rules, and reloads the server", MANAGED),
  REPLICATION("terminates sessions or resumes replay, so that replication can go on", MANAGED),
  LOST_CLIENTS("terminates the sessions of lost clients that block other sessions", MANAGED),
  CATALOG(
      "restores its own database, or sets synchronous_commit for all roles or a subscription",
      MANAGED),
  UNLOGGED_TABLES("cleans up and reindexes unlogged tables after a restart", MANAGED),
  ANALYZE("analyzes tables and vacuums TOAST tables after a promotion", MANAGED),
  SLOTS("creates or drops replication slots", MANAGED),
  ARCHIVE("fetches, offers or deletes WAL and history files for the archive", MANAGED),
  ARCHIVER_CLEANUP(
      "restarts the archiver, or terminates its command, if a switchover has interrupted it",
      OBSERVED,
      PAUSED,
      MANAGED),
  WAL_RETENTION("advances its own slots, or drops one that would fill the disk", PAUSED, MANAGED),
  STATE_FILES(
      "writes its own state files, such as timeline IDs and the archiver's progress",
      PAUSED,
      MANAGED),
  TEST_COMMITS("makes test commits and test writes, and verifies backups", PAUSED, MANAGED),
  COMMIT_HOLD(
      "stops the backends whose commits wait for a standby, so that a cancel request cannot end that wait",
      PAUSED,
      MANAGED),
  SHUTDOWN("stops the server cleanly when its host shuts down", PAUSED, MANAGED),
  PAUSE(
      "removes the standby.signal that it keeps on the primary to prevent split brain, and turns recovery_min_apply_delay back on after suspending it",
      PAUSED),
  OWNERSHIP("starts or stops managing the server (primacy adopt, primacy release)", OBSERVED),
  STATE_DIRECTORY(
      "writes to its state directory, which also holds the server's log and certificates",
      OBSERVED,
      PAUSED,
      MANAGED),
  // Every mode allows a fence, because a lease may expire before a restarted agent has read its
  // goal, from which it learns its mode.
  FENCE(
      "fences the server, if its lease expires or the managers demand it",
      OBSERVED,
      PAUSED,
      MANAGED);

  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<AgentMode> modes;

  ChangeKind(String description, AgentMode... modes) {
    this.description = description;
    this.modes = List.of(modes);
  }

  public static ChangeKind of(LocalEffect effect) {
    return switch (effect) {
      case LocalEffect.Stop _ -> FENCE;
      case LocalEffect.StopCleanly _ -> SHUTDOWN;
      case LocalEffect.TakeOver _, LocalEffect.LetGo _ -> OWNERSHIP;
      case LocalEffect.CreateDatabaseCluster _,
          LocalEffect.StartDetached _,
          LocalEffect.Checkpoint _,
          LocalEffect.Drain _,
          LocalEffect.Detach _,
          LocalEffect.Attach _,
          LocalEffect.Promote _,
          LocalEffect.LoadRule _,
          LocalEffect.WriteMarker _,
          LocalEffect.Rewind _,
          LocalEffect.Clone _,
          LocalEffect.OpenDrill _ ->
          ROLE;
    };
  }

  public boolean isAllowedIn(AgentMode mode) {
    return modes.contains(mode);
  }

  /** Describes the change in words that complete a sentence beginning with "the agent". */
  public String description() {
    return description;
  }
}
