# Each alert fires when it should, and no alert fires while all is well: promtool test rules heliograph.test.yml
rule_files: [heliograph.rules.yml]
evaluation_interval: 15s
tests:
  - name: a healthy group
    interval: 15s
    input_series:
      - { series: 'up{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc2"}', values: '0x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_leader_changes_total{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_rejected_logins_total{job="heliograph",instance="dc1"}', values: '3x80' }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 20m, exp_samples: [] }

  - name: everything is wrong at once
    interval: 15s
    input_series:
      - { series: 'up{job="heliograph",instance="dc3"}', values: '0x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '0x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '0x80' }
      - { series: 'heliograph_leader_changes_total{job="heliograph",instance="dc1"}', values: '0+1x80' }
      - { series: 'heliograph_rejected_logins_total{job="heliograph",instance="dc1"}', values: '0x60 1x20' }
    promql_expr_test:
      - expr: 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographNodeDown", severity="warning", instance="dc3"}' }
          - { value: 1, labels: '{alertname="HeliographNoLeader", severity="critical"}' }
          - { value: 1, labels: '{alertname="HeliographNoQuorum", severity="warning", instance="dc1"}' }
          - { value: 1, labels: '{alertname="HeliographLeaderFlapping", severity="warning", instance="dc1"}' }
          - { value: 1, labels: '{alertname="HeliographLoginRejected", severity="warning", instance="dc1"}' }

  - name: a leader that commits nothing counts as no leader
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc2"}', values: '0x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '0x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc2"}', values: '1x80' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographNoLeader"}' }
          - { value: 1, labels: '{alertname="HeliographNoQuorum"}' }

  - name: a dead master is critical after 10 seconds; missing replicas are a warning after 30 seconds; severity ok never fires
    external_labels: { runbooks_url: "https://dc1:3000" }
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="orders",condition="dead-master",severity="critical"}', values: '0x3 1x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc2",cluster="orders",condition="dead-master",severity="critical"}', values: '0x3 1x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="users",condition="replication-stopped",severity="warning"}', values: '0x3 1x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="users",condition="operation-running",severity="warning"}', values: '1x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="carts",condition="known",severity="ok"}', values: '1x80' }
    alert_rule_test:
      - { eval_time: 1m, alertname: HeliographMasterDead, exp_alerts: [] }
      - { eval_time: 75s, alertname: HeliographTopology, exp_alerts: [] }
      - eval_time: 75s
        alertname: HeliographMasterDead
        exp_alerts:
          - exp_labels: { severity: critical, job: heliograph, cluster: orders, condition: dead-master }
            exp_annotations:
              summary: "Applications cannot write safely to cluster orders: dead-master"
              description: "heliograph cluster show orders shows the probe results and the next step."
              runbook_url: "https://dc1:3000/docs/runbooks/dead-master.md"
    promql_expr_test:
      - expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographMasterDead", cluster="orders"}' }
          - { value: 1, labels: '{alertname="HeliographTopology", cluster="users"}' }

  - name: a condition keeps firing without a leader, and resolves when the next leader no longer reports it
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x11 0x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc2"}', values: '0x31 1x60' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="orders",condition="dead-master",severity="critical"}', values: '1x11 _x80' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="users",condition="replication-stopped",severity="warning"}', values: '1x11 _x80' }
    promql_expr_test:
      - expr: 'count by (cluster) (ALERTS{alertstate="firing",cluster!=""})'
        eval_time: 7m
        exp_samples:
          - { value: 1, labels: '{cluster="orders"}' }
          - { value: 1, labels: '{cluster="users"}' }
      - { expr: 'ALERTS{cluster!=""}', eval_time: 10m, exp_samples: [] }

  - name: a blocked automatic failover is one alert after a minute, by the leader's assessment; a cluster without automatic failover never
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc2"}', values: '0x80' }
      - { series: 'heliograph_failover_ready{job="heliograph",instance="dc1",cluster="orders",auto="true"}', values: '0x40 1x40' }
      - { series: 'heliograph_cluster_condition{job="heliograph",instance="dc1",cluster="orders",condition="failover-unavailable",severity="warning"}', values: '1x40 stale' }
      - { series: 'heliograph_failover_ready{job="heliograph",instance="dc2",cluster="orders",auto="true"}', values: '1x80' }
      - { series: 'heliograph_failover_ready{job="heliograph",instance="dc1",cluster="users",auto="true"}', values: '1x80' }
      - { series: 'heliograph_failover_ready{job="heliograph",instance="dc2",cluster="users",auto="true"}', values: '0x80' }
      - { series: 'heliograph_failover_ready{job="heliograph",instance="dc1",cluster="carts",auto="false"}', values: '0x80' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 45s, exp_samples: [] }
      - expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographFailoverNotReady", cluster="orders"}' }
      - { expr: 'ALERTS', eval_time: 11m, exp_samples: [] }

  - name: a condition of a node or a store fires after 30 seconds, with its own severity and runbook
    external_labels: { runbooks_url: "https://dc1:3000" }
    interval: 15s
    input_series:
      - { series: 'heliograph_node_condition{job="heliograph",instance="dc1",condition="certificate-expiry",severity="warning"}', values: '1x8' }
      - { series: 'heliograph_node_condition{job="heliograph",instance="dc2",store="consul",condition="store-down",severity="critical"}', values: '1x8' }
    alert_rule_test:
      - { eval_time: 15s, alertname: HeliographNodeCondition, exp_alerts: [] }
      - eval_time: 1m
        alertname: HeliographNodeCondition
        exp_alerts:
          - exp_labels: { job: heliograph, instance: dc1, condition: certificate-expiry, severity: warning }
            exp_annotations:
              summary: "dc1: certificate-expiry"
              description: "heliograph status shows what has happened, and the next step."
              runbook_url: "https://dc1:3000/docs/runbooks/certificate-expiry.md"
          - exp_labels: { job: heliograph, instance: dc2, store: consul, condition: store-down, severity: critical }
            exp_annotations:
              summary: "dc2, store consul: store-down"
              description: "heliograph status shows what has happened, and the next step."
              runbook_url: "https://dc1:3000/docs/runbooks/store-down.md"
