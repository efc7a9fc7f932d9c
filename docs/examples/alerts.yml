# Alert rules for Prometheus. docs/reference/metrics.md explains each alert and what to do.
# The managers decide what is wrong (docs/reference/diagnostics.md). These rules say how long it may last, and how urgent it is.
#
# Only the leading manager exports the metrics of a whole cluster. `max by` keeps an alert stable when another
# manager becomes leader. If one Prometheus watches several groups of managers, add the label that separates them.
groups:
  - name: primacy
    rules:
      - alert: PrimacyNoPrimary
        expr: max by (cluster) (primacy_diagnostic{code="no_primary"}) unless max by (cluster) (primacy_diagnostic{code="commits_wait"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no primary: writes fail"

      - alert: PrimacyPrimaryInDoubt
        expr: max by (cluster) (primacy_diagnostic{code="primary_in_doubt"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the managers cannot tell whether {{ $labels.cluster }} accepts writes, and do not fail over: run primacy check"

      - alert: PrimacyNoLeader
        expr: absent(primacy_manager_role{role="leader"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "the managers have no leader: there is no automatic failover"

      - alert: PrimacyControllerFailed
        expr: max by (cluster) (primacy_controller_failed) == 1
        labels: {severity: critical}
        annotations:
          summary: "a bug has interrupted a manager's work for {{ $labels.cluster }}: a failover may not work"

      - alert: PrimacyCommitsWait
        expr: max by (cluster) (primacy_diagnostic{code="commits_wait"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "commits in {{ $labels.cluster }} hang: too few standbys acknowledge them"

      - alert: PrimacyDurabilityDegraded
        expr: max by (cluster) (primacy_diagnostic{code="durability_reduced"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "commits in {{ $labels.cluster }} wait for fewer standbys than its policy requires"

      - alert: PrimacyUnprotectedWriter
        expr: max by (cluster) (primacy_diagnostic{code="unprotected_writer"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} may lose commits that wait for no standby: run primacy check"

      - alert: PrimacyZonePromiseBroken
        expr: max by (cluster) (primacy_diagnostic{code="zone_promise_broken"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "commits in {{ $labels.cluster }} wait for no other zone, although synchronous.other_zone is set"

      - alert: PrimacyFailover
        expr: time() - max by (cluster) (primacy_cluster_last_confirmed_timestamp_seconds{kind="failover"}) < 900
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} had a failover in the last 15 minutes"

      - alert: PrimacyBackupNotVerified
        expr: max by (cluster) (primacy_diagnostic{code=~"backup_verify_failed|backup_verify_overdue"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may not work: run primacy check"

      - alert: PrimacyUnexpectedPrimary
        expr: max by (cluster) (primacy_diagnostic{code="unexpected_primary"}) unless max by (cluster) (primacy_cluster_paused) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} may have two primaries: run primacy status"

      - alert: PrimacyAdoptionStuck
        expr: max by (cluster) (primacy_diagnostic{code="adoption_waits"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the adoption of {{ $labels.cluster }} does not finish, so there is no failover: run primacy status"

      - alert: PrimacyPauseForgotten
        expr: >-
          time() > (max by (cluster, node) (primacy_pause_end_timestamp_seconds)
          or max by (cluster, node) (primacy_pause_start_timestamp_seconds) + 3600)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} {{ $labels.node }} is still paused: run primacy status"

      - alert: PrimacyFailoverWouldBeSlow
        expr: max by (cluster) (primacy_diagnostic{code=~"failover_slow|failover_time_unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} would stop writes for a long or unknown time: run primacy check"

      - alert: PrimacyNoFailoverPossible
        expr: max by (cluster) (primacy_diagnostic{code=~"failover_impossible|managers_on_primary"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} would have no failover if the primary failed now: run primacy check"

      - alert: PrimacyFailoversUsedUp
        expr: max by (cluster) (primacy_diagnostic{code="failover_delayed"})
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} had many failovers in a row, and the next may wait up to a minute: run primacy history"

      - alert: PrimacyReplicationLag
        expr: max by (cluster, node) (primacy_node_lag_bytes{stage="replay"}) > 256 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind the primary"

      - alert: PrimacyStandbyNotReady
        expr: max by (cluster, node) (primacy_diagnostic{code=~"standby_not_ready|standby_not_streaming|observed_node_not_ready"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} does not stream, or could not take over: run primacy check"

      - alert: PrimacyAgentSilent
        expr: max by (cluster, node) (primacy_node_heard) == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "no manager receives reports from the agent of {{ $labels.node }} in {{ $labels.cluster }}"

      - alert: PrimacyNodeInTrouble
        expr: max by (cluster, node) (primacy_diagnostic{code=~"node_error|role_change_failed"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has a problem: run primacy status to see it"

      - alert: PrimacyDiskFull
        expr: max by (cluster, node) (primacy_diagnostic{code="disk_full"})
        labels: {severity: critical}
        annotations:
          summary: "a disk of {{ $labels.node }} in {{ $labels.cluster }} is full, or nearly so: run primacy check"

      - alert: PrimacyDiskLow
        expr: max by (cluster, node) (primacy_diagnostic{code="disk_low"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a disk of {{ $labels.node }} in {{ $labels.cluster }} has little free space: run primacy check"

      - alert: PrimacyArchiverBehind
        expr: max by (cluster) (primacy_diagnostic{code=~"archiver_fails|archiver_lags|archived_file_differs|archived_file_not_compared"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} does not reach the archive in time: run primacy check"

      - alert: PrimacyRestoreAtRisk
        expr: max by (cluster) (primacy_diagnostic{code=~"archive_not_readable|archive_hole|history_not_archived|foreign_timeline|timeline_clash",severity="problem"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may fail or end early: run primacy check"

      - alert: PrimacyArchiverOff
        expr: max by (cluster, node) (primacy_diagnostic{code="archiver_off",severity="problem"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} archives no WAL as a primary: run primacy check"

      - alert: PrimacyBothSitesWritable
        expr: max by (cluster) (primacy_diagnostic{code="both_sites_writable"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "both sites of {{ $labels.cluster }} take writes: run primacy check"

      - alert: PrimacySourceWithoutPrimary
        expr: max by (cluster) (primacy_diagnostic{code="source_without_primary"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "neither site of {{ $labels.cluster }} seems to take writes: run primacy check"

      - alert: PrimacySiteBehind
        expr: >-
          max by (cluster) (primacy_site_promotion_loss_seconds) > 120
          or max by (cluster) (primacy_site_promotion_loss_bytes) > 256 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "a promotion of the standby cluster {{ $labels.cluster }} would lose many commits: run primacy check"

      - alert: PrimacyProblemRemains
        # Every problem that has no alert of its own, except for a restart that is pending.
        expr: >-
          max by (cluster, code) (primacy_diagnostic{severity="problem",
          code!~"adoption_waits|archive_hole|archive_not_readable|archived_file_differs|archived_file_not_compared|archiver_fails",
          code!~"archiver_lags|archiver_off|backup_verify_failed|backup_verify_overdue|certificate_expires|commits_wait",
          code!~"controller_failed|disk_full|failover_delayed|failover_impossible|failover_slow|foreign_timeline|history_not_archived",
          code!~"manager_outside_group|manager_unreachable|managers_on_primary|no_primary|node_error|observed_node_not_ready",
          code!~"pause_overdue|paused|pooler_error|primary_in_doubt|restart_pending|role_change_failed|both_sites_writable|source_without_primary",
          code!~"standby_not_ready|timeline_clash|unexpected_primary|unprotected_writer|zone_promise_broken"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has the problem {{ $labels.code }}: run primacy check"

      - alert: PrimacyManagerUnreachable
        expr: max by (node) (primacy_diagnostic{code=~"manager_unreachable|manager_outside_group"})
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "manager {{ $labels.node }} does not take part: run primacy managers"

      - alert: PrimacyCloneGivenUp
        expr: primacy_agent_clone_given_up == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has stopped trying to clone the primary"

      - alert: PrimacyCertificateExpires
        expr: max by (cluster, node) (primacy_diagnostic{code="certificate_expires"})
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.node }} expires within 30 days: run primacy check"

      - alert: PrimacyPoolerInTrouble
        expr: max by (cluster) (primacy_diagnostic{code="pooler_error"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a pooler of {{ $labels.cluster }} may not follow the primary: run primacy check to see why"

      - alert: PrimacyPoolerGone
        # min_over_time: an adapter that connects again can count twice for some seconds.
        expr: >-
          max by (cluster) (primacy_poolers)
          < max by (cluster) (max_over_time(min_over_time(primacy_poolers[2m])[1h:1m]))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has fewer adapters of poolers than earlier in the last hour"
