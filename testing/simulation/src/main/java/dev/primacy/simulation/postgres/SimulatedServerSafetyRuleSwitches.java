package dev.primacy.simulation.postgres;

/**
 * The switches for the safety rules that a simulated agent keeps when it changes its PostgreSQL
 * server. The production code always keeps all of them, and a common contract test checks both.
 * Only tests switch one off, to check that the simulator finds the damage.
 *
 * @param endReceiver detaching a standby ends its walreceiver process, and not only clears the
 *     setting
 * @param startAsStandby a server that was a primary starts as a standby
 * @param proveLoaded a durability rule counts as loaded only when every walsender and the
 *     checkpointer use it
 * @param neutralHistories history files reserve the lower numbers, so that a promotion begins the
 *     timeline with the number of its epoch
 * @param cleanHistories history files of a failed promotion are deleted before a start
 * @param seeAttached a server counts as dead only when no process is attached to its shared memory
 * @param sentinel a server that starts as a standby has a rule that no standby can satisfy, so that
 *     it acknowledges nothing if it is promoted by hand
 * @param settle a WAL position counts only when all local WAL is replayed
 * @param oneStreamEach a standby's second stream is refused while its first one exists
 * @param markerAcknowledged the epoch marker counts only when it is acknowledged under the loaded
 *     rule
 * @param timelineIds a timeline is identified by an id, and not by its number alone
 * @param commandLine settings on which commits depend are on the command line of the server
 */
public record SimulatedServerSafetyRuleSwitches(
    boolean endReceiver,
    boolean startAsStandby,
    boolean proveLoaded,
    boolean neutralHistories,
    boolean cleanHistories,
    boolean seeAttached,
    boolean sentinel,
    boolean settle,
    boolean oneStreamEach,
    boolean markerAcknowledged,
    boolean timelineIds,
    boolean commandLine) {

  public static final SimulatedServerSafetyRuleSwitches ALL =
      new SimulatedServerSafetyRuleSwitches(
          true, true, true, true, true, true, true, true, true, true, true, true);
}
