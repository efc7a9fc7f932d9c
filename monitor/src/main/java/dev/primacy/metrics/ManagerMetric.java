package dev.primacy.metrics;

import static dev.primacy.metrics.Metric.Exporter.EVERY_MANAGER;
import static dev.primacy.metrics.Metric.Exporter.LEADING_MANAGER;
import static dev.primacy.metrics.Metric.Kind.COUNTER;
import static dev.primacy.metrics.Metric.Kind.GAUGE;
import static dev.primacy.metrics.Metric.Kind.LATENCY;
import static dev.primacy.metrics.Metric.Kind.PHASE;

import dev.primacy.core.operation.OperationProblem.Kind;
import java.util.List;

/**
 * The metrics that managers export. Each series also has the label {@code manager}, the name of the
 * exporting manager.
 */
public enum ManagerMetric implements Metric {
  ROLE(
      "primacy_manager_role",
      GAUGE,
      EVERY_MANAGER,
      "1 for the manager's current role in the Raft group: leader, follower, candidate or none.",
      "role"),
  CERTIFICATE(
      "primacy_manager_certificate_remaining_seconds",
      GAUGE,
      EVERY_MANAGER,
      "How long the manager's certificate is still valid; negative after its end. No series without"
          + " TLS."),
  RAFT_TERM(
      "primacy_raft_term",
      GAUGE,
      EVERY_MANAGER,
      "Raft's current term, which rises with each election."),
  RAFT_COMMITTED(
      "primacy_raft_committed_index",
      GAUGE,
      EVERY_MANAGER,
      "The highest index of the Raft log that this manager knows to be committed."),
  RAFT_APPLIED(
      "primacy_raft_applied_index",
      GAUGE,
      EVERY_MANAGER,
      "The highest index of the Raft log that this manager has applied to its state."),
  RAFT_COMMIT(
      "primacy_raft_commit_seconds",
      LATENCY,
      EVERY_MANAGER,
      "The time from submitting a Raft entry until its answer: applied, not_leading, refused"
          + " or unknown.",
      "answer"),
  RAFT_MEMBER_SILENT(
      "primacy_raft_member_silent_seconds",
      GAUGE,
      LEADING_MANAGER,
      "How long another manager (peer) has not answered the leader.",
      "peer"),
  NODE_AGENT_UP(
      "primacy_node_agent_up",
      GAUGE,
      EVERY_MANAGER,
      "1 while the node's agent is connected to this manager and has reported recently; 0"
          + " otherwise.",
      "cluster",
      "node"),
  NODE_REPORT_AGE(
      "primacy_node_report_age_seconds",
      GAUGE,
      EVERY_MANAGER,
      "The age of the last report that this manager received from the node's agent; no series"
          + " before the first one.",
      "cluster",
      "node"),
  NODE_LONGEST_SILENCE(
      "primacy_node_longest_silence_seconds",
      GAUGE,
      EVERY_MANAGER,
      "The longest gap between two reports of the node's agent that has ended in the last 5 to 10"
          + " minutes. About 0.5 s is usual. Choose `failover.delay` from it. A gap does not count"
          + " if it lasted over 5 minutes, if the agent restarted, or if this manager stalled.",
      "cluster",
      "node"),
  PRIMARY_REPORT_INTERVAL(
      "primacy_primary_report_interval_seconds",
      PHASE,
      EVERY_MANAGER,
      "The time between two reports of a running primary's agent, as they reach this manager on"
          + " one connection. Up to 0.3 s is usual. After half of `failover.delay`, or 5 s if"
          + " that is shorter, the manager suspects the primary."),
  CONTROLLER_FAILED(
      "primacy_controller_failed",
      GAUGE,
      EVERY_MANAGER,
      "1 if a bug has interrupted this manager's work for the cluster in the last 5 minutes;"
          + " otherwise absent. The work starts again by itself.",
      "cluster"),
  SUBSCRIBERS(
      "primacy_subscribers",
      GAUGE,
      EVERY_MANAGER,
      "How many clients, such as pooler adapters, watch this manager for changes of the primary and the standbys. The manager refuses more than 6,000."),
  POOLERS(
      "primacy_poolers",
      GAUGE,
      EVERY_MANAGER,
      "How many pooler adapters (`primacy pooler`, which points PgBouncer or HAProxy at the primary) report to this manager.",
      "cluster"),
  POOLERS_IN_TROUBLE(
      "primacy_poolers_in_trouble",
      GAUGE,
      EVERY_MANAGER,
      "How many pooler adapters (`primacy pooler`) report that their pooler's clients may not reach the primary.",
      "cluster"),
  PROBE(
      "primacy_probe_seconds",
      LATENCY,
      EVERY_MANAGER,
      "How long this manager's attempts to connect to a suspected primary took, by answer:"
          + " answered, rejected, refused, reset, timed_out or mute (connected, but nothing was"
          + " sent).",
      "cluster",
      "answer"),
  VERDICTS(
      "primacy_verdicts_total",
      COUNTER,
      EVERY_MANAGER,
      "How often this manager changed its verdict on the current primary, by the new verdict.",
      "cluster",
      "verdict"),
  OPERATIONS(
      "primacy_operations_total",
      COUNTER,
      EVERY_MANAGER,
      "Failovers and switchovers that this manager saw end. `verdict` says why the old primary was"
          + " replaced (replaced_on_request for a switchover). `fence` says how it lost the power to"
          + " acknowledge commits: quorum_detached, agent_confirmed, lease_expired, watchdog, host_off,"
          + " operator_override, earlier, self_chosen (it stayed primary) or none (no node was"
          + " chosen). `outcome` is confirmed, aborted or superseded.",
      "cluster",
      "verdict",
      "fence",
      "outcome"),
  OPERATION_PHASE(
      "primacy_operation_phase_seconds",
      PHASE,
      EVERY_MANAGER,
      "How long each phase of a completed failover or switchover took, by the event that ended it:"
          + " begun, candidates_ready, chosen, promoted or first_commit.",
      "cluster",
      "phase"),
  OPERATION(
      "primacy_operation_seconds",
      PHASE,
      EVERY_MANAGER,
      "How long a completed failover or switchover took, by verdict. It begins with the suspicion,"
          + " or with the ordered stop of the old primary. It ends with the new primary's first"
          + " commit that its standbys acknowledged.",
      "cluster",
      "verdict"),
  DIAGNOSTIC(
      "primacy_diagnostic",
      GAUGE,
      LEADING_MANAGER,
      "1 for each problem, and for each warning that needs no inspection; otherwise absent. Its severity is `expected` while only routine work causes it.",
      "cluster",
      "node",
      "code",
      "severity"),
  CLUSTER_EPOCH(
      "primacy_cluster_epoch",
      GAUGE,
      LEADING_MANAGER,
      "The epoch (a number that rises with each change of primary) of the last primary whose promotion was completed; 0 before the first primary.",
      "cluster"),
  CLUSTER_BEGUN_EPOCH(
      "primacy_cluster_begun_epoch",
      GAUGE,
      LEADING_MANAGER,
      "The newest epoch that was begun; higher than the epoch of the last completed promotion while the primary is being"
          + " replaced.",
      "cluster"),
  CLUSTER_PHASE(
      "primacy_cluster_phase",
      GAUGE,
      LEADING_MANAGER,
      "1 for the cluster's current phase: created, bootstrapping, steady, preparing_switchover,"
          + " stopping_primary, choosing_primary, promoting, observing, adopting or following.",
      "cluster",
      "phase"),
  CLUSTER_PRIMARY_UP(
      "primacy_cluster_primary_up",
      GAUGE,
      LEADING_MANAGER,
      "1 while a fully promoted primary accepts writes, as far as the leader knows. 0 while there is"
          + " none, it is being replaced, it does not respond, its disk hangs, new clients fail, or its commits"
          + " wait for standbys. No series in a standby cluster.",
      "cluster"),
  CLUSTER_AVAILABLE(
      "primacy_cluster_available_seconds_total",
      COUNTER,
      EVERY_MANAGER,
      "The time in which a commit would have worked. This counter, like the counters of write downtime and of time without expected commits, rises only while"
          + " the manager is the leader, so take the sum.",
      "cluster"),
  CLUSTER_UNAVAILABLE(
      "primacy_cluster_unavailable_seconds_total",
      COUNTER,
      EVERY_MANAGER,
      "Write downtime: no primary worked, or a commit waited for a second or longer.",
      "cluster"),
  CLUSTER_STANDBY(
      "primacy_cluster_standby_seconds_total",
      COUNTER,
      EVERY_MANAGER,
      "The time in which no commits were expected: in a standby cluster, or before the first primary.",
      "cluster"),
  SITE_LOSS_BYTES(
      "primacy_site_promotion_loss_bytes",
      GAUGE,
      LEADING_MANAGER,
      "How much of the source's known WAL the promotion of a standby cluster would lose; no series if that is unknown.",
      "cluster"),
  SITE_LOSS_SECONDS(
      "primacy_site_promotion_loss_seconds",
      GAUGE,
      LEADING_MANAGER,
      "A standby cluster holds every commit of its source that is older than this; +Inf if that is unknown. It grows while the source does not respond.",
      "cluster"),
  CLUSTER_VERDICT(
      "primacy_cluster_verdict",
      GAUGE,
      LEADING_MANAGER,
      "1 for the current verdict on the primary (docs/reference/detection.md).",
      "cluster",
      "verdict"),
  CLUSTER_WAITING(
      "primacy_cluster_waiting",
      GAUGE,
      LEADING_MANAGER,
      "1 for the reason why the managers take no further action now, as `explain` shows it.",
      "cluster",
      "reason"),
  CLUSTER_EXPECTED_WRITE_GAP(
      "primacy_cluster_expected_write_gap_seconds",
      GAUGE,
      LEADING_MANAGER,
      "How long writes would stop if the primary's host were lost now; +Inf if that is unknown."
          + " No series while no failover is possible, or the primary is not healthy.",
      "cluster"),
  CLUSTER_FAILOVER_DELAY(
      "primacy_cluster_failover_delay_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The configured part of the expected write downtime in a failover: `failover.delay`, or the lease if that is longer. No series while the expected downtime has no series.",
      "cluster"),
  CLUSTER_FAILOVER_POSSIBLE(
      "primacy_cluster_failover_possible",
      GAUGE,
      LEADING_MANAGER,
      "1 while writes would continue by an automatic failover if the primary failed"
          + " now; 0 while they would not, or while a finding of `primacy check` puts that in doubt, such as a wrong replication password. No series while the primary is being replaced.",
      "cluster"),
  CLUSTER_FAILOVERS_LEFT(
      "primacy_cluster_failovers_left",
      GAUGE,
      LEADING_MANAGER,
      "How many more automatic failovers in a row happen without an extra wait. At 0, a failed primary gets up"
          + " to a minute to come back, until `primacy resume` or until a primary lasts 10 minutes.",
      "cluster"),
  CLUSTER_PAUSED(
      "primacy_cluster_paused",
      GAUGE,
      LEADING_MANAGER,
      "1 while the whole cluster is paused, so that there is no failover.",
      "cluster"),
  CLUSTER_BACKUP_AGE(
      "primacy_cluster_backup_age_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The time since the newest backup ended. Absent unless the primary's program `check-backups` names one.",
      "cluster"),
  CLUSTER_BACKUP_VERIFIED_AGE(
      "primacy_cluster_backup_verified_age_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The time since `primacy backup verify` last succeeded. Absent if it never has.",
      "cluster"),
  PAUSE_START(
      "primacy_pause_start_timestamp_seconds",
      GAUGE,
      LEADING_MANAGER,
      "When each present pause began. `node` is empty for the pause of the whole cluster.",
      "cluster",
      "node"),
  PAUSE_END(
      "primacy_pause_end_timestamp_seconds",
      GAUGE,
      LEADING_MANAGER,
      "When each present pause should end; no series for a pause without `--for`.",
      "cluster",
      "node"),
  CLUSTER_POLICY_REQUIRED(
      "primacy_cluster_policy_required_acknowledgements",
      GAUGE,
      LEADING_MANAGER,
      "How many standbys must flush each commit under the policy (W).",
      "cluster"),
  CLUSTER_RULE_REQUIRED(
      "primacy_cluster_rule_required_acknowledgements",
      GAUGE,
      LEADING_MANAGER,
      "How many standbys must currently flush each commit (W). While synchronous_standby_names is being"
          + " changed, this is the lowest value that may be in effect.",
      "cluster"),
  CLUSTER_SYNC_STANDBYS(
      "primacy_cluster_sync_standbys",
      GAUGE,
      LEADING_MANAGER,
      "How many standbys the active synchronous_standby_names lists.",
      "cluster"),
  CLUSTER_SYNC_STANDBYS_STREAMING(
      "primacy_cluster_sync_standbys_streaming",
      GAUGE,
      LEADING_MANAGER,
      "How many standbys in the active synchronous_standby_names stream, as the primary reports."
          + " Below W, every commit waits. No series while no primary reports.",
      "cluster"),
  CLUSTER_COMMIT_WAIT(
      "primacy_cluster_commit_wait_seconds",
      GAUGE,
      LEADING_MANAGER,
      "How long a commit has been waiting for standbys that do not acknowledge it; 0 while commits"
          + " succeed, or wait for less than two seconds. No series while no primary reports.",
      "cluster"),
  CLUSTER_DEGRADED(
      "primacy_cluster_durability_reduced",
      GAUGE,
      LEADING_MANAGER,
      "1 while commits may be acknowledged by fewer standbys than the policy requires; 0"
          + " otherwise.",
      "cluster"),
  CLUSTER_LAST_CONFIRMED(
      "primacy_cluster_last_confirmed_timestamp_seconds",
      GAUGE,
      LEADING_MANAGER,
      "When the last operation of each kind (failover, switchover, reinstatement, site_switchover, site_promotion) was completed, by the wall clock of the manager that was leader then; no series before the first one.",
      "cluster",
      "kind"),
  NODE_STATE(
      "primacy_node_state",
      GAUGE,
      LEADING_MANAGER,
      "1 for each node's current role (primary, standby, unknown) and state, as `status` shows"
          + " them: running, streaming, connecting, detached, rebuilding, silent, down and so on.",
      "cluster",
      "node",
      "role",
      "state"),
  NODE_SYNC_STANDBY(
      "primacy_node_sync_standby",
      GAUGE,
      LEADING_MANAGER,
      "1 if the active synchronous_standby_names lists the node; 0 otherwise.",
      "cluster",
      "node"),
  NODE_REBUILD(
      "primacy_node_rebuild_ordered",
      GAUGE,
      LEADING_MANAGER,
      "1 from the managers' decision to rebuild a standby's data until the standby may stream again; 0"
          + " otherwise.",
      "cluster",
      "node"),
  NODE_LAG_BYTES(
      "primacy_node_lag_bytes",
      GAUGE,
      LEADING_MANAGER,
      "How many bytes of the primary's flushed WAL a connected standby still has to process, by"
          + " stage: write, flush or replay. No series while the standby is stalled or disconnected.",
      "cluster",
      "node",
      "stage"),
  NODE_COMMIT(
      "primacy_node_commit_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The mean commit latency on the primary in the last 10 s, with its wait for standbys; absent while no application writes.",
      "cluster",
      "node"),
  NODE_VOLUME_WRITE(
      "primacy_node_volume_write_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The median latency of a small synced write to one of PostgreSQL's volumes in the last 10 s.",
      "cluster",
      "node",
      "volume"),
  NODE_LINK_TIME(
      "primacy_node_link_round_trip_seconds",
      GAUGE,
      LEADING_MANAGER,
      "The median latency of a TCP handshake with another node in the last 20 s.",
      "cluster",
      "node",
      "peer"),
  NODE_LINK_LOSS(
      "primacy_node_link_loss_ratio",
      GAUGE,
      LEADING_MANAGER,
      "The share of the TCP handshakes with another node that got no answer, from 0 to 1.",
      "cluster",
      "node",
      "peer"),
  NODE_LAG_SECONDS(
      "primacy_node_lag_seconds",
      GAUGE,
      LEADING_MANAGER,
      "How far a connected standby is behind in time, by stage (write, flush or replay), as"
          + " PostgreSQL measures it; 0 while it is idle and caught up.",
      "cluster",
      "node",
      "stage");

  private final String series;
  private final Kind kind;
  private final Exporter exporter;
  private final String meaning;
  // The label names, separated by spaces.
  private final String labels;

  ManagerMetric(String series, Kind kind, Exporter exporter, String meaning, String... labels) {
    this.series = series;
    this.kind = kind;
    this.exporter = exporter;
    this.meaning = meaning;
    this.labels = String.join(" ", labels);
  }

  @Override
  public String seriesName() {
    return series;
  }

  @Override
  public Kind kind() {
    return kind;
  }

  @Override
  public Exporter exporter() {
    return exporter;
  }

  @Override
  public String helpText() {
    return meaning;
  }

  @Override
  public List<String> labels() {
    return labels.isEmpty() ? List.of() : List.of(labels.split(" ", -1));
  }
}
