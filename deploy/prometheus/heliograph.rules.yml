# Alert rules for Prometheus. docs/reference/metrics.md describes the metrics. Use a separate job for each Raft group: the rules tell
# groups apart by job. For the links to the runbooks, set the external label runbooks_url to the URL of any node.
groups:
  - name: heliograph
    rules:
      - alert: HeliographNodeDown
        expr: up{job=~"heliograph.*"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "Its data centre gets no new masters until the node is up again. The others continue while a majority is up."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/node-down.md"
      - alert: HeliographNoLeader
        expr: sum by (job) (heliograph_raft_is_leader * heliograph_raft_has_quorum) == 0 or absent(heliograph_raft_is_leader)
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "The group has no leader that commits writes"
          description: "Masters cannot be changed in any data centre. A majority of the nodes must be up and connected."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/no-quorum.md"
      - alert: HeliographNoQuorum
        expr: heliograph_raft_has_quorum == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no connection to a majority"
          description: "It delivers the last state it received, but gets no new writes."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/no-quorum.md"
      - alert: HeliographMasterDead
        # while the group has no leader, keep firing for the last known condition
        expr: |
          max by (job, cluster, condition) (heliograph_cluster_condition{severity="critical"}) == 1
          or max by (job, cluster, condition) (last_over_time(heliograph_cluster_condition{severity="critical"}[1h])) == 1
          unless on (job) max by (job) (min_over_time(heliograph_raft_is_leader[1m])) == 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "Applications cannot write safely to cluster {{ $labels.cluster }}: {{ $labels.condition }}"
          description: "heliograph cluster show {{ $labels.cluster }} shows the probe results and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      - alert: HeliographTopology
        # A running operation needs no operator.
        # HeliographFailoverNotReady reports a blocked failover. While the group has no leader, keep firing for the last known condition
        expr: |
          max by (job, cluster, condition) (
            heliograph_cluster_condition{severity="warning", condition!="operation-running"}
            unless (heliograph_cluster_condition{condition="failover-unavailable"} and on (job, instance, cluster) heliograph_failover_ready == 0)
          ) == 1
          or max by (job, cluster, condition) (last_over_time(heliograph_cluster_condition{severity="warning", condition!="operation-running"}[1h])) == 1
          unless on (job) max by (job) (min_over_time(heliograph_raft_is_leader[1m])) == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.condition }}"
          description: "heliograph cluster show {{ $labels.cluster }} shows the probe results and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      - alert: HeliographFailoverNotReady
        # the leader's assessment counts, because the leader starts a failover
        expr: max by (job, cluster) (heliograph_failover_ready{auto="true"} and on (job, instance) heliograph_raft_is_leader == 1) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} would not fail over automatically"
          description: "heliograph cluster show {{ $labels.cluster }} shows the blockers, and the command that resolves each."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/failover-unavailable.md"
      - alert: HeliographLeaderFlapping
        expr: increase(heliograph_leader_changes_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "The leader changed {{ $value }} times in 15 minutes"
          description: "The network between the data centres, or a disk, is too slow for raft.election-timeout."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/leader-flapping.md"
      - alert: HeliographNodeCondition
        expr: heliograph_node_condition == 1
        for: 30s
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.store }}, store {{ . }}{{ end }}: {{ $labels.condition }}"
          description: "heliograph status shows what has happened, and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      - alert: HeliographLoginRejected
        expr: increase(heliograph_rejected_logins_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejected a login"
          description: "A hook with a revoked or expired token cannot publish the next master. The audit log of the node has the caller's address."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/login-rejected.md"
