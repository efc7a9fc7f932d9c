package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodePrefix.NODE_PREFIX_LABEL;
import static dev.primacy.api.v1.NodePrefix.NODE_PREFIX_SUBJECT;
import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static dev.primacy.api.v1.Severity.SEVERITY_PROBLEM;
import static dev.primacy.api.v1.Severity.SEVERITY_WARNING;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Severity;
import dev.primacy.wire.ApiEnums;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The codes of what the managers find themselves; {@code ServerFindingKind} has the others. Alerts
 * and runbooks rely on these names. The comments become the rows of the reference.
 */
public enum DiagnosticCode {
  // The managers.
  /** The managers have no leader, so there is no failover. */
  NO_LEADER(SEVERITY_PROBLEM),
  /** A manager does not answer. */
  MANAGER_UNREACHABLE(SEVERITY_PROBLEM),
  /** A manager runs, but does not take part in the group. */
  MANAGER_OUTSIDE_GROUP(SEVERITY_PROBLEM),
  /** The disk of a manager's data directory is full, or nearly so. */
  MANAGER_DISK_FULL(SEVERITY_PROBLEM),
  /** Less than a tenth of the disk of a manager's data directory is free. */
  MANAGER_DISK_LOW(SEVERITY_WARNING),
  /** An even number of managers survives no more failures than one less. */
  EVEN_MANAGERS(SEVERITY_PROBLEM),
  /** Primacy was installed after a manager or an adapter had started. */
  NOT_RESTARTED(SEVERITY_WARNING),
  /** The managers lack the record of a cluster whose agents run. */
  RECORD_LOST(SEVERITY_PROBLEM),
  /** A bug has interrupted the manager's work for the cluster. */
  CONTROLLER_FAILED(SEVERITY_PROBLEM),
  /** The certificate of a manager or an agent is overdue for renewal. */
  CERTIFICATE_EXPIRES(SEVERITY_PROBLEM),
  /** The certificate of a connected application or pooler adapter is overdue for renewal. */
  CLIENT_CERTIFICATE_EXPIRES(SEVERITY_PROBLEM),
  /** The certificate that PgBouncer shows, or would load, is unusable or expires soon. */
  POOLER_CERTIFICATE(SEVERITY_PROBLEM),
  /** PgBouncer could not open a new server connection for a role, usually after a new password. */
  POOLER_PASSWORD(SEVERITY_PROBLEM),
  /** All managers take part. */
  MANAGERS_READY(SEVERITY_OK),
  /** No certificate of a manager, an agent or a connected client expires soon. */
  CERTIFICATES_VALID(SEVERITY_OK),

  // Writes.
  /** No primary accepts writes. */
  NO_PRIMARY(SEVERITY_PROBLEM),
  /** The managers cannot tell whether the primary accepts writes, as when its agent is silent. */
  PRIMARY_IN_DOUBT(SEVERITY_PROBLEM),
  /** A second server runs as a primary. */
  UNEXPECTED_PRIMARY(SEVERITY_PROBLEM),
  /** Writes hang, because too few standbys acknowledge them. */
  COMMITS_WAIT(SEVERITY_PROBLEM),
  /** A new client cannot connect to the primary, or cannot commit. */
  NEW_CLIENTS_FAIL(SEVERITY_PROBLEM),
  /** The primary refuses the agent's client probe, so nobody knows whether clients can commit. */
  CLIENT_PROBE_REFUSED(SEVERITY_PROBLEM),
  /** The primary's first client probe has not ended yet. `check` waits 5 s, and then fails. */
  CLIENT_PROBE_PENDING(SEVERITY_WARNING),
  /** A new client cannot connect to a standby. */
  STANDBY_LOGIN_FAILS(SEVERITY_WARNING),
  /** The primary serves, but the managers wait for something. */
  MANAGERS_WAIT(SEVERITY_PROBLEM),
  /** The primary serves, and writes a long checkpoint for a switchover or restart. */
  SWITCHOVER_PENDING(SEVERITY_WARNING),
  /** Commits wait for fewer standbys than configured. */
  DURABILITY_REDUCED(SEVERITY_WARNING),
  /** The primary has not confirmed a changed policy yet. */
  POLICY_PENDING(SEVERITY_WARNING),
  /** The primary runs. */
  PRIMARY_SERVES(SEVERITY_OK),

  // The next failover.
  /** If the primary failed now, writes would not continue. */
  FAILOVER_IMPOSSIBLE(SEVERITY_PROBLEM),
  /** After a failover, commits would wait for a standby that receives no WAL now. */
  FAILOVER_IN_DOUBT(SEVERITY_WARNING),
  /** The managers would lose their majority with the primary's host. */
  MANAGERS_ON_PRIMARY(SEVERITY_PROBLEM),
  /** A failover would wait long for a standby's replay. */
  FAILOVER_SLOW(SEVERITY_PROBLEM),
  /** A failover would wait for a replay of unknown speed. */
  FAILOVER_TIME_UNKNOWN(SEVERITY_WARNING),
  /** After many failovers, the next one waits. */
  FAILOVER_DELAYED(SEVERITY_PROBLEM),
  /** A failover would work now. */
  FAILOVER_READY(SEVERITY_OK),
  /** A watchdog or a fence command is missing, or fails. */
  FENCE_UNUSABLE(SEVERITY_PROBLEM),
  /** A watchdog or a fence command may not help. */
  FENCE_IN_DOUBT(SEVERITY_WARNING),
  /** A watchdog or a fence command is as it should be. */
  FENCE_READY(SEVERITY_OK),

  // Nodes.
  /** A standby could not take over. */
  STANDBY_NOT_READY(SEVERITY_PROBLEM),
  /** A standby that may not be promoted receives no WAL. */
  STANDBY_NOT_STREAMING(SEVERITY_WARNING),
  /** A delayed standby replays its WAL before it connects again. */
  DELAYED_STANDBY_REPLAYS(SEVERITY_WARNING),
  /** A standby's replay is slow or delayed. */
  REPLAY_BEHIND(SEVERITY_WARNING),
  /** A standby's replay is paused. */
  REPLAY_PAUSED(SEVERITY_WARNING),
  /** An action of the agent has failed, or it cannot use its server. */
  NODE_ERROR(SEVERITY_PROBLEM),
  /** An agent gets no orders: it was replaced, is a copy, or has foreign data. */
  AGENT_REFUSED(SEVERITY_WARNING),

  // Pause and adoption.
  /** The cluster or a node is paused. */
  PAUSED(SEVERITY_PROBLEM),
  /** A pause has run out, but cannot end safely. */
  PAUSE_OVERDUE(SEVERITY_PROBLEM),
  /** An agent has not confirmed the pause. */
  PAUSE_UNCONFIRMED(SEVERITY_PROBLEM),
  /** Primacy only observes the cluster, and does not fail over. */
  CLUSTER_OBSERVED(SEVERITY_WARNING),
  /** A node of a managed cluster is only observed. */
  NODE_OBSERVED(SEVERITY_PROBLEM),
  /** A node of an observed cluster does not work. */
  OBSERVED_NODE_NOT_READY(SEVERITY_PROBLEM),
  /** The adoption cannot continue yet. */
  ADOPTION_WAITS(SEVERITY_PROBLEM),
  /** Clients still get the primary from before the release. */
  TOPOLOGY_OUTDATED(SEVERITY_WARNING),

  // Zones.
  /** `synchronous.other_zone` is not in force. */
  ZONE_PROMISE_BROKEN(SEVERITY_PROBLEM),
  /** A node or a manager has no zone. Unless commits need that zone, this is a warning. */
  ZONE_MISSING(SEVERITY_PROBLEM),
  /** The loss of a zone would cost writes, commits or the managers' majority. */
  ZONE_LOSS_HARMFUL(SEVERITY_WARNING),
  /** The cluster would survive the loss of a zone. */
  ZONE_LOSS_HARMLESS(SEVERITY_OK),

  // A second site.
  /** No host of a standby cluster's source answers. */
  SOURCE_UNREACHABLE(SEVERITY_PROBLEM),
  /** A server of the other site has another version, or its login or certificate fails. */
  SOURCE_REFUSES(SEVERITY_PROBLEM),
  /** A server of the other site has another system identifier. */
  SOURCE_FOREIGN(SEVERITY_PROBLEM),
  /** This site takes the writes, and could not follow the other one, as after a major upgrade. */
  OTHER_SITE_UNUSABLE(SEVERITY_WARNING),
  /** Only standbys answer at the source. Perhaps the sites follow each other. */
  SOURCE_WITHOUT_PRIMARY(SEVERITY_PROBLEM),
  /** Several servers of the source take writes. */
  SOURCE_SEVERAL_PRIMARIES(SEVERITY_PROBLEM),
  /** The source would count this site as a synchronous standby. */
  SOURCE_COUNTS_ANY_STANDBY(SEVERITY_PROBLEM),
  /** A node has WAL that the source lacks, and only an operator may discard it. */
  SOURCE_DIVERGED(SEVERITY_PROBLEM),
  /** This site is no standby cluster, and the other site takes writes too. */
  BOTH_SITES_WRITABLE(SEVERITY_PROBLEM),
  /** The other site was promoted, so this one takes no writes. It does not follow yet. */
  SITE_REPLACED(SEVERITY_PROBLEM),
  /** A standby cluster lags too far, could not be promoted, or could not do the source's work. */
  SITE_NOT_READY(SEVERITY_PROBLEM),
  /** A node of a standby cluster serves a drill. */
  SITE_DRILL(SEVERITY_WARNING),
  /** A standby cluster could be promoted, with the stated loss. */
  SITE_READY(SEVERITY_OK),

  // Backups and poolers.
  /** A verification has failed or is overdue. Until the first one is due, this is a warning. */
  BACKUP_NOT_VERIFIED(SEVERITY_PROBLEM),
  /** The age of the newest backup. */
  LAST_BACKUP(SEVERITY_OK),
  /** A backup was verified, or a verification runs. */
  BACKUP_VERIFICATION(SEVERITY_OK),
  /** WAL reaches the archive. */
  ARCHIVER_WORKS(SEVERITY_OK),
  /** The clients of a pooler may not reach the primary. */
  POOLER_ERROR(SEVERITY_PROBLEM),
  /** PgBouncer is too old to spare idle clients when the primary's host is lost. */
  POOLER_OUTDATED(SEVERITY_WARNING),
  /** The readers of a PgBouncer reach no standby, or may stop following the standbys. */
  POOLER_READERS(SEVERITY_WARNING),
  /** The port of a pooler takes no new connections. */
  POOLER_DRAINED(SEVERITY_PROBLEM),
  /** HAProxy lacks a running node, or cannot reach it. Before a switchover, this is a warning. */
  POOLER_NODE_UNREACHABLE(SEVERITY_PROBLEM),
  /** An adapter has been gone for a minute, or fewer run than `check --poolers` demands. */
  POOLER_MISSING(SEVERITY_PROBLEM),
  /** The adapters of these poolers run. */
  POOLERS_READY(SEVERITY_OK),

  // Logical slots.
  /** A change of primary has lost a failover slot, and no operator has dismissed that yet. */
  LOGICAL_SLOT_LOST(SEVERITY_PROBLEM),

  // Found by inspecting the servers.
  /** A host lacks a locale or a library. If all hosts lack it, this is a warning. */
  MISSING_ON_HOST(SEVERITY_PROBLEM),
  /** A standby has another collation version than a database has recorded. */
  COLLATIONS_DIFFER(SEVERITY_WARNING),
  /** The primary has another collation version than a database has recorded. */
  INDEXES_AT_RISK(SEVERITY_PROBLEM),
  /** A standby is unfit, so a failover prefers another. */
  STANDBY_UNFIT(SEVERITY_WARNING),
  /** The primary's volume or network is slow although it does little work. */
  PRIMARY_DEGRADED(SEVERITY_PROBLEM),
  /** A standby's volume or network is slow with little work, or a link is slow or broken. */
  NODE_DEGRADED(SEVERITY_PROBLEM),
  /** A volume or link is slow, and load may be the cause. */
  NODE_SLOW(SEVERITY_WARNING),
  /** A failover would promote an unfit standby. */
  NEXT_PRIMARY_UNFIT(SEVERITY_PROBLEM),
  /** The target of a switchover has a defect. */
  TARGET_HAS_DEFECTS(SEVERITY_WARNING),
  /** A standby differs from the primary, or a site from its source, in settings or pg_hba.conf. */
  SETTINGS_DIFFER(SEVERITY_WARNING),
  /** A standby could not serve the readers of a physical slot. */
  SLOTS_MISSING(SEVERITY_WARNING),
  /** Unlogged tables would be empty on a new primary. */
  UNLOGGED_DATA(SEVERITY_WARNING),
  /** The tags or the policy may keep writes from continuing. */
  WRITES_AT_RISK(SEVERITY_WARNING),
  /** A server could not be inspected. */
  NOT_INSPECTED(SEVERITY_WARNING),

  // Only before a switchover.
  /** A switchover would cancel long transactions. */
  LONG_TRANSACTIONS(SEVERITY_WARNING),
  /** Prepared transactions would keep their locks after a switchover. */
  PREPARED_TRANSACTIONS(SEVERITY_WARNING),
  /** A switchover would abort a base backup, a clone or a rewind. */
  BACKUP_RUNNING(SEVERITY_WARNING),
  /** A switchover would promote a delayed standby. */
  TARGET_DELAYED(SEVERITY_WARNING),
  /** A pooler cannot hide a switchover from all its clients. */
  POOLER_DROPS_CLIENTS(SEVERITY_WARNING),
  /** A pooler cannot hold its clients, which prevents a switchover. */
  POOLER_CANNOT_PAUSE(SEVERITY_PROBLEM);

  private final Severity severity;

  DiagnosticCode(Severity severity) {
    this.severity = severity;
  }

  static Optional<DiagnosticCode> find(Diagnostic diagnostic) {
    return Stream.of(values()).filter(code -> code.matches(diagnostic)).findFirst();
  }

  /** Returns the code as the API and the metrics spell it. */
  public String label() {
    return ApiEnums.toMetricLabel(this);
  }

  /** Creates a diagnostic about the whole cluster, or about all managers. */
  public Diagnostic create(String message, String remedy) {
    return Diagnostic.newBuilder()
        .setCode(label())
        .setSeverity(severity)
        .setMessage(Diagnostics.joinLines(message))
        .setRemedy(remedy)
        .build();
  }

  /** Returns the diagnostic as a warning, for the milder case of a problem. */
  public static Diagnostic toWarning(Diagnostic problem) {
    return problem.toBuilder().setSeverity(SEVERITY_WARNING).build();
  }

  /** Creates a diagnostic about one node, which is never merged with those of other nodes. */
  public Diagnostic createFor(String node, String message, String remedy) {
    return create(message, remedy).toBuilder().addNodes(node).build();
  }

  /**
   * Creates a diagnostic whose message is the node's name and then the predicate. It is merged with
   * those of other nodes.
   */
  public Diagnostic createWithSubject(String node, String predicate, String remedy) {
    return Diagnostics.addNodePrefix(create(predicate, remedy), NODE_PREFIX_SUBJECT, node);
  }

  /** Like {@link #createWithSubject}, but a colon separates the name from a whole sentence. */
  public Diagnostic createWithLabel(String node, String sentence, String remedy) {
    return Diagnostics.addNodePrefix(create(sentence, remedy), NODE_PREFIX_LABEL, node);
  }

  public boolean matches(Diagnostic diagnostic) {
    return diagnostic.getCode().equals(label());
  }

  public boolean isIn(List<Diagnostic> diagnostics) {
    return diagnostics.stream().anyMatch(this::matches);
  }
}
