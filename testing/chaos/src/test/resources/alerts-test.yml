# For `promtool test rules`. Each value lasts a minute.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'primacy_diagnostic{cluster="damaged", node="a", severity="problem", code="checksum_failures"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="down", node="a", severity="problem", code="archiver_fails"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="hangs", severity="problem", code="archiver_lags"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="briefly", severity="problem", code="archiver_fails"}', values: '_x11 1 1'}
      - {series: 'primacy_diagnostic{cluster="drops", severity="problem", code="archive_not_readable"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="slot", severity="problem", code="unread_slot"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="planned", severity="problem", code="restart_pending"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{cluster="subscriber", severity="problem", code="unprotected_writer"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{severity="problem", code="archiver_off", cluster="uneven"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{severity="problem", code="zone_promise_broken", cluster="one-zone"}', values: '_x10 1+0x2'}
      - {series: 'primacy_diagnostic{severity="problem", code="zone_promise_broken", cluster="zone-back"}', values: '1+0x9 stale'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{cluster!="", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="PrimacyChecksumFailures", cluster="damaged"}', value: 1}
          - {labels: '{alertname="PrimacyArchiverBehind", cluster="down"}', value: 1}
          - {labels: '{alertname="PrimacyArchiverBehind", cluster="hangs"}', value: 1}
          - {labels: '{alertname="PrimacyRestoreAtRisk", cluster="drops"}', value: 1}
          - {labels: '{alertname="PrimacySlotKeepsWal", cluster="slot"}', value: 1}
          - {labels: '{alertname="PrimacyUnprotectedWriter", cluster="subscriber"}', value: 1}
          - {labels: '{alertname="PrimacyArchiverOff", cluster="uneven"}', value: 1}
          - {labels: '{alertname="PrimacyZonePromiseBroken", cluster="one-zone"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'primacy_diagnostic{severity="problem", code="pooler_missing", cluster="gone"}', values: '_x10 1+0x4'}
      - {series: 'primacy_diagnostic{severity="problem", code="pooler_drained", cluster="drained"}', values: '1+0x14'}
      - {series: 'primacy_diagnostic{severity="problem", code="pooler_drained", cluster="being-patched"}', values: '_x10 1+0x4'}
      - {series: 'primacy_diagnostic{severity="problem", code="pooler_error", cluster="broken"}', values: '_x10 1+0x4'}
      - {series: 'primacy_diagnostic{severity="problem", code="pooler_error", cluster="fixed"}', values: '1+0x9 stale'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertname=~"PrimacyPooler.*", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="PrimacyPoolerGone", cluster="gone"}', value: 1}
          - {labels: '{alertname="PrimacyPoolerDrained", cluster="drained"}', value: 1}
          - {labels: '{alertname="PrimacyPoolerInTrouble", cluster="broken"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'primacy_diagnostic{severity="problem", code="backup_not_verified", cluster="failed"}', values: '1+0x10'}
      - {series: 'primacy_diagnostic{severity="problem", code="backup_not_verified", cluster="overdue"}', values: '1+0x10'}
      - {series: 'primacy_diagnostic{severity="warning", code="backup_not_verified", cluster="new"}', values: '1+0x10'}
      - {series: 'primacy_diagnostic{severity="warning", code="backup_missing", cluster="new", node="a"}', values: '1+0x10'}
      - {series: 'primacy_diagnostic{severity="problem", code="backup_missing", cluster="failed", node="a"}', values: '1+0x10'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="PrimacyBackupMissing", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{cluster="failed"}', value: 1}
      - expr: count by (cluster) (ALERTS{alertname="PrimacyBackupNotVerified", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{cluster="failed"}', value: 1}
          - {labels: '{cluster="overdue"}', value: 1}

  - interval: 1m
    input_series:
      - {series: 'primacy_pause_start_timestamp_seconds{cluster="forgotten"}', values: '0+0x70'}
      - {series: 'primacy_pause_start_timestamp_seconds{cluster="announced"}', values: '0+0x70'}
      - {series: 'primacy_pause_end_timestamp_seconds{cluster="announced"}', values: '7200+0x70'}
      - {series: 'primacy_pause_start_timestamp_seconds{cluster="overdue", node="pg2"}', values: '3000+0x70'}
      - {series: 'primacy_pause_end_timestamp_seconds{cluster="overdue", node="pg2"}', values: '3300+0x70'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="PrimacyPauseForgotten", alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{cluster="forgotten"}', value: 1}
          - {labels: '{cluster="overdue"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'primacy_diagnostic{severity="problem", code="prevents_start", cluster="orders"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{severity="warning", code="replay_paused", cluster="paused"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{severity="warning", code="replay_behind", cluster="delayed"}', values: '1+0x12'}
      - {series: 'primacy_diagnostic{severity="problem", code="logical_slot_lost", cluster="lost"}', values: '1+0x12'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{cluster!="", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="PrimacyReplayPaused", cluster="paused"}', value: 1}
          - {labels: '{alertname="PrimacyLogicalSlotLost", cluster="lost"}', value: 1}
    alert_rule_test:
      - alertname: PrimacyProblemRemains
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: orders, code: prevents_start}
            exp_annotations:
              summary: "orders has the problem prevents_start: run primacy check"
              runbook_url: file:///usr/share/primacy/docs/reference/diagnostics.md#prevents_start
  - interval: 1m
    input_series:
      - {series: 'primacy_cluster_last_confirmed_timestamp_seconds{cluster="twice", kind="failover"}', values: '_ 30.5+0x3 290.5+0x20'}
      - {series: 'primacy_diagnostic{cluster="cut-off", severity="warning", code="failover_in_doubt"}', values: '1+0x3 stale'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{cluster="cut-off", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="PrimacyNoFailoverPossible", severity="critical"}', value: 1}
      - expr: count(count_over_time(ALERTS{alertname="PrimacyFailover"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{}', value: 2}
      - expr: ALERTS{alertname="PrimacyFailover"}
        eval_time: 20m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'primacy_diagnostic{cluster="rejoins", severity="expected", code="failover_impossible"}', values: '1+0x31'}
      - {series: 'primacy_diagnostic{cluster="rejoins", node="a", severity="expected", code="standby_not_ready"}', values: '1+0x31'}
      - {series: 'primacy_diagnostic{cluster="stalls", severity="expected", code="failover_impossible"}', values: '1+0x5 stale'}
      - {series: 'primacy_diagnostic{cluster="stalls", severity="problem", code="failover_impossible"}', values: '_x6 1+0x25'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{cluster!="", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="PrimacyNoFailoverPossible", cluster="stalls"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{cluster="rejoins", alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - {labels: '{alertname="PrimacyNoSpareDuringWork", severity="warning"}', value: 1}
