# Alert rules for Prometheus. docs/reference/metrics.md describes the metrics. Use a separate job for each Raft group: the rules tell
# groups apart by job. For the links to the runbooks, set the external label runbooks_url to the URL of any node.
groups:
  - name: heliograph
    rules:
      # One alert for each problem of heliograph status. Only the nodes with a quorum count, because a node that is cut
      # off blames the others. An alert cannot resolve until the group has had one leader for 30 seconds. The labels cluster
      # and node come from subject, because a target can have its own labels with those names.
      - alert: HeliographCritical
        expr: |
          max by (job, condition, cluster, node, store) (
            label_replace(
              label_replace(heliograph_problem{severity="critical"}, "cluster", "$1", "subject", "cluster/(.*)|.*"),
              "node", "$1", "subject", "node/(.*)|.*"
            ) and on (job, instance) heliograph_raft_has_quorum == 1
            or ALERTS{alertname="HeliographCritical", alertstate="firing"}
              unless on (job) (heliograph_raft_has_quorum == 1 and heliograph_raft_term == heliograph_raft_term offset 30s)
          )
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.cluster $labels.node "The group" }}{{ with $labels.store }}/{{ . }}{{ end }}: {{ $labels.condition }}'
          description: "heliograph status shows what has happened, and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      # A running switchover, failover or rebuild needs no operator.
      - alert: HeliographWarning
        expr: |
          max by (job, condition, cluster, node, store) (
            label_replace(
              label_replace(heliograph_problem{severity="warning", condition!="operation-running"}, "cluster", "$1", "subject", "cluster/(.*)|.*"),
              "node", "$1", "subject", "node/(.*)|.*"
            ) and on (job, instance) heliograph_raft_has_quorum == 1
            or ALERTS{alertname="HeliographWarning", alertstate="firing"}
              unless on (job) (heliograph_raft_has_quorum == 1 and heliograph_raft_term == heliograph_raft_term offset 30s)
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.cluster $labels.node "The group" }}{{ with $labels.store }}/{{ . }}{{ end }}: {{ $labels.condition }}'
          description: "heliograph status shows what has happened, and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      # It also fires if no node responds, or if Prometheus has no node among its targets.
      - alert: HeliographNoLeader
        expr: |
          (count by (job) (heliograph_raft_is_leader) or count by (job) (up{job=~"heliograph.*"}))
            unless on (job) (heliograph_raft_is_leader * heliograph_raft_has_quorum == 1)
          or absent(heliograph_raft_is_leader) and absent(up{job=~"heliograph.*"})
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "The group has no leader that commits writes"
          description: "Masters cannot be changed in any data centre. A majority of the nodes must be up and connected."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/no-quorum.md"
      - alert: HeliographLeaderFlapping
        expr: increase(heliograph_leader_changes_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "The leader changed {{ $value }} times in 15 minutes"
          description: "The network between the data centres, or a disk, is too slow for raft.election-timeout."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/leader-flapping.md"
      - alert: HeliographLoginRejected
        expr: increase(heliograph_rejected_logins_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejected a login"
          description: "A hook with a revoked or expired token cannot publish the next master. The audit log of the node has the caller's address."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/login-rejected.md"
