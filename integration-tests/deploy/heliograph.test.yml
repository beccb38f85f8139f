# Each alert fires when it should, and no alert fires while all is well: promtool test rules heliograph.test.yml
rule_files: [../../deploy/prometheus/heliograph.rules.yml]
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
          - { value: 1, labels: '{alertname="HeliographNoLeader", severity="critical"}' }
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

  - name: each problem is one alert, whatever a node without a quorum reports
    external_labels: { runbooks_url: "https://dc1:3000" }
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_term{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '1x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc2"}', values: '1x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc3"}', values: '0x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="node/dc3",node="dc3",condition="old-master",severity="critical"}', values: '1x11 stale' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc2",subject="node/dc3",node="dc3",condition="old-master",severity="critical"}', values: '1x11 stale' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="cluster/users",cluster="users",condition="replica-lagging",severity="warning"}', values: '1x11 stale' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="cluster/users",cluster="users",condition="operation-running",severity="warning"}', values: '1x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc3",condition="no-quorum",severity="critical"}', values: '1x80' }
    alert_rule_test:
      - eval_time: 15s
        alertname: HeliographCritical
        exp_alerts:
          - exp_labels: { severity: critical, job: heliograph, node: dc3, condition: old-master }
            exp_annotations:
              summary: "dc3: old-master"
              description: "heliograph status shows what has happened, and the next step."
              runbook_url: "https://dc1:3000/docs/runbooks/old-master.md"
    promql_expr_test:
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 0s
        exp_samples: []
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 45s
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographCritical", condition="old-master"}' }
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographCritical", condition="old-master"}' }
          - { value: 1, labels: '{alertname="HeliographWarning", condition="replica-lagging"}' }
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 3m
        exp_samples: []

  - name: neither a lost quorum nor the next election resolves an alert
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x11 0x19 1x40' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '1x11 0x19 1x40' }
      - { series: 'heliograph_raft_term{job="heliograph",instance="dc1"}', values: '1x31 2x40' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="node/dc3",node="dc3",condition="old-master",severity="critical"}', values: '1x11 stale' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="cluster/users",cluster="users",condition="replica-lagging",severity="warning"}', values: '1x11 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 7m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographCritical", condition="old-master"}' }
          - { value: 1, labels: '{alertname="HeliographWarning", condition="replica-lagging"}' }
          - { value: 1, labels: '{alertname="HeliographNoLeader"}' }
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 8m15s
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographCritical", condition="old-master"}' }
          - { value: 1, labels: '{alertname="HeliographWarning", condition="replica-lagging"}' }
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples: []

  - name: no node responds
    interval: 15s
    input_series:
      - { series: 'up{job="heliograph",instance="dc1"}', values: '1x11 0x80' }
      - { series: 'heliograph_raft_is_leader{job="heliograph",instance="dc1"}', values: '1x11 stale' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1"}', values: '1x11 stale' }
      - { series: 'heliograph_raft_term{job="heliograph",instance="dc1"}', values: '1x11 stale' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",subject="node/dc3",node="dc3",condition="old-master",severity="critical"}', values: '1x11 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographCritical", condition="old-master"}' }
          - { value: 1, labels: '{alertname="HeliographNoLeader"}' }

  - name: no node is a target
    interval: 15s
    promql_expr_test:
      - expr: 'count by (alertname, condition) (ALERTS{alertstate="firing"})'
        eval_time: 1m
        exp_samples:
          - { value: 1, labels: '{alertname="HeliographNoLeader"}' }

  - name: the labels cluster and node of a target neither name an alert, nor merge or split alerts
    interval: 15s
    input_series:
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc1",cluster="k8s",node="vm1"}', values: '1x80' }
      - { series: 'heliograph_raft_has_quorum{job="heliograph",instance="dc2",cluster="k8s",node="vm2"}', values: '1x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",cluster="k8s",node="vm1",exported_cluster="orders",subject="cluster/orders",condition="dead-master",severity="critical"}', values: '1x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc2",cluster="k8s",node="vm2",exported_cluster="orders",subject="cluster/orders",condition="dead-master",severity="critical"}', values: '1x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",cluster="k8s",node="vm1",exported_cluster="users",subject="cluster/users",condition="dead-master",severity="critical"}', values: '1x80' }
      - { series: 'heliograph_problem{job="heliograph",instance="dc1",cluster="k8s",node="vm1",exported_node="dc3",subject="node/dc3",condition="node-down",severity="warning"}', values: '1x80' }
    promql_expr_test:
      - expr: 'count by (condition, cluster, node) (ALERTS{alertstate="firing", condition!=""})'
        eval_time: 2m
        exp_samples:
          - { value: 1, labels: '{condition="dead-master", cluster="orders"}' }
          - { value: 1, labels: '{condition="dead-master", cluster="users"}' }
          - { value: 1, labels: '{condition="node-down", node="dc3"}' }
