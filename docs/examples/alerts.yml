# Alert rules for Prometheus. docs/reference/metrics.md explains each alert and what to do.
#
# Only the leading manager exports the metrics of a whole cluster. `max by` keeps an alert stable when another
# manager becomes leader. If one Prometheus watches several groups of managers, add the label that separates them.
groups:
  - name: primacy
    rules:
      - alert: PrimacyNoPrimary
        expr: >-
          max by (cluster) (primacy_cluster_primary_up) == 0
          unless max by (cluster) (primacy_cluster_commit_wait_seconds) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no primary: writes fail"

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
        expr: >-
          max by (cluster) (primacy_cluster_commit_wait_seconds) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "commits in {{ $labels.cluster }} hang: too few standbys acknowledge them"

      - alert: PrimacyDurabilityDegraded
        expr: max by (cluster) (primacy_cluster_durability_degraded) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "commits in {{ $labels.cluster }} wait for fewer standbys than its policy requires"

      - alert: PrimacyUnprotectedWriter
        expr: max by (cluster, writer, remedy) (primacy_agent_unprotected_writer)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} may lose commits of {{ $labels.writer }}; {{ $labels.remedy }}"

      - alert: PrimacyZonePromiseBroken
        expr: max by (cluster) (primacy_cluster_zone_promise_broken) == 1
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
        expr: max by (cluster) (primacy_cluster_backup_verify_failed + primacy_cluster_backup_verify_overdue) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may not work: run primacy check"

      - alert: PrimacyUnexpectedPrimary
        expr: max by (cluster) (primacy_node_state{state="unexpected_primary"}) unless max by (cluster) (primacy_cluster_paused) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} may have two primaries: run primacy status"

      - alert: PrimacyAdoptionStuck
        expr: max by (cluster) (primacy_cluster_phase{phase="adopting"})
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
        expr: max by (cluster) (primacy_cluster_expected_write_gap_seconds - primacy_cluster_failover_delay_seconds) > 15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} would stop writes for a long or unknown time: run primacy check"

      - alert: PrimacyNoFailoverPossible
        expr: max by (cluster) (primacy_cluster_failover_possible) == 0 unless max by (cluster) (primacy_cluster_paused) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no standby of {{ $labels.cluster }} could take over if the primary failed now: run primacy check"

      - alert: PrimacyFailoversUsedUp
        expr: max by (cluster) (primacy_cluster_failovers_left) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} had many failovers in a row, and the next may wait up to a minute: run primacy history"

      - alert: PrimacyReplicationLag
        expr: max by (cluster, node) (primacy_node_lag_bytes{stage="replay"}) > 256 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind the primary"

      - alert: PrimacyStandbyNotStreaming
        expr: max by (cluster, node) (primacy_node_state{role="standby",state!="streaming"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} does not stream from the primary"

      - alert: PrimacyAgentSilent
        expr: max by (cluster, node) (primacy_node_heard) == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "no manager receives reports from the agent of {{ $labels.node }} in {{ $labels.cluster }}"

      - alert: PrimacyNodeInTrouble
        expr: primacy_agent_trouble == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has a problem: run primacy status to see it"

      - alert: PrimacyArchiverBehind
        expr: max by (cluster) (primacy_agent_problem{kind=~"archiver_fails|archiver_lags"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} does not reach the archive in time: run primacy check"

      - alert: PrimacyRestoreAtRisk
        expr: >-
          max by (cluster) (primacy_agent_problem{kind=~"archive_not_readable|archive_hole|history_not_archived|foreign_timeline|timeline_clash"})
          unless max by (cluster) (primacy_agent_problem{kind="archiver_fails"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may fail or end early: run primacy check"

      - alert: PrimacyArchiverOff
        expr: max by (cluster, node) (primacy_node_archiver_off) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} archives no WAL as a primary: run primacy check"

      - alert: PrimacyProblemRemains
        expr: max by (cluster, kind) (primacy_agent_problem{kind!~"archiver_.*|archived_file_.*|archive_not_readable|archive_hole|history_not_archived|foreign_timeline|timeline_clash|restart_pending|role_change_failed|unprotected_writer"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has the problem {{ $labels.kind }}: run primacy check"

      - alert: PrimacyManagerUnreachable
        expr: max by (peer) (primacy_raft_member_silent_seconds) > 5
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "the leading manager cannot reach manager {{ $labels.peer }}"

      - alert: PrimacyCloneGivenUp
        expr: primacy_agent_clone_given_up == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has stopped trying to clone the primary"

      - alert: PrimacyCertificateExpires
        expr: >-
          primacy_manager_certificate_remaining_seconds < 30 * 86400
          or primacy_agent_certificate_remaining_seconds < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.manager }}{{ $labels.node }} expires in {{ $value | humanizeDuration }}"

      - alert: PrimacyPoolerInTrouble
        expr: max by (cluster) (primacy_poolers_in_trouble) > 0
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
