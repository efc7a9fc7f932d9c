package dev.primacy.cli.output;

import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.Cause;
import dev.primacy.api.v1.Choice;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Completeness;
import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.Count;
import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.FailoverBudget;
import dev.primacy.api.v1.FencingEvidence;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Observation;
import dev.primacy.api.v1.OperationPhase;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Origin;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PhaseTime;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.Ranked;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Standing;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Timeline;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.manager.diagnostics.Diagnostics;
import java.util.List;

/** What managers of an imagined cluster answer: orders, where n2 took over from n1. */
public final class Answers {

  private Answers() {}

  public static StatusResponse status() {
    return StatusResponse.newBuilder()
        .addClusters(cluster())
        .addManagers(manager("m1", ManagerRole.MANAGER_ROLE_FOLLOWER))
        .addManagers(manager("m2", ManagerRole.MANAGER_ROLE_LEADER))
        .addManagers(manager("m3", ManagerRole.MANAGER_ROLE_UNREACHABLE))
        .setAnsweredBy("m2")
        .build();
  }

  public static ClusterStatus cluster() {
    return ClusterStatus.newBuilder()
        .setName("orders")
        .setEpoch(2)
        .setBegunEpoch(2)
        .setPrimary("n2")
        .setFailoverBudget(FailoverBudget.newBuilder().setPrimaryUp(true))
        .setPhase(Phase.PHASE_STEADY)
        .setDurability(
            Durability.newBuilder()
                .setRule("1 of (n1_9 n3_6)")
                .addSyncStandbys("n1")
                .addSyncStandbys("n3")
                .setRequired(1))
        .addNodes(
            node("n1", Role.ROLE_STANDBY, NODE_STATE_STREAMING)
                .setLagBytes(2_097_152)
                .setLagMillis(1_500)
                .setDetails(
                    ServerDetails.newBuilder()
                        .setServerVersion("17.5")
                        .addDisks(disk("data", 5))
                        .addDisks(disk("WAL", 2))))
        .addNodes(node("n2", Role.ROLE_PRIMARY, NODE_STATE_RUNNING))
        .addNodes(
            node("n3", Role.ROLE_STANDBY, NODE_STATE_SILENT)
                .clearLsn()
                .clearTimeline()
                .setTrouble("pg_basebackup failed: no space left")
                .setVerdict(Verdict.VERDICT_UNKNOWN))
        .build();
  }

  private static NodeStatus.Builder node(String name, Role role, NodeState state) {
    return NodeStatus.newBuilder()
        .setName(name)
        .setAddress(name + ".example:5432")
        .setRole(role)
        .setState(state)
        .setTimeline(2)
        .setLsn("16/B374D848")
        .setVerdict(Verdict.VERDICT_HEALTHY);
  }

  private static Disk disk(String content, long freeGigabytes) {
    return Disk.newBuilder()
        .setContent(content)
        .setFreeBytes(freeGigabytes << 30)
        .setTotalBytes(10L << 30)
        .build();
  }

  private static ManagerStatus manager(String id, ManagerRole role) {
    return ManagerStatus.newBuilder()
        .setId(id)
        .setAddress(id + ".example:7400")
        .setRole(role)
        .setVersion(role == ManagerRole.MANAGER_ROLE_UNREACHABLE ? "" : "0.1.0")
        .build();
  }

  public static OperationRecord failover() {
    return OperationRecord.newBuilder()
        .setId(40)
        .setEpoch(2)
        .setOutcome(Outcome.OUTCOME_CONFIRMED)
        .setCause(
            Cause.newBuilder()
                .setNode("n1")
                .setVerdict(Verdict.VERDICT_CRASHED)
                .addEvidence(
                    Observation.newBuilder()
                        .setObserver("agent n1")
                        .setSeen(Seen.SEEN_EXIT_REPORTED)
                        .setMillisAgo(3)))
        .setBegunAtMillis(1_795_380_000_000L)
        .setConfirmedAtMillis(1_795_380_000_400L)
        .setChoice(choice())
        .addPhaseTimes(mark(OperationPhase.OPERATION_PHASE_SUSPECTED, 0))
        .addPhaseTimes(mark(OperationPhase.OPERATION_PHASE_BEGUN, 12))
        .addPhaseTimes(mark(OperationPhase.OPERATION_PHASE_CHOSEN, 95))
        .addPhaseTimes(mark(OperationPhase.OPERATION_PHASE_FIRST_COMMIT, 310))
        .build();
  }

  private static Choice choice() {
    Count count =
        Count.newBuilder().setRule(7).setNeeded(2).addCounted("n2").addCounted("n3").build();
    return Choice.newBuilder()
        .setCandidate("n2")
        .setOrigin(Origin.ORIGIN_PROMOTED)
        .setPosition(position("0/5000060"))
        .addFences(
            FencingEvidence.newBuilder()
                .setEpoch(1)
                .setPrimary("n1")
                .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED)
                .addCounts(count))
        .addCompleteness(
            Completeness.newBuilder()
                .setEpoch(1)
                .setKind(CompletenessKind.COMPLETENESS_KIND_QUORUM_INTACT)
                .setCount(count))
        .addRanking(ranked("n2", "0/5000060", Standing.STANDING_CHOSEN))
        .addRanking(ranked("n3", "0/5000028", Standing.STANDING_BEHIND))
        .addFollowers("n3")
        .setRequired(1)
        .build();
  }

  private static Ranked ranked(String node, String lsn, Standing standing) {
    return Ranked.newBuilder()
        .setNode(node)
        .setPosition(position(lsn))
        .setStanding(standing)
        .build();
  }

  private static Position position(String lsn) {
    return Position.newBuilder()
        .setTimeline(Timeline.newBuilder().setNumber(1))
        .setLsn(lsn)
        .build();
  }

  private static PhaseTime mark(OperationPhase phase, long millis) {
    return PhaseTime.newBuilder().setPhase(phase).setMillis(millis).build();
  }

  public static Topology topology() {
    return Topology.newBuilder()
        .setCluster("orders")
        .setEpoch(2)
        .setBegunEpoch(2)
        .setRevision(44)
        .setPhase(Phase.PHASE_STEADY)
        .setPrimary(
            TopologyPrimary.newBuilder()
                .setNode("n2")
                .setAddress("n2.example:5432")
                .setCertain(true))
        .addNodes(topologyNode("n1", Role.ROLE_STANDBY, true).setLagBytes(176))
        .addNodes(topologyNode("n2", Role.ROLE_PRIMARY, true))
        .addNodes(topologyNode("n3", Role.ROLE_STANDBY, false))
        .build();
  }

  private static TopologyNode.Builder topologyNode(String name, Role role, boolean mayServeReads) {
    return TopologyNode.newBuilder()
        .setName(name)
        .setAddress(name + ".example:5432")
        .setRole(role)
        .setMayServeReads(mayServeReads);
  }

  /** Returns what {@code status} prints of the cluster, while its only manager is healthy. */
  static List<String> printStatus(ClusterStatus cluster) {
    return printStatus(withManager(cluster));
  }

  static List<String> printStatus(StatusResponse facts) {
    return StatusText.format(Diagnostics.addTo(facts, 0), TerminalCapabilities.PLAIN);
  }

  static List<String> printCheck(StatusResponse facts) {
    return Diagnostics.listAll(Diagnostics.addTo(facts, 0)).stream()
        .map(each -> DiagnosticText.formatForCheck(each, TerminalCapabilities.PLAIN))
        .toList();
  }

  static List<String> listProblems(StatusResponse facts) {
    return printCheck(facts).stream().filter(line -> line.startsWith("problem")).toList();
  }

  public static StatusResponse withManager(ClusterStatus cluster) {
    return StatusResponse.newBuilder()
        .addClusters(cluster)
        .addManagers(manager("m1", ManagerRole.MANAGER_ROLE_LEADER))
        .setAnsweredBy("m1")
        .build();
  }
}
