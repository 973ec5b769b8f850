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
            exp_annotations:
              summary: "n3 does not answer. See: holdfast members"
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodedown
      - alertname: HoldfastNoSpareVote
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning }
            exp_annotations:
              summary: "When one more voter goes, nothing is granted. See: holdfast members"
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnosparevote
      - { alertname: HoldfastNoQuorum, eval_time: 9m }
      - alertname: HoldfastNoQuorum
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: critical }
            exp_annotations:
              summary: "No node grants locks. See: holdfast status"
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnoquorum
      - alertname: HoldfastLocksLost
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: holdfast, why: authority-lost, severity: warning }
            exp_annotations:
              summary: "Programs have lost locks: authority-lost. See the log of the nodes."
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastlockslost

  - name: a voter cannot accept a connection for a minute, and only another node can tell
    interval: 5s
    input_series:
      - { series: 'holdfast_impaired{job="holdfast",instance="n2",member="n2",what="listener"}', values: 0x40 }
      - { series: 'holdfast_impaired{job="holdfast",instance="n2",member="n1",what="listener"}', values: _x12 1x12 stale }
    alert_rule_test:
      - { alertname: HoldfastNodeImpaired, eval_time: 55s }
      - alertname: HoldfastNodeImpaired
        eval_time: 1m
        exp_alerts:
          - exp_labels: { job: holdfast, member: n1, what: listener, severity: warning }
            exp_annotations:
              summary: "n1 fails the check of its listener. See: holdfast status"
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodeimpaired
      - { alertname: HoldfastNodeImpaired, eval_time: 3m }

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
            exp_annotations:
              summary: "A lock in billing is waited for since 6m 0s. See: holdfast watch"
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastlongwait
      - alertname: HoldfastDeadlocks
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning }
            exp_annotations:
              summary: "Calls keep giving way in deadlocks. The log of the nodes has the cycles."
              runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastdeadlocks

  - name: one of two clusters leaves service discovery, and later the other
    interval: 1m
    input_series:
      - { series: 'holdfast_has_quorum{namespace="a"}', values: 1 1 stale }
      - { series: 'holdfast_has_quorum{namespace="b"}', values: 1x9 stale }
    promql_expr_test:
      - expr: &firing count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="HoldfastNoNodes",namespace="a"}', value: 1 }
      - expr: *firing
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="HoldfastNoNodes",namespace="a"}', value: 1 }
          - { labels: '{alertname="HoldfastNoNodes",namespace="b"}', value: 1 }
          - { labels: '{alertname="HoldfastNotScraped"}', value: 1 }

  - name: a first install waits for its last voter
    interval: 1m
    input_series:
      - { series: 'up', values: 1x9 }
      - { series: 'holdfast_has_quorum', values: 0x9 }
      - { series: 'holdfast_epoch', values: 0x9 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="HoldfastNodeNotReady"}', value: 1 }

  - name: all nodes crash again and again before they grant
    interval: 1m
    input_series:
      - { series: 'up', values: 1 1 0 1 0 1 0 1 }
      - { series: 'holdfast_has_quorum', values: 1 0 stale 0 stale 0 stale 0 }
      - { series: 'holdfast_epoch', values: 7 0x7 }
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="HoldfastNodeNotReady"}', value: 1 }
          - { labels: '{alertname="HoldfastNoQuorum"}', value: 1 }

  - name: a pod is scraped only once, after its failures
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast"}', values: 1x20 }
      - { series: 'holdfast_last_failure_timestamp_seconds{kind="member"}', values: _x10 590 stale }
      - { series: 'holdfast_last_failure_timestamp_seconds{kind="all-members"}', values: _x10 590 stale }
      - { series: 'holdfast_last_lock_lost_timestamp_seconds{why="authority-lost"}', values: _x10 590 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="HoldfastNodeFailed"}', value: 1 }
          - { labels: '{alertname="HoldfastOutage"}', value: 1 }
          - { labels: '{alertname="HoldfastLocksLost"}', value: 1 }
      - expr: *firing
        eval_time: 16m
        exp_samples: []

  - name: a lost lease is an outage only if no node has kept its own
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast"}', values: 1x20 }
      - { series: 'holdfast_last_failure_timestamp_seconds{kind="lease",namespace="a",instance="n1"}', values: 0x9 590x9 }
      - { series: 'holdfast_last_failure_timestamp_seconds{kind="lease",namespace="a",instance="n2"}', values: 0x19 }
      - { series: 'holdfast_last_failure_timestamp_seconds{kind="lease",namespace="b",instance="n1"}', values: 0x9 590x9 }
    promql_expr_test:
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="HoldfastLeaseLost",namespace="a"}', value: 1 }
          - { labels: '{alertname="HoldfastLeaseLost",namespace="b"}', value: 1 }
          - { labels: '{alertname="HoldfastOutage",namespace="b"}', value: 1 }
      - expr: *firing
        eval_time: 16m
        exp_samples: []

  - name: a slow takeover, an absent store and a full node
    interval: 1m
    input_series:
      - { series: 'holdfast_longest_pause_seconds', values: 12 12 17 17 0x5 }
      - { series: 'holdfast_store_write_age_seconds', values: 2 3 12 1x6 }
      - { series: 'holdfast_lock_requests_total{result="refused"}', values: 0 1 50x7 }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="HoldfastOutage"}', value: 1 }
          - { labels: '{alertname="HoldfastStoreUnavailable"}', value: 1 }
          - { labels: '{alertname="HoldfastCallsRefused"}', value: 1 }
      - expr: *firing
        eval_time: 9m
        exp_samples: []

  - name: only a drained node and a witness are left in a, but also a node of 0.2.0 in b
    interval: 1m
    input_series:
      - { series: 'holdfast_has_quorum{namespace="a",instance="n1"}', values: 1x5 }
      - { series: 'holdfast_node_state{namespace="a",instance="n1",state="drained"}', values: 0 0 0 1x2 }
      - { series: 'holdfast_has_quorum{namespace="a",instance="n2"}', values: 1x5 }
      - { series: 'holdfast_node_state{namespace="a",instance="n2",state="witness"}', values: 1x5 }
      - { series: 'holdfast_has_quorum{namespace="b",instance="n1"}', values: 1x5 }
      - { series: 'holdfast_node_state{namespace="b",instance="n1",state="drained"}', values: 1x5 }
      - { series: 'holdfast_has_quorum{namespace="b",instance="n2"}', values: 1x5 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="HoldfastNoQuorum",namespace="a"}', value: 1 }

  - name: a shared job finds the chart's pods by their annotations
    interval: 1m
    input_series:
      - { series: 'up{job="kubernetes-pods",namespace="a",app_kubernetes_io_name="holdfast"}', values: 0x15 }
      - { series: 'up{job="kubernetes-pods",namespace="b",app_kubernetes_io_name="shop"}', values: 0x15 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="HoldfastNodeDown",namespace="a"}', value: 1 }
