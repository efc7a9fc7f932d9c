package dev.primacy.simulation;

import dev.primacy.core.cluster.RaftLogSafetyRuleSwitches;
import dev.primacy.core.decision.ManagerSafetyRuleSwitches;
import dev.primacy.core.node.AgentSafetyRuleSwitches;
import dev.primacy.core.observation.FailureDetectorSafetyRuleSwitches;
import dev.primacy.simulation.postgres.SimulatedServerSafetyRuleSwitches;

/**
 * The switches for all safety rules of the protocol in one simulated run, grouped by component.
 * Production switches all of them on. Only tests switch one off, to check that the simulator finds
 * the damage.
 */
record ProtocolSafetyRuleSwitches(
    RaftLogSafetyRuleSwitches log,
    FailureDetectorSafetyRuleSwitches detector,
    ManagerSafetyRuleSwitches manager,
    AgentSafetyRuleSwitches node,
    SimulatedServerSafetyRuleSwitches host,
    ShellRules shell) {

  static final ProtocolSafetyRuleSwitches ALL =
      new ProtocolSafetyRuleSwitches(
          RaftLogSafetyRuleSwitches.ALL,
          FailureDetectorSafetyRuleSwitches.ALL,
          ManagerSafetyRuleSwitches.ALL,
          AgentSafetyRuleSwitches.ALL,
          SimulatedServerSafetyRuleSwitches.ALL,
          ShellRules.ALL);

  /**
   * The safety rules that the managers' code around the log keeps. The simulator has its own
   * version of that code.
   *
   * @param inTheTermItWasDecided a command is void if it is committed in another Raft term than the
   *     one in which its leader decided it
   * @param recordWithOrder each order carries the cluster's record that it was derived from
   * @param recoverAfterPledge managers that lost the record recover it from agents only after these
   *     have pledged to obey no older managers
   * @param missingMayKnowMore the record is recovered without some nodes only if these cannot know
   *     anything relevant, or were given up
   */
  record ShellRules(
      boolean inTheTermItWasDecided,
      boolean recordWithOrder,
      boolean recoverAfterPledge,
      boolean missingMayKnowMore) {
    static final ShellRules ALL = new ShellRules(true, true, true, true);
  }
}
