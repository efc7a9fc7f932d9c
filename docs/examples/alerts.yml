# Alert rules for Prometheus. docs/guides/monitoring.md shows how to install them, with links to your copy of the site.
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
          runbook_url: "file:///usr/share/primacy/docs/runbooks/writes.md#no-primary"

      - alert: PrimacyPrimaryInDoubt
        # During a pause, an operator may have stopped the agent.
        expr: >-
          max by (cluster) (primacy_diagnostic{code=~"primary_in_doubt|client_probe_refused"})
          unless (max by (cluster) (primacy_cluster_paused) == 1 and min by (cluster) (primacy_node_agent_up) == 0)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the managers cannot tell whether {{ $labels.cluster }} accepts writes, and do not fail over: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/writes.md#the-primary-is-in-doubt"

      - alert: PrimacyNoLeader
        expr: absent(primacy_manager_role{role="leader"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "the managers have no leader: there is no automatic failover"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/managers.md#no-leader"

      - alert: PrimacyControllerFailed
        expr: max by (cluster) (primacy_controller_failed) == 1
        labels: {severity: critical}
        annotations:
          summary: "a bug has interrupted a manager's work for {{ $labels.cluster }}: a failover may not work"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/managers.md#a-bug-interrupts-a-manager"

      - alert: PrimacyCommitsWait
        expr: max by (cluster) (primacy_diagnostic{code="commits_wait"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "commits in {{ $labels.cluster }} hang: too few standbys acknowledge them"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/writes.md#commits-wait"

      - alert: PrimacyNewClientsFail
        expr: max by (cluster) (primacy_diagnostic{code="new_clients_fail"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "a new client of {{ $labels.cluster }} cannot connect or commit: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/writes.md#new-clients-fail"

      - alert: PrimacyPrimaryDegraded
        expr: max by (cluster) (primacy_diagnostic{code="primary_degraded"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the primary of {{ $labels.cluster }} has a degraded disk or network, and no standby has taken over: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/nodes.md#a-node-is-slow-or-degraded"

      - alert: PrimacyNodeSlow
        expr: max by (cluster) (primacy_diagnostic{code=~"node_degraded|node_slow"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a disk or the network of {{ $labels.cluster }} is slow: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/nodes.md#a-node-is-slow-or-degraded"

      - alert: PrimacyDurabilityReduced
        expr: max by (cluster) (primacy_diagnostic{code="durability_reduced"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "commits in {{ $labels.cluster }} wait for fewer synchronous standbys than configured"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#commits-have-fewer-copies"

      - alert: PrimacyUnprotectedWriter
        expr: max by (cluster) (primacy_diagnostic{code="unprotected_writer"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} may lose commits that wait for no standby: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#a-writer-waits-for-no-standby"

      - alert: PrimacyZonePromiseBroken
        expr: max by (cluster) (primacy_diagnostic{code="zone_promise_broken"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "commits in {{ $labels.cluster }} wait for no standby in another zone, although synchronous.other_zone is set"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#a-zone-is-a-risk"

      - alert: PrimacyFailover
        # The label `at` makes each failover an alert of its own.
        expr: count_values by (cluster) ("at", floor(max by (cluster) (primacy_cluster_last_confirmed_timestamp_seconds{kind="failover"})) > time() - 900)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} had a failover in the last 15 minutes"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#a-failover-has-happened"

      - alert: PrimacyBackupMissing
        expr: max by (cluster) (primacy_diagnostic{code="backup_missing",severity="problem"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a backup of {{ $labels.cluster }} has failed or did not run: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/archive.md#a-backup-is-missing"

      - alert: PrimacyBackupNotVerified
        expr: max by (cluster) (primacy_diagnostic{code="backup_not_verified",severity="problem"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may not work: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/archive.md#no-backup-is-verified"

      - alert: PrimacyUnexpectedPrimary
        expr: max by (cluster) (primacy_diagnostic{code="unexpected_primary"}) unless max by (cluster) (primacy_cluster_paused) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} may have two primaries (split brain): run primacy status"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/writes.md#two-primaries"

      - alert: PrimacyAdoptionStuck
        expr: max by (cluster) (primacy_diagnostic{code="adoption_waits"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the adoption of {{ $labels.cluster }} does not finish, so there is no failover: run primacy status"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/pause.md#a-cluster-or-node-is-only-observed"

      - alert: PrimacyPauseForgotten
        expr: >-
          time() > (max by (cluster, node) (primacy_pause_end_timestamp_seconds)
          or max by (cluster, node) (primacy_pause_start_timestamp_seconds) + 3600)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} {{ $labels.node }} is still paused: run primacy status"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/pause.md#a-pause-goes-on"

      - alert: PrimacyFailoverWouldBeSlow
        expr: max by (cluster) (primacy_diagnostic{code=~"failover_slow|failover_time_unknown", severity!="expected"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a failover of {{ $labels.cluster }} would stop writes for a long or unknown time: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/standbys.md#replay-is-behind"

      - alert: PrimacyNoFailoverPossible
        expr: max by (cluster) (primacy_diagnostic{code=~"failover_impossible|failover_in_doubt|managers_on_primary", severity!="expected"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} may stop accepting writes if the primary fails now: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#no-failover-is-possible"

      - alert: PrimacyNoSpareDuringWork
        # If the work stalls, or another node fails, the severity is no longer "expected", and the alert above fires.
        expr: max by (cluster) (primacy_diagnostic{code=~"failover_impossible|failover_in_doubt|managers_on_primary", severity="expected"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} cannot fail over while a standby rejoins or is paused: primacy status shows how long that lasts"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#no-failover-is-possible"

      - alert: PrimacyFailoversUsedUp
        expr: max by (cluster) (primacy_diagnostic{code="failover_delayed"})
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} had many failovers in a row, and the next may wait up to a minute: run primacy history"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/failover.md#many-failovers-in-a-row"

      - alert: PrimacyReplicationLag
        expr: max by (cluster, node) (primacy_node_lag_bytes{stage="replay"}) > 256 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind the primary"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/standbys.md#replay-is-behind"

      - alert: PrimacyReplayPaused
        expr: max by (cluster, node) (primacy_diagnostic{code="replay_paused"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "replay is paused on standby {{ $labels.node }} of {{ $labels.cluster }}: its readers see old rows"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/standbys.md#replay-is-behind"

      - alert: PrimacyStandbyNotReady
        expr: max by (cluster, node) (primacy_diagnostic{code=~"standby_not_ready|standby_not_streaming|observed_node_not_ready", severity!="expected"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "standby {{ $labels.node }} of {{ $labels.cluster }} does not stream, or could not take over: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/standbys.md#a-standby-is-not-ready"

      - alert: PrimacyAgentSilent
        expr: max by (cluster, node) (primacy_node_agent_up) == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "no manager receives reports from the agent of {{ $labels.node }} in {{ $labels.cluster }}"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/nodes.md#an-agent-is-silent"

      - alert: PrimacyNodeInTrouble
        expr: max by (cluster, node) (primacy_diagnostic{code=~"node_error|role_change_failed"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has a problem: run primacy status to see it"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/nodes.md#an-agent-reports-an-error"

      - alert: PrimacyDiskFull
        expr: max by (cluster, node) (primacy_diagnostic{code=~"disk_full|manager_disk_full"})
        labels: {severity: critical}
        annotations:
          summary: "a disk of {{ $labels.node }}{{ with $labels.cluster }} in {{ . }}{{ end }} is full, or nearly so: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/disk.md#a-disk-is-nearly-full"

      - alert: PrimacyVolumeHung
        expr: max by (cluster, node) (primacy_diagnostic{code="volume_hung"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "a volume of {{ $labels.node }} in {{ $labels.cluster }} hangs or is read-only: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/disk.md#a-volume-hangs-or-is-read-only"

      - alert: PrimacyDiskLow
        expr: max by (cluster, node) (primacy_diagnostic{code=~"disk_low|manager_disk_low"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a disk of {{ $labels.node }}{{ with $labels.cluster }} in {{ . }}{{ end }} has little free space: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/disk.md#a-disk-is-nearly-full"

      - alert: PrimacySlotKeepsWal
        expr: max by (cluster, node) (primacy_diagnostic{code=~"unread_slot|slot_near_limit",severity="problem"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a replication slot retains a lot of WAL on {{ $labels.node }} of {{ $labels.cluster }}: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/disk.md#a-slot-keeps-wal"

      - alert: PrimacyChecksumFailures
        expr: max by (cluster, node) (primacy_diagnostic{code="checksum_failures"})
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has damaged pages: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/disk.md#a-node-has-damaged-pages"

      - alert: PrimacyLogicalSlotLost
        expr: max by (cluster) (primacy_diagnostic{code="logical_slot_lost"})
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has lost a logical slot: its consumer misses changes"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/logical-slots.md#a-failover-has-lost-a-slot"

      - alert: PrimacyArchiverBehind
        expr: max by (cluster) (primacy_diagnostic{code=~"archiver_fails|archiver_lags|archived_file_differs|archived_file_not_compared"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} does not reach the archive in time: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/archive.md#the-archiver-fails-or-lags"

      - alert: PrimacyRestoreAtRisk
        expr: max by (cluster) (primacy_diagnostic{code=~"archive_not_readable|archive_hole|history_not_archived|foreign_timeline|timeline_clash",severity="problem"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "a restore of {{ $labels.cluster }} may fail or end early: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/archive.md#a-restore-is-at-risk"

      - alert: PrimacyArchiverOff
        expr: max by (cluster, node) (primacy_diagnostic{code="archiver_off",severity="problem"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} archives no WAL as a primary: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/archive.md#a-node-does-not-archive"

      - alert: PrimacyBothSitesWritable
        expr: max by (cluster) (primacy_diagnostic{code="both_sites_writable"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "both sites of {{ $labels.cluster }} accept writes (split brain): run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/sites.md#both-sites-take-writes"

      - alert: PrimacySourceWithoutPrimary
        expr: max by (cluster) (primacy_diagnostic{code="source_without_primary"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "neither site of {{ $labels.cluster }} seems to accept writes: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/sites.md#the-source-has-no-primary"

      - alert: PrimacySiteBehind
        expr: >-
          max by (cluster) (primacy_site_promotion_loss_seconds) > 120
          or max by (cluster) (primacy_site_promotion_loss_bytes) > 256 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "a promotion of the standby cluster {{ $labels.cluster }} would lose many commits: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/sites.md#the-standby-cluster-falls-behind"

      - alert: PrimacyProblemRemains
        # Every problem that has no alert of its own, except for a restart that is pending.
        expr: >-
          max by (cluster, code) (primacy_diagnostic{severity="problem",
          code!~"adoption_waits|archive_hole|archive_not_readable|archived_file_differs|archived_file_not_compared|archiver_fails|checksum_failures",
          code!~"archiver_lags|archiver_off|backup_missing|backup_not_verified|certificate_expires|client_certificate_expires|commits_wait",
          code!~"controller_failed|disk_full|failover_delayed|failover_impossible|failover_slow|foreign_timeline|history_not_archived",
          code!~"manager_disk_full|manager_outside_group|manager_unreachable|managers_on_primary|no_primary|node_error|observed_node_not_ready",
          code!~"node_degraded|primary_degraded|new_clients_fail|client_probe_refused|logical_slot_lost|pooler_missing",
          code!~"pause_overdue|paused|pooler_drained|pooler_error|primary_in_doubt|restart_pending|role_change_failed|both_sites_writable|source_without_primary",
          code!~"slot_near_limit|standby_not_ready|timeline_clash|unexpected_primary|unprotected_writer|unread_slot|volume_hung|zone_promise_broken"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has the problem {{ $labels.code }}: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/reference/diagnostics.md#{{ $labels.code }}"

      - alert: PrimacyManagerUnreachable
        expr: max by (node) (primacy_diagnostic{code=~"manager_unreachable|manager_outside_group"})
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "manager {{ $labels.node }} is unreachable, or outside the Raft group: run primacy managers"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/managers.md#a-manager-is-missing"

      - alert: PrimacyCloneRetriesExhausted
        expr: primacy_agent_clone_retries_exhausted == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has stopped trying to clone the primary"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/standbys.md#a-clone-fails"

      - alert: PrimacyCertificateExpires
        expr: max by (cluster, node) (primacy_diagnostic{code=~"certificate_expires|client_certificate_expires"})
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.node }} expires soon: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/certificates.md#a-certificate-expires"

      - alert: PrimacyPoolerInTrouble
        expr: max by (cluster) (primacy_diagnostic{code="pooler_error"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "clients of a pooler of {{ $labels.cluster }} may not reach the primary: run primacy check to see why"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/clients.md#a-pooler-does-not-follow-the-primary"

      - alert: PrimacyPoolerDrained
        expr: max by (cluster) (primacy_diagnostic{code="pooler_drained"})
        for: 5m # keep this above drain_seconds of the playbook patch
        labels: {severity: warning}
        annotations:
          summary: "a pooler of {{ $labels.cluster }} accepts no new connections: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/clients.md#a-pooler-does-not-follow-the-primary"

      - alert: PrimacyPoolerGone
        expr: max by (cluster) (primacy_diagnostic{code="pooler_missing"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "a pooler adapter (primacy pooler) of {{ $labels.cluster }} is gone: run primacy check"
          runbook_url: "file:///usr/share/primacy/docs/runbooks/clients.md#a-pooler-does-not-follow-the-primary"

  # docs/guides/monitoring.md#availability explains the next two groups.
  - name: primacy-availability-start
    rules:
      # Its oldest value says since when Prometheus has watched the cluster.
      - record: cluster:primacy_scrape:timestamp
        expr: min by (cluster) (timestamp(primacy_cluster_available_seconds_total))

  # A manager counts only while it is the leader, so the sum has no second twice.
  - name: primacy-availability
    interval: 2m # each evaluation reads 30 days
    rules:
      - record: cluster:primacy_available_seconds:increase30d
        expr: sum by (cluster) (increase(primacy_cluster_available_seconds_total[30d]))

      - record: cluster:primacy_unavailable_seconds:increase30d
        expr: sum by (cluster) (increase(primacy_cluster_unavailable_seconds_total[30d]))

      # The time that no manager has counted.
      - record: cluster:primacy_unobserved_seconds:increase30d
        expr: >-
          clamp_min(
            clamp_max(time() - min_over_time(cluster:primacy_scrape:timestamp[35d]), 30 * 86400)
            - cluster:primacy_available_seconds:increase30d
            - cluster:primacy_unavailable_seconds:increase30d
            - sum by (cluster) (increase(primacy_cluster_standby_seconds_total[30d])),
          0)

      - record: cluster:primacy_availability:ratio30d
        expr: >-
          cluster:primacy_available_seconds:increase30d
          / (cluster:primacy_available_seconds:increase30d + cluster:primacy_unavailable_seconds:increase30d > 0)

      - record: cluster:primacy_worst_case_availability:ratio30d
        expr: >-
          cluster:primacy_available_seconds:increase30d
          / ((cluster:primacy_available_seconds:increase30d + cluster:primacy_unavailable_seconds:increase30d > 0)
          + cluster:primacy_unobserved_seconds:increase30d)

      - record: cluster:primacy_downtime_left_seconds:30d
        expr: (1 - 0.9999) * 30 * 86400 - cluster:primacy_unavailable_seconds:increase30d
