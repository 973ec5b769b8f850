rule_files: [alerts.yaml]
tests:
  - name: a healthy cluster, and a node that is alone
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast",instance="n1"}', values: 1x20 }
      - { series: 'holdfast_has_quorum{job="holdfast",instance="n1"}', values: 1x20 }
      - { series: 'holdfast_votes{job="holdfast",which="heard"}', values: 1x20 }
      - { series: 'holdfast_votes{job="holdfast",which="needed"}', values: 1x20 }
      - { series: 'holdfast_votes{job="holdfast",which="total"}', values: 1x20 }
      - { series: 'holdfast_lockspace_oldest_waiter_age_seconds{job="holdfast",lockspace="jobs"}', values: 20x20 }
      - { series: 'holdfast_lock_lost_total{job="holdfast",why="revoked"}', values: 0+1x20 }
      - { series: 'holdfast_deadlocks_total{job="holdfast"}', values: 0x9 1x10 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 15m, exp_samples: [] }

  - name: one of three nodes dies, and ten minutes later another one
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast",instance="n3"}', values: 0x20 }
      - { series: 'holdfast_has_quorum{job="holdfast",instance="n1"}', values: 1x9 0x10 }
      - { series: 'holdfast_votes{job="holdfast",which="heard"}', values: 2x9 1x10 }
      - { series: 'holdfast_votes{job="holdfast",which="needed"}', values: 2x20 }
      - { series: 'holdfast_votes{job="holdfast",which="total"}', values: 3x20 }
      - { series: 'holdfast_lock_lost_total{job="holdfast",why="authority-lost"}', values: 0x9 7x10 }
    alert_rule_test:
      - alertname: HoldfastNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { job: holdfast, instance: n3, severity: warning }
            exp_annotations: { summary: "n3 does not answer. See: holdfast members" }
      - alertname: HoldfastNoSpareVote
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning }
            exp_annotations: { summary: "When one more voter goes, nothing is granted. See: holdfast members" }
      - { alertname: HoldfastNoQuorum, eval_time: 9m }
      - alertname: HoldfastNoQuorum
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: critical }
            exp_annotations: { summary: "No node grants locks. See: holdfast status" }
      - alertname: HoldfastLocksLost
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: holdfast, why: authority-lost, severity: warning }
            exp_annotations: { summary: "Programs have lost locks: authority-lost. See the log of the nodes." }

  - name: a holder hangs, and other programs deadlock
    interval: 1m
    input_series:
      - { series: 'holdfast_lockspace_oldest_waiter_age_seconds{job="holdfast",instance="n1",lockspace="billing"}', values: 0+60x20 }
      - { series: 'holdfast_lockspace_oldest_waiter_age_seconds{job="holdfast",instance="n2",lockspace="billing"}', values: 0x20 }
      - { series: 'holdfast_deadlocks_total{job="holdfast"}', values: 0+2x20 }
    alert_rule_test:
      - { alertname: HoldfastLongWait, eval_time: 5m }
      - alertname: HoldfastLongWait
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: holdfast, lockspace: billing, severity: warning }
            exp_annotations: { summary: "A lock in billing is waited for since 6m 0s. See: holdfast watch" }
      - alertname: HoldfastDeadlocks
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning }
            exp_annotations: { summary: "Calls keep giving way in deadlocks. The log of the nodes has the cycles." }
