package dev.primacy.simulation.scenario;

import static dev.primacy.simulation.scenario.ScenarioDraft.tight;
import static dev.primacy.simulation.scenario.SimulatedFault.BLOCK_REPLAY;
import static dev.primacy.simulation.scenario.SimulatedFault.CHANGE_LEADER;
import static dev.primacy.simulation.scenario.SimulatedFault.CHANGE_LEASE;
import static dev.primacy.simulation.scenario.SimulatedFault.CHANGE_SETTING;
import static dev.primacy.simulation.scenario.SimulatedFault.CRASH_AGENT;
import static dev.primacy.simulation.scenario.SimulatedFault.CRASH_MANAGER;
import static dev.primacy.simulation.scenario.SimulatedFault.CUT_FROM_MANAGERS;
import static dev.primacy.simulation.scenario.SimulatedFault.CUT_NODE;
import static dev.primacy.simulation.scenario.SimulatedFault.CUT_ONE_WAY;
import static dev.primacy.simulation.scenario.SimulatedFault.FALSE_SUSPICION;
import static dev.primacy.simulation.scenario.SimulatedFault.FORCED_FAILOVER;
import static dev.primacy.simulation.scenario.SimulatedFault.FREEZE_AGENT;
import static dev.primacy.simulation.scenario.SimulatedFault.FREEZE_SERVER;
import static dev.primacy.simulation.scenario.SimulatedFault.HANG_SHUTDOWN;
import static dev.primacy.simulation.scenario.SimulatedFault.KILL_POSTMASTER;
import static dev.primacy.simulation.scenario.SimulatedFault.KILL_SERVER;
import static dev.primacy.simulation.scenario.SimulatedFault.LATE_VOLUME;
import static dev.primacy.simulation.scenario.SimulatedFault.LOSE_MANAGERS;
import static dev.primacy.simulation.scenario.SimulatedFault.LOSE_STATE_FILE;
import static dev.primacy.simulation.scenario.SimulatedFault.OVERLOAD_SERVER;
import static dev.primacy.simulation.scenario.SimulatedFault.POWER_OFF;
import static dev.primacy.simulation.scenario.SimulatedFault.PROMOTE_BY_HAND;
import static dev.primacy.simulation.scenario.SimulatedFault.REPLACE_HOST;
import static dev.primacy.simulation.scenario.SimulatedFault.RESTORE_DATA;
import static dev.primacy.simulation.scenario.SimulatedFault.RESTORE_HOST;
import static dev.primacy.simulation.scenario.SimulatedFault.STRAY_ORDER;
import static dev.primacy.simulation.scenario.SimulatedFault.STREAM_AS_STANDBY;
import static dev.primacy.simulation.scenario.SimulatedFault.WIPE_DATA;

import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * For each safeguard, the kind of scenario that shows its absence soonest. A wide scenario finds
 * most of them, but some only once in ten thousand seeds. Each of these has mainly the faults
 * against which the safeguard protects.
 */
public final class CanaryWorlds {

  private static final SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> WORLDS = worlds();

  private CanaryWorlds() {}

  public static List<SafeguardSwitch> safeguards() {
    return List.copyOf(WORLDS.keySet());
  }

  public static ScenarioDraft of(SafeguardSwitch safeguard, long seed) {
    LongFunction<ScenarioDraft> world = WORLDS.get(safeguard);
    if (world == null) {
      throw new IllegalArgumentException("no world for " + safeguard);
    }
    return world.apply(seed);
  }

  private static SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds() {
    SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds =
        new TreeMap<>(Comparator.comparing(SafeguardSwitch::name));
    log(worlds);
    detector(worlds);
    manager(worlds);
    nodes(worlds);
    leases(worlds);
    shell(worlds);
    slotsAndShutdowns(worlds);

    host(worlds);
    return worlds;
  }

  private static void log(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(
        Safeguard.COMPARE_AND_SET,
        s ->
            tight(s, CHANGE_LEADER, FALSE_SUSPICION, LOSE_STATE_FILE)
                .managers(3)
                .lateProposals(0.8)
                .unawareForMillis(2000));
    worlds.put(
        Safeguard.ONE_CHOICE_PER_EPOCH,
        s ->
            tight(s, CHANGE_LEADER, FALSE_SUSPICION, KILL_SERVER, CUT_NODE)
                .managers(3)
                .lateProposals(0.8)
                .unawareForMillis(2000));
    worlds.put(
        Safeguard.UNIQUE_GRANTS,
        s -> tight(s, WIPE_DATA, REPLACE_HOST, KILL_SERVER, FALSE_SUSPICION));
    worlds.put(
        Safeguard.FORCE_LASTS_ONE_EPOCH,
        s -> tight(s, FORCED_FAILOVER, FALSE_SUSPICION, POWER_OFF, CUT_NODE, KILL_SERVER));
  }

  private static void shell(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(SimulatedSafeguard.ORDER_CARRIES_RECORD, CanaryWorlds::withLostRaftLog);
    worlds.put(
        SimulatedSafeguard.RECOVERY_FENCES_OLD_MANAGERS,
        s -> withLostRaftLog(s).managers(3).targetedFaults(0.5));
    worlds.put(SimulatedSafeguard.RECOVERY_WAITS_FOR_MISSING_NODES, CanaryWorlds::withLostRaftLog);
  }

  /** The managers lose all their data again and again, while failovers are under way. */
  private static ScenarioDraft withLostRaftLog(long seed) {
    return tight(
        seed, LOSE_MANAGERS, FREEZE_AGENT, CRASH_AGENT, FALSE_SUSPICION, KILL_SERVER, POWER_OFF);
  }

  private static void slotsAndShutdowns(
      SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(
        Safeguard.SLOT_COPY_FOLLOWS_ORIGINAL,
        s -> tight(s, POWER_OFF, FALSE_SUSPICION).keepsWalOnlyForSlots().faultsLastMillis(5000));
    worlds.put(
        Safeguard.HUNG_SHUTDOWN_IS_ENDED, s -> tight(s, HANG_SHUTDOWN).livenessMillis(60_000));
    worlds.put(
        SimulatedSafeguard.DRAIN_ENDS_SESSIONS,
        s -> tight(s, SimulatedFault.SWITCHOVER).required(0));
  }

  /** The fault is in the processes that watch the primary, not in the primary. */
  private static void detector(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(
        Safeguard.ALIVE_IF_ONE_MANAGER_CONNECTS,
        s -> tight(s, FREEZE_AGENT, CRASH_AGENT, CUT_ONE_WAY).managers(3).faultsLastMillis(2000));
    worlds.put(
        Safeguard.ALIVE_IF_STANDBY_RECEIVES,
        s -> tight(s, OVERLOAD_SERVER, FREEZE_AGENT, CUT_FROM_MANAGERS).faultsLastMillis(2000));
    worlds.put(
        Safeguard.ALIVE_IF_STANDBY_CONNECTS,
        s ->
            tight(s, CUT_FROM_MANAGERS, FREEZE_AGENT)
                .commitsEveryMillis(1000)
                .faultsLastMillis(2000));
    worlds.put(
        Safeguard.UNREACHABLE_NEEDS_MAJORITY,
        s ->
            tight(s, CUT_ONE_WAY, CUT_ONE_WAY, OVERLOAD_SERVER, FREEZE_AGENT)
                .managers(3)
                .faultsLastMillis(2000));
  }

  private static void manager(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(
        Safeguard.BARRIER_BEFORE_ACTIVATION,
        s -> tight(s, CUT_ONE_WAY, FREEZE_SERVER, KILL_SERVER, POWER_OFF).degradesAfterMillis(30));
    worlds.put(
        Safeguard.ASYNC_FLOOR,
        s ->
            tight(s, FREEZE_SERVER, CUT_NODE, KILL_SERVER, FALSE_SUSPICION)
                .degradesAfterMillis(20)
                .maxDataLoss(1_000_000));
    worlds.put(
        Safeguard.PROVE_PENDING_RULES,
        s -> tight(s, CUT_ONE_WAY, FREEZE_AGENT, KILL_SERVER, FREEZE_SERVER));
    worlds.put(Safeguard.PROVE_EVERY_EPOCH, CanaryWorlds::everything);
    worlds.put(
        Safeguard.STANDBY_DATA_INTACT,
        s -> tight(s, RESTORE_HOST, RESTORE_DATA, KILL_SERVER, FALSE_SUSPICION));
    worlds.put(
        Safeguard.DETECT_RESTORED_HOST,
        s -> tight(s, RESTORE_HOST, RESTORE_DATA, KILL_SERVER, FALSE_SUSPICION));
    worlds.put(
        Safeguard.PRIMARY_DATA_INTACT,
        s -> tight(s, RESTORE_HOST, RESTORE_DATA, KILL_SERVER, FALSE_SUSPICION));
    worlds.put(
        Safeguard.REINSTATEMENT_NEEDS_MARKER,
        s -> tight(s, FALSE_SUSPICION, FALSE_SUSPICION, FALSE_SUSPICION, POWER_OFF, WIPE_DATA));
    worlds.put(
        Safeguard.UNUSED_GRANT_COUNTS,
        s ->
            tight(s, WIPE_DATA, FALSE_SUSPICION, FALSE_SUSPICION, CUT_NODE, FREEZE_AGENT)
                .livenessMillis(16_000));
    worlds.put(
        Safeguard.STANDBY_HOLDS_ACKNOWLEDGED,
        s -> tight(s, STREAM_AS_STANDBY, FREEZE_SERVER, CUT_ONE_WAY, POWER_OFF));
    worlds.put(Safeguard.DETACH_BEFORE_COUNTING, CanaryWorlds::everything);
    worlds.put(
        Safeguard.REINSTATE_ON_HIGHEST_TIMELINE,
        s ->
            tight(
                    s,
                    CUT_FROM_MANAGERS,
                    CUT_FROM_MANAGERS,
                    FREEZE_AGENT,
                    FALSE_SUSPICION,
                    FALSE_SUSPICION,
                    CUT_NODE)
                .targetedFaults(0.5));
    worlds.put(Safeguard.CHOOSE_HIGHEST_POSITION, CanaryWorlds::everything);
    worlds.put(Safeguard.COMPLETENESS_BEFORE_CHOICE, CanaryWorlds::everything);
    worlds.put(Safeguard.FENCE_BEFORE_CHOICE, CanaryWorlds::unheard);
    // The primary goes on, but nobody hears its agent.
    worlds.put(
        Safeguard.FORCE_NEEDS_PRIMARY_DOWN,
        s ->
            tight(s, FORCED_FAILOVER, CRASH_AGENT, FREEZE_AGENT, CUT_FROM_MANAGERS)
                .targetedFaults(0.2));
    worlds.put(Safeguard.FORCE_RECHECKS_LOSS, CanaryWorlds::ordered);
    worlds.put(Safeguard.WAIT_FOR_LEASE_EXPIRY, CanaryWorlds::alone);
  }

  private static void nodes(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(Safeguard.WAIT_FOR_DATA_DIRECTORY, s -> tight(s, LATE_VOLUME));
    worlds.put(
        Safeguard.REFUSE_OLDER_ORDERS, s -> tight(s, STRAY_ORDER, FALSE_SUSPICION, KILL_SERVER));
    worlds.put(
        Safeguard.REFUSE_ORDERS_BEFORE_ENROLMENT,
        s ->
            tight(s, LOSE_STATE_FILE, STRAY_ORDER, STRAY_ORDER, STRAY_ORDER, FALSE_SUSPICION)
                .targetedFaults(0.2));
    // Faults begin during the bootstrap: a host that is restored to that time starts its old data
    // as a primary.
    worlds.put(
        Safeguard.ORDER_NEEDS_PROVEN_LEADER,
        s -> tight(s, RESTORE_HOST, RESTORE_HOST, KILL_SERVER, FALSE_SUSPICION).setUpMillis(0));
    worlds.put(
        Safeguard.PROMOTE_ONCE_PER_EPOCH,
        s ->
            tight(
                    s,
                    RESTORE_DATA,
                    RESTORE_DATA,
                    RESTORE_DATA,
                    CRASH_AGENT,
                    CUT_FROM_MANAGERS,
                    FALSE_SUSPICION)
                .targetedFaults(0.2));
    worlds.put(
        Safeguard.SAVE_BEFORE_ACTING,
        s -> tight(s, CRASH_AGENT, POWER_OFF, FALSE_SUSPICION, KILL_SERVER, CUT_NODE));
    // An epoch has to begin just while a standby attaches.
    worlds.put(
        Safeguard.OBSERVE_AFTER_CHANGE,
        s ->
            tight(s, FALSE_SUSPICION, FALSE_SUSPICION, CUT_NODE)
                .actsInMillis(5)
                .targetedFaults(0.5));
  }

  private static void leases(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(Safeguard.STOP_AT_LEASE_EXPIRY, CanaryWorlds::alone);
    worlds.put(Safeguard.ASYNC_RULE_NEEDS_LEASE, CanaryWorlds::alone);
    worlds.put(Safeguard.LEASE_KNOWN_TO_PRIMARY, CanaryWorlds::changingLeases);
    worlds.put(
        Safeguard.WAIT_FOR_LONGEST_LEASE,
        s ->
            tight(s, CHANGE_LEASE, CHANGE_LEASE, CHANGE_LEASE, CHANGE_LEASE, CUT_NODE)
                .required(0)
                .maxDataLoss(1_000_000)
                .leaseMillis(600)
                .targetedFaults(0)
                .faultsLastMillis(6000));
    worlds.put(Safeguard.LEASE_BEFORE_ITS_ORDER, CanaryWorlds::changingLeases);
  }

  /** The lease changes, also while the primary is cut off and cannot learn of it. */
  private static ScenarioDraft changingLeases(long seed) {
    return tight(
            seed,
            CHANGE_LEASE,
            CHANGE_LEASE,
            CHANGE_LEASE,
            CUT_NODE,
            CHANGE_LEADER,
            FALSE_SUSPICION)
        .required(0)
        .maxDataLoss(1_000_000)
        .faultsLastMillis(2000);
  }

  /**
   * Only the primary acknowledges commits, under short leases, and it is cut off again and again.
   */
  private static ScenarioDraft alone(long seed) {
    return tight(
            seed,
            CUT_FROM_MANAGERS,
            CUT_NODE,
            CUT_NODE,
            CHANGE_LEADER,
            FALSE_SUSPICION,
            CRASH_MANAGER)
        .required(0)
        .maxDataLoss(1_000_000)
        .leaseMillis(200)
        .faultsLastMillis(2000);
  }

  private static void host(SortedMap<SafeguardSwitch, LongFunction<ScenarioDraft>> worlds) {
    worlds.put(
        SimulatedSafeguard.DETACH_ENDS_WAL_RECEIVER,
        s -> tight(s, BLOCK_REPLAY, BLOCK_REPLAY, FALSE_SUSPICION, CUT_FROM_MANAGERS, KILL_SERVER));
    worlds.put(
        SimulatedSafeguard.START_AS_STANDBY,
        s -> tight(s, KILL_SERVER, FALSE_SUSPICION, CUT_NODE, CUT_ONE_WAY));
    worlds.put(
        SimulatedSafeguard.PROVE_RULE_LOADED,
        s ->
            tight(s, CUT_ONE_WAY, KILL_SERVER, FREEZE_SERVER)
                .reloadsInMillis(60)
                .degradesAfterMillis(30));
    worlds.put(Safeguard.SKIP_ORDERED_TIMELINES, CanaryWorlds::lostPromotions);
    worlds.put(Safeguard.SKIP_ARCHIVED_TIMELINES, s -> lostPromotions(s).withArchive());
    worlds.put(
        SimulatedSafeguard.ARCHIVE_SKIPPED_TIMELINES,
        s -> lostPromotions(s).withArchive().livenessMillis(16_000));
    worlds.put(SimulatedSafeguard.SKIPPED_HISTORY_IS_EXACT, s -> lostPromotions(s).withArchive());
    // A server that cannot start again loses no data, but never recovers.
    worlds.put(
        SimulatedSafeguard.DELETE_STALE_HISTORY_FILES,
        s ->
            tight(s, CRASH_AGENT, CRASH_AGENT, KILL_SERVER, FALSE_SUSPICION)
                .livenessMillis(10_000));
    worlds.put(
        SimulatedSafeguard.SETTINGS_ON_COMMAND_LINE,
        s -> tight(s, CHANGE_SETTING, CUT_NODE, POWER_OFF));
    worlds.put(
        SimulatedSafeguard.DEAD_NEEDS_NO_PROCESSES, s -> tight(s, KILL_POSTMASTER).required(0));
    worlds.put(
        SimulatedSafeguard.SENTINEL_RULE_ON_STANDBY,
        s ->
            tight(s, KILL_SERVER, KILL_SERVER, PROMOTE_BY_HAND, CUT_FROM_MANAGERS)
                .required(0)
                .maxDataLoss(1_000_000));
    worlds.put(
        SimulatedSafeguard.TIMELINE_IDS,
        s ->
            tight(
                s, PROMOTE_BY_HAND, PROMOTE_BY_HAND, CUT_FROM_MANAGERS, KILL_SERVER, FREEZE_AGENT));
    // Managers that remember a standby's last position do not accept a lower one.
    worlds.put(
        SimulatedSafeguard.REPLAY_BEFORE_COUNTING,
        s -> tight(s, POWER_OFF, BLOCK_REPLAY, KILL_SERVER, CRASH_MANAGER).forgetfulManagers());
    worlds.put(SimulatedSafeguard.MARKER_NEEDS_ACKNOWLEDGEMENT, CanaryWorlds::everything);
    worlds.put(
        SimulatedSafeguard.ONE_STREAM_PER_STANDBY,
        s ->
            tight(s, POWER_OFF, CUT_NODE, KILL_SERVER)
                .required(2)
                .senderTimeoutMillis(20_000)
                .faultsLastMillis(400));
  }

  private static ScenarioDraft lostPromotions(long seed) {
    return tight(seed, KILL_SERVER, FALSE_SUSPICION, CUT_NODE);
  }

  /** No server fails, but the managers receive no reports. */
  private static ScenarioDraft unheard(long seed) {
    return tight(
        seed, FALSE_SUSPICION, FALSE_SUSPICION, FREEZE_AGENT, CUT_FROM_MANAGERS, KILL_SERVER);
  }

  /** Operators order failovers while synchronous standbys are missing. */
  private static ScenarioDraft ordered(long seed) {
    return tight(
        seed,
        FORCED_FAILOVER,
        FORCED_FAILOVER,
        POWER_OFF,
        CUT_NODE,
        CUT_FROM_MANAGERS,
        FREEZE_AGENT,
        CRASH_AGENT,
        KILL_SERVER);
  }

  private static ScenarioDraft everything(long seed) {
    return tight(
        seed,
        KILL_SERVER,
        POWER_OFF,
        CUT_NODE,
        FALSE_SUSPICION,
        FREEZE_SERVER,
        CRASH_AGENT,
        FREEZE_AGENT,
        LOSE_STATE_FILE,
        WIPE_DATA);
  }
}
