# Alert rules for Prometheus. Scrape each node every 30 s or more often, in a job with "holdfast" in its name,
# or with the label app_kubernetes_io_name="holdfast".
# Nodes with the same labels `cluster`, `namespace` and `job` count as one cluster.
# The links lead to the manual as `pnpm manual` serves it. If you host it, replace http://127.0.0.1:7700.
# Check the rules with: promtool test rules alerts.test.yaml
groups:
  - name: holdfast
    rules:
      # Compares with the past, because a pod that has left service discovery has no `up` series.
      - alert: HoldfastNoNodes
        expr: |
          group by (cluster, namespace, job) (last_over_time(holdfast_has_quorum[1d]))
          unless group by (cluster, namespace, job) (holdfast_has_quorum)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of this cluster answers."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnonodes

      # The third line bridges the gaps of a crash loop. The fourth spares a cluster that has not begun yet.
      - alert: HoldfastNoQuorum
        expr: |
          (group by (cluster, namespace, job) (holdfast_has_quorum)
            unless group by (cluster, namespace, job) (holdfast_has_quorum == 1 unless ignoring (state) holdfast_node_state{state=~"drained|witness"} == 1)
            or max by (cluster, namespace, job) (max_over_time(holdfast_has_quorum[2m])) == 0)
          unless max by (cluster, namespace, job) (max_over_time(holdfast_epoch[1d])) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node grants locks. See: holdfast status"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnoquorum

      # Nodes remember these events, so an outage between two scrapes counts, too.
      # A recovery that waits out a dead session, or most members on a store, takes under 15 s, and is no outage.
      - alert: HoldfastOutage
        expr: |
          max by (cluster, namespace, job) (max_over_time(holdfast_longest_pause_seconds[3m])) > 15
          or time() - max by (cluster, namespace, job) (max_over_time(holdfast_last_failure_timestamp_seconds{kind="all-members"}[5m])) < 300
          or time() - min by (cluster, namespace, job) (holdfast_last_failure_timestamp_seconds{kind="lease"}) < 300
        labels: { severity: critical }
        annotations:
          summary: "Grants have paused for over 15 s, or all nodes have failed at once. See: holdfast status"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastoutage

      # Members write every 2 s.
      - alert: HoldfastStoreUnavailable
        expr: max by (cluster, namespace, job) (max_over_time(holdfast_store_write_age_seconds[5m])) > 8
        labels: { severity: warning }
        annotations:
          summary: "A node has seen no write to the store for {{ $value | humanizeDuration }}. See: holdfast status"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfaststoreunavailable

      # The survivors report this, because the counters of a failed node die with it.
      - alert: HoldfastNodeFailed
        expr: time() - max by (cluster, namespace, job) (max_over_time(holdfast_last_failure_timestamp_seconds{kind="member"}[5m])) < 300
        labels: { severity: warning }
        annotations:
          summary: "A node has crashed, hung or been partitioned, and was evicted. See the log of the others."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodefailed

      - alert: HoldfastLeaseLost
        expr: time() - max by (cluster, namespace, job, instance) (max_over_time(holdfast_last_failure_timestamp_seconds{kind="lease"}[5m])) < 300
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost its lease, and ended its sessions. See its log."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastleaselost

      - alert: HoldfastNodeDown
        expr: (up{job=~".*holdfast.*"} or up{app_kubernetes_io_name="holdfast"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer. See: holdfast members"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodedown

      - alert: HoldfastNodeNotReady
        expr: last_over_time(holdfast_has_quorum[2m]) == 0 and on (cluster, namespace, job, instance) up
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot join its cluster. See its /readyz."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodenotready

      - alert: HoldfastNotScraped
        expr: absent(up{job=~".*holdfast.*"} or up{app_kubernetes_io_name="holdfast"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus knows no Holdfast node, so no other alert can fire."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnotscraped

      - alert: HoldfastNoSpareVote
        expr: |
          max by (cluster, namespace, job) (holdfast_votes{which="heard"}) == max by (cluster, namespace, job) (holdfast_votes{which="needed"})
          and max by (cluster, namespace, job) (holdfast_votes{which="heard"}) < max by (cluster, namespace, job) (holdfast_votes{which="total"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "When one more voter goes, nothing is granted. See: holdfast members"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnosparevote

      # Standbys of elections do not count.
      - alert: HoldfastLongWait
        expr: max by (cluster, namespace, job, lockspace) (holdfast_lockspace_oldest_waiter_age_seconds) > 300
        labels: { severity: warning }
        annotations:
          summary: "A lock in {{ $labels.lockspace }} is waited for since {{ $value | humanizeDuration }}. See: holdfast watch"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastlongwait

      # The counter misses a loss before a node's first scrape.
      - alert: HoldfastLocksLost
        expr: |
          sum by (cluster, namespace, job, why) (increase(holdfast_lock_lost_total{why=~"session-expired|authority-lost|node-evicted"}[5m])) > 0
          or time() - max by (cluster, namespace, job, why) (max_over_time(holdfast_last_lock_lost_timestamp_seconds{why=~"session-expired|authority-lost|node-evicted"}[5m])) < 300
        labels: { severity: warning }
        annotations:
          summary: "Programs have lost locks: {{ $labels.why }}. See the log of the nodes."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastlockslost

      - alert: HoldfastCallsRefused
        expr: sum by (cluster, namespace, job) (increase(holdfast_lock_requests_total{result="refused"}[5m])) > 10
        labels: { severity: warning }
        annotations:
          summary: "Nodes keep refusing calls, as at their limit of locks or memory. See the errors of the programs."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastcallsrefused

      - alert: HoldfastDeadlocks
        expr: sum by (cluster, namespace, job) (increase(holdfast_deadlocks_total[10m])) > 10
        labels: { severity: warning }
        annotations:
          summary: "Calls keep giving way in deadlocks. The log of the nodes has the cycles."
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastdeadlocks

  # A node reports only what has lasted, so this rule runs often, and does not wait.
  - name: holdfast-self-checks
    interval: 2s
    rules:
      # Each node also reports the others, because one without a free descriptor may not answer a scrape.
      - alert: HoldfastNodeImpaired
        expr: max by (cluster, namespace, job, member, what) (holdfast_impaired) == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} fails the check of its {{ $labels.what }}. See: holdfast status"
          runbook_url: http://127.0.0.1:7700/#/apps/docs/operations/monitoring?id=holdfastnodeimpaired
