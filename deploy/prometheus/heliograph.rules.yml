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
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/no-leader.md"
      - alert: HeliographNoQuorum
        expr: heliograph_raft_has_quorum == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no connection to a majority"
          description: "It delivers the last state it received, but gets no new writes."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/no-leader.md"
      - alert: HeliographStoreDown
        expr: heliograph_store_up == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} of {{ $labels.instance }} does not respond"
          description: "Clients of this store may use an old master. Heliograph updates the store when it responds again."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/store-down.md"
      - alert: HeliographStoreLag
        expr: heliograph_store_lag_seconds > 30
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Store {{ $labels.store }} of {{ $labels.instance }} is {{ $value }} s behind"
          description: "Clients of this store may use an old master. heliograph status shows the store's last error."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/store-outdated.md"
      - alert: HeliographDrift
        expr: heliograph_store_drifted > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Drift in store {{ $labels.store }}: {{ $value }} write sets differ"
          description: "Another client changes these keys. Either drift is set to alert, or the keys are changed again after each repair."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/drift.md"
      - alert: HeliographFenced
        expr: heliograph_store_fenced == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Store {{ $labels.store }} of {{ $labels.instance }} is fenced: it holds newer revisions"
          description: "Clients of this store do not get new masters. The group was rebuilt, or another group writes to the store too. Run heliograph adopt --dry-run."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/store-fenced.md"
      - alert: HeliographRefused
        expr: heliograph_store_parked == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} of {{ $labels.instance }} rejects some writes"
          description: "Heliograph retries about once a minute. heliograph status shows the store's last error; often a permission is missing."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/store-lagging.md"
      - alert: HeliographStoreProblem
        expr: heliograph_store_problem == 1 and heliograph_store_up == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} of {{ $labels.instance }} has a problem"
          description: "heliograph status shows it. If a Consul service cannot be written, proxies that follow it stay with the old master."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/store-error.md"
      - alert: HeliographMasterDead
        # while the group has no leader, keep firing for the last known condition
        expr: |
          max by (job, cluster, condition) (heliograph_topology_condition{severity="critical"}) == 1
          or max by (job, cluster, condition) (last_over_time(heliograph_topology_condition{severity="critical"}[1h])) == 1
          unless on (job) max by (job) (min_over_time(heliograph_raft_is_leader[1m])) == 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "Applications cannot write safely to cluster {{ $labels.cluster }}: {{ $labels.condition }}"
          description: "heliograph cluster show {{ $labels.cluster }} shows the probe results and the next step."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      - alert: HeliographTopology
        # A running rebuild needs no operator, unlike a blocked or failed one.
        # HeliographFailoverNotReady reports a blocked failover. While the group has no leader, keep firing for the last known condition
        expr: |
          max by (job, cluster, condition) (
            heliograph_topology_condition{severity="warning", condition!="rebuild-running"}
            unless (heliograph_topology_condition{condition="failover-unavailable"} and on (job, instance, cluster) heliograph_failover_ready == 0)
          ) == 1
          or max by (job, cluster, condition) (last_over_time(heliograph_topology_condition{severity="warning", condition!="rebuild-running"}[1h])) == 1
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
      - alert: HeliographCertificateExpires
        expr: heliograph_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires in less than two weeks"
          description: "Then other nodes and clients reject it, and the node does not start with it. A renewed file is loaded without a restart."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/certificate-expires.md"
      - alert: HeliographNodeWarning
        # HeliographCertificateExpires already covers the node's own certificate
        expr: |
          heliograph_node_warning{condition!~"certificate-expires|notifications-failing"} == 1
          or heliograph_node_warning{condition="certificate-expires"} == 1
          unless on (job, instance) heliograph_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.condition }}"
          description: "The node works, but its next start or the next failover can fail. heliograph status says what to do."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/{{ $labels.condition }}.md"
      - alert: HeliographNotificationsFailing
        expr: heliograph_node_warning{condition="notifications-failing"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Notifications of {{ $labels.instance }} do not arrive"
          description: "A receiver fails or is too slow, so that a dead master can go unnoticed. heliograph status has the reason."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/notifications-failing.md"
      - alert: HeliographNotificationRejected
        expr: increase(heliograph_notifications_total{result="rejected"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A receiver rejected {{ $value }} notifications"
          description: "They are not sent again. The log of {{ $labels.instance }} has the response; heliograph notify --test sends a test."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/notifications-failing.md"
      - alert: HeliographLoginRejected
        expr: increase(heliograph_rejected_logins_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejected a login"
          description: "A hook with a revoked or expired token cannot publish the next master. The audit log of the node has the caller's address."
          runbook_url: "{{ $externalLabels.runbooks_url }}/docs/runbooks/login-rejected.md"
