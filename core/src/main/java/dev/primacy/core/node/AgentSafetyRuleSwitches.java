package dev.primacy.core.node;

/**
 * The switches for the safety rules that an agent keeps. Production switches all of them on, with
 * {@link #ALL}. Only tests switch one off, to check that the simulator finds the damage.
 *
 * @param refuseOlderOrders the agent refuses every order older than the newest accepted one (I8)
 * @param newbornObeysNothingOld an agent without memory refuses orders issued before it enrolled,
 *     and is not promoted in the epoch in which it enrols
 * @param provenLeader the agent attaches, promotes and rebuilds only for a leader that confirmed
 *     its leadership during this incarnation
 * @param promoteOncePerEpoch the agent saves the attempt before it promotes, and never repeats it
 * @param promoteNotBelowChoice the agent promotes only a server that holds the position recorded by
 *     CHOOSE
 * @param ruleBeforeMarker the agent loads the first durability rule before it writes the epoch
 *     marker
 * @param attachCheck no standby streams under a grant while it holds WAL that is not part of the
 *     primary's history (I16)
 * @param rebuiltForgets a rebuilt node vouches for no grant from before the rebuild
 * @param leaseEnds the agent stops a server that may acknowledge commits alone when its lease
 *     expires
 * @param aloneUnderLease a durability rule without synchronous standbys is loaded only under a
 *     lease, where the goal requires one
 * @param promiseDurable the agent saves its memory before it says or does anything that depends on
 *     it
 * @param lookAfterPromise the agent reads the server's state again after each change of its memory
 *     and each effect, before it decides or reports anything else
 * @param awaitsData the agent waits for a missing data directory, before it treats it as lost
 */
public record AgentSafetyRuleSwitches(
    boolean refuseOlderOrders,
    boolean newbornObeysNothingOld,
    boolean provenLeader,
    boolean promoteOncePerEpoch,
    boolean promoteNotBelowChoice,
    boolean ruleBeforeMarker,
    boolean attachCheck,
    boolean rebuiltForgets,
    boolean leaseEnds,
    boolean aloneUnderLease,
    boolean promiseDurable,
    boolean lookAfterPromise,
    boolean awaitsData) {

  public static final AgentSafetyRuleSwitches ALL =
      new AgentSafetyRuleSwitches(
          true, true, true, true, true, true, true, true, true, true, true, true, true);
}
