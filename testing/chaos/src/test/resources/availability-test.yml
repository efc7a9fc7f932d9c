# For `promtool test rules`. Each value lasts a day.
rule_files: [alerts.yml]
evaluation_interval: 1d
tests:
  - interval: 1d
    input_series:
      # The leader m1 counts an outage of 900 s, which is too old, and one of 100 s. Then it restarts.
      # Its successor m2 counts an outage of 30 s. Nobody has counted the 260 s between the two leaders.
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="orders", manager="m1"}', values: '0x4 900x14 1000 0x19'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="orders", manager="m1"}', values: '0+86400x4 431100+86400x14 1727000 0x19'}
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="orders", manager="m2"}', values: '0x20 30x19'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="orders", manager="m2"}', values: '0x20 86110+86400x19'}
      - {series: 'primacy_cluster_standby_seconds_total{cluster="orders", manager="m2"}', values: '0x40'}
      # All managers have been down for the last 3 days. Prometheus extrapolates half a value.
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="dark", manager="m1"}', values: '0x37'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="dark", manager="m1"}', values: '0+86400x37'}
      - {series: 'primacy_cluster_standby_seconds_total{cluster="dark", manager="m1"}', values: '0x37'}
      # This cluster is 10 days old.
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="young", manager="m1"}', values: '_x30 0x10'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="young", manager="m1"}', values: '_x30 0+86400x10'}
      - {series: 'primacy_cluster_standby_seconds_total{cluster="young", manager="m1"}', values: '_x30 0x10'}
      - {series: 'primacy_cluster_unavailable_seconds_total{cluster="standby", manager="m1"}', values: '0x40'}
      - {series: 'primacy_cluster_available_seconds_total{cluster="standby", manager="m1"}', values: '0x40'}
      - {series: 'primacy_cluster_standby_seconds_total{cluster="standby", manager="m1"}', values: '0+86400x40'}
    promql_expr_test:
      - expr: round(cluster:primacy_downtime_left_seconds:30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 129}
          - {labels: '{cluster="dark"}', value: 259}
          - {labels: '{cluster="young"}', value: 259}
          - {labels: '{cluster="standby"}', value: 259}
      - expr: round(cluster:primacy_unobserved_seconds:increase30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 260}
          - {labels: '{cluster="dark"}', value: 216000}
          - {labels: '{cluster="young"}', value: 0}
          - {labels: '{cluster="standby"}', value: 0}
      - expr: round(1e6 * cluster:primacy_availability:ratio30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 999950}
          - {labels: '{cluster="dark"}', value: 1000000}
          - {labels: '{cluster="young"}', value: 1000000}
      - expr: round(1e6 * cluster:primacy_worst_case_availability:ratio30d)
        eval_time: 40d
        exp_samples:
          - {labels: '{cluster="orders"}', value: 999850}
          - {labels: '{cluster="dark"}', value: 916667}
          - {labels: '{cluster="young"}', value: 1000000}
