# For `promtool test rules`. Each value lasts a day.
rule_files: [alerts.yml]
evaluation_interval: 1d
tests:
  - interval: 1d
    input_series:
      # An outage of 900 s is too old. The leader m1 dies in one of 100 s, and restarts days later.
      # In one of 30 s, the leader m2 is lost for good, and m4 replaces it.
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="orders", manager="m1"}', values: '0x4 900x14 _x5 1000x4 1030x10'}
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="orders", manager="m2"}', values: '0x4 900x14 1000x9'}
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="orders", manager="m4"}', values: '_x32 1030x8'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="orders", manager="m1"}', values: '0+86400x40'}
      - {series: 'primacy_cluster_unobserved_seconds_total{cluster="orders", manager="m1"}', values: '0x19 _x5 260x15'}
      # All managers lose their directories between two outages.
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="recovered", manager="m1"}', values: '50x14 250x9 0x4 100x10'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="standby", manager="m1"}', values: '0x40'}
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="standby", manager="m1"}', values: '0x40'}
      - {series: 'primacy_cluster_unobserved_seconds_total{cluster="standby", manager="m1"}', values: '0x19 60x20'}
    promql_expr_test:
      - expr: round(cluster:primacy_downtime_left_seconds:30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 129}
          - {labels: '{cluster="recovered"}', value: -41}
          - {labels: '{cluster="standby"}', value: 259}
      - expr: round(1e6 * cluster:primacy_availability:ratio30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 999950}
      - expr: round(1e6 * cluster:primacy_worst_case_availability:ratio30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 999850}
