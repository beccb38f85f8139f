openapi: 3.1.0
info:
  title: Heliograph
  version: "1"
  license: { name: Apache-2.0, identifier: Apache-2.0 }
  description: >-
    Publishes the master of each database cluster to every data centre, and performs switchover and failover of MySQL and MariaDB.
    Every node accepts every request, and forwards
    writes to the leader. *Committed* means that a majority of the nodes has fsynced a write; *delivered* means that it is in
    a store. Errors are problem details (RFC 9457). If the node requires authentication, send a token as
    `Authorization: Bearer NAME.SECRET`; x-role is the role that an operation needs. A write gets 409 if it would undo one that was
    requested later. It counts as requested when it has reached the node's machine, or at the time in its cookie `heliograph-stamp`.
security: [{ token: [] }, { basic: [] }, {}]
paths:
  /v1/node:
    get:
      operationId: getNode
      summary: State of this node and its stores
      x-role: read
      responses:
        "200": { description: This node., content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/nodes:
    get:
      operationId: listNodes
      summary: State of every node, collected by this one
      x-role: read
      responses:
        "200":
          description: Every member. One that does not respond within two seconds has only id, dataCentre, and reachable false.
          content:
            application/json:
              schema:
                type: array
                items: { oneOf: [{ $ref: "#/components/schemas/Node" }, { $ref: "#/components/schemas/UnreachableNode" }] }
        default: { $ref: "#/components/responses/Problem" }
  /v1/status:
    get:
      operationId: getStatus
      summary: The most severe problem, all problems, and every node
      x-role: read
      parameters: [{ name: limit, in: query, description: "The number of problems to list; all if absent.", schema: { type: integer, minimum: 0, maximum: 1000 } }]
      responses:
        "200":
          description: What the web page and heliograph status show.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GroupStatus" }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters:
    get:
      operationId: listClusters
      summary: All clusters with their masters
      x-role: read
      parameters: [{ $ref: "#/components/parameters/consistent" }, { name: server, in: query, description: "Only monitored clusters with this server.", schema: { $ref: "#/components/schemas/HostPort" } }, { name: waiting, in: query, description: "Append the clusters that wait for their first master.", schema: { type: boolean, default: false } }]
      responses:
        "200":
          description: Sorted by alias.
          content: { application/json: { schema: { type: array, items: { oneOf: [{ $ref: "#/components/schemas/Cluster" }, { $ref: "#/components/schemas/WaitingCluster" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/declarations:
    get:
      operationId: listDeclarations
      summary: The servers and settings of all clusters; the node first catches up with the leader
      x-role: read
      responses:
        "200":
          description: The clusters that wait for their first master, then the others; each sorted by alias.
          content:
            application/json:
              schema:
                type: object
                properties:
                  role: { description: Of the caller., enum: [read, write, admin] }
                  clusters:
                    type: array
                    items:
                      type: object
                      properties:
                        alias: { type: string }
                        master: { description: Null while the cluster waits for its first one., type: [string, "null"] }
                        inScope: { description: False if the caller's token is limited to other clusters., type: boolean }
                        paused: { description: The cluster has a pause of its own or a server in maintenance., type: boolean }
                        promoting: { description: A switchover or failover has yet to make its candidate writable., type: boolean }
                        declaration: { $ref: "#/components/schemas/Declaration" }
                      required: [alias, master, inScope, paused, promoting, declaration]
                      additionalProperties: false
                required: [role, clusters]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    get:
      operationId: getCluster
      summary: One cluster
      x-role: read
      parameters: [{ $ref: "#/components/parameters/consistent" }]
      responses:
        "200": { description: The cluster., content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      operationId: addCluster
      summary: Register a cluster; never changes the master of a registered one
      description: >-
        Idempotent. With servers, which needs the role admin, the master and these servers are added to the monitored servers of the
        cluster; none is removed.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                master: { $ref: "#/components/schemas/HostPort" }
                unresolvedOk: { description: Register the cluster even if the nodes cannot resolve its master's host., type: boolean, default: false }
                kind: &kind { description: "Default: as before, or mysql.", enum: [mysql, mariadb, postgresql] }
                servers: &servers { type: array, maxItems: 50, items: { $ref: "#/components/schemas/HostPort" } }
                dataCentres: &dataCentres { description: "Data centre by server; null deletes a declaration.", type: object, additionalProperties: { type: [string, "null"] } }
                force: { description: "Register a monitored cluster even if its master is read-only; ignore the ignorable blockers of automatic failover.", type: boolean, default: false }
              required: [master]
              additionalProperties: false
      responses: &write
        "200": { description: Committed., content: { application/json: { schema: { $ref: "#/components/schemas/Written" } } } }
        "202": { description: "Committed, but not delivered to the requested stores before the timeout.", content: { application/json: { schema: { $ref: "#/components/schemas/Written" } } } }
        "503": { description: Not written; there is no quorum., content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } } }
        "504": { description: "The write may have been applied; outcome is unknown.", content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      operationId: configureCluster
      summary: Change the settings of a cluster
      description: >-
        Idempotent. Absent fields keep their values, and a cooldown continues. If automatic failover is on afterwards, a change
        of the servers, maxDataLoss or noPromote is first checked against the servers; 409 lists the problems, and nothing is changed.
        Otherwise, the node sets the dynamic variables that automatic failover needs, which can take a minute. If a step fails, 409 lists
        the cause and the changes so far, and the request can be repeated. Needs the role admin, except to add and remove servers within
        an admitted range.
      x-role: write
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                kind: *kind
                addServers: { description: "For an unmonitored cluster, this starts monitoring and must include the master.", type: array, items: { $ref: "#/components/schemas/HostPort" } }
                removeServers: *servers
                dataCentres: *dataCentres
                monitor: { description: "false stops monitoring and drops all settings.", type: boolean }
                autoFailover: { type: boolean }
                maxDataLoss: { type: string, example: "5s", description: "With asynchronous replication, an automatic failover promotes a replica only if it lacked at most this period when the master was last seen, from 3s to 50s. A master that is only cut off loses more, until it is fenced. none or 0s: semi-sync must prove that none is lost." }
                failoverDelay: { type: string, example: "30s", description: "How long the master must be dead before an automatic failover, from 1400ms to 10m. default: 1400ms." }
                stallTimeout: { type: string, example: "10s", description: "How long a master that hangs or is cut off may be silent before an automatic failover, from 3s to 10m. default: 3s. A longer failoverDelay takes its place." }
                cooldown: { type: string, example: "10m", description: "How long an automatic failover blocks the next one, from 0s to 30d. default: 5m after a lossless failover; 1h after any other, or after the second in an hour. A running cooldown keeps its end." }
                noPromote: { description: "Servers that are never promoted; replaces the list.", type: array, items: { $ref: "#/components/schemas/HostPort" } }
                prefer: { description: "Servers to promote before others, the best first; replaces the list.", type: array, items: { $ref: "#/components/schemas/HostPort" } }
                autoRebuild: { type: boolean, description: "Rebuild a master that a lossless failover has replaced, if it cannot rejoin, and any replica that has its extra transactions. Needs autoFailover without maxDataLoss, and hooks.pre-rebuild. Off by default, and once autoFailover is turned off." }
                strict: { type: boolean, description: "Block writes while no replica can send a semi-sync ACK, instead of letting the master commit alone after five seconds." }
                acksFrom: { enum: [other-data-centre, any, default], description: "Which replicas send semi-sync ACKs. Lossless automatic failover requires the choice if some servers share a data centre, and others do not. default withdraws the choice." }
                sameDcOnly: { type: boolean, description: "An automatic failover stays in the master's data centre. Needs the data centre of every server." }
                publishReplicas: { type: boolean, description: "Publish the replicas that serve reads. False deletes the key, and resets maxReplicaLag." }
                maxReplicaLag: { type: string, description: "The highest lag of a published replica: 1s to 1d, or default, which is 10s." }
                admit: { description: "Ranges whose replicas are monitored when they appear, as RANGE:PORT@DC; replaces the list.", type: array, items: { type: string } }
                binlogClients: { description: "Readers of the binary log that are no replicas, as USER@HOST; replaces the list.", type: array, items: { type: string } }
                acceptUnboundedLoss: { type: boolean, description: "Without hooks.fence, turning automatic failover on with maxDataLoss, or changing that bound, gets 409 unless this is true. Not stored." }
                force: { type: boolean, description: "Ignore the ignorable blockers of automatic failover." }
              additionalProperties: false
      responses: *write
    delete:
      operationId: removeCluster
      summary: Remove a cluster or a former alias, if it exists. Its keys stay, and are no longer updated or repaired, unless deleteKeys is true
      x-role: write
      parameters:
        - { name: deleteKeys, in: query, schema: { type: boolean, default: false } }
        - { $ref: "#/components/parameters/wait" }
        - { $ref: "#/components/parameters/timeout" }
      responses: *write
  /v1/clusters/{alias}/declaration:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    put:
      operationId: declareCluster
      summary: Replace the servers and settings of a cluster; never changes the master of a registered one
      description: >-
        Idempotent. The fields are those of the schema Declaration; an absent one returns to its default. Needs the role admin if the cluster
        is monitored before or afterwards. Ends no pause, maintenance or cooldown. A new cluster with servers gets the only
        writable one as its master, or 409; if its settings are then refused, it stays registered and unmonitored. A new cluster without
        servers waits for its first master.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                servers: *servers
                kind: { description: "Default: mysql.", enum: [mysql, mariadb, postgresql] }
                dataCentres: *dataCentres
                autoFailover: { type: boolean }
                maxDataLoss: { type: string }
                failoverDelay: { type: string }
                stallTimeout: { type: string }
                cooldown: { type: string }
                noPromote: *servers
                prefer: *servers
                autoRebuild: { type: boolean }
                strict: { type: boolean }
                acksFrom: { type: string }
                sameDcOnly: { type: boolean }
                publishReplicas: { type: boolean }
                maxReplicaLag: { type: string }
                admit: { type: array, items: { type: string } }
                binlogClients: { type: array, items: { type: string } }
                initialMaster: { description: "Published if the cluster is new, and has no servers or cannot be monitored.", $ref: "#/components/schemas/HostPort" }
                acceptUnboundedLoss: { type: boolean, description: "Without hooks.fence, turning automatic failover on with maxDataLoss, or changing that bound, gets 409 unless this is true. Not stored." }
                force: { type: boolean, description: "Ignore the ignorable blockers of automatic failover." }
                dryRun: { type: boolean, description: "Change nothing. Does not check whether automatic failover would work." }
              additionalProperties: false
      responses:
        "200":
          description: Committed; after a dry run, the master, the cost of semi-sync, and what would stay on the servers.
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/Written" }, { type: object, properties: { master: { type: [string, "null"] }, publishedOnly: { type: boolean }, serverChanges: { type: array, items: { type: string } }, warnings: { type: array, items: { type: string } } }, required: [master], additionalProperties: false }] } } }
        "202": { description: "Committed, but not delivered to the requested stores before the timeout.", content: { application/json: { schema: { $ref: "#/components/schemas/Written" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/master:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    put:
      operationId: publish
      summary: Publish the master of a cluster; promotes no server
      description: >-
        The nodes first probe a monitored server: 409 if it is read-only, if a majority of them cannot reach it, or if it lacks the
        master's transactions. They keep probing for 3.5 s before they refuse. A server that they cannot judge is published with a
        warning, but gets 409 while the monitored master accepts writes (any monitored server, if the master is not monitored). A
        monitored server is published under its listed name. `force` skips all this.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                master: { $ref: "#/components/schemas/HostPort" }
                register: { description: "Register the cluster if it is new; expected is ignored then.", type: boolean, default: false }
                expected: { description: 409 if another server is the master., $ref: "#/components/schemas/HostPort" }
                generation: { description: "Number of the promotion, counted by the failover tool. 409 if the cluster has a master of a higher generation, or another master of the same one.", type: integer, minimum: 1 }
                reason: &reason { type: string, maxLength: 1000 }
                force: { description: Skip the check., type: boolean, default: false }
              required: [master]
              additionalProperties: false
      responses: *write
  /v1/clusters/{alias}/topology:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    get:
      operationId: getTopology
      summary: The servers of a monitored cluster, with each node's probe results
      x-role: read
      responses:
        "200": { description: The topology., content: { application/json: { schema: { $ref: "#/components/schemas/Topology" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/doctor:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: checkCluster
      summary: Check what monitoring, switchover and automatic failover need of a cluster's servers; changes nothing
      x-role: write
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                rebuild: { description: Include what a rebuild needs; implied if automatic rebuild is on., type: boolean, default: false }
                allowUsers: { description: As in a switchover., type: array, items: { type: string } }
                declaration: { description: "Check these servers and settings instead; the cluster need not be registered. Needs the role admin.", $ref: "#/components/schemas/Declaration" }
                master: { description: "With a declaration: the master, in case the nodes cannot determine it.", $ref: "#/components/schemas/HostPort" }
              additionalProperties: false
      responses:
        "200": { description: "The checklist, also if something is missing.", content: { application/json: { schema: { $ref: "#/components/schemas/Checklist" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/acknowledge:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: acknowledge
      summary: End the cooldown after an automatic failover, and the problems of a rejected publish, lost writes and a failed rebuild
      x-role: write
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                dryRun: &dryRun { type: boolean, description: "Change nothing, and respond with the effects." }
              additionalProperties: false
      responses: &writeOrDryRun
        "200":
          description: Committed; after a dry run, its effects.
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/Written" }, { $ref: "#/components/schemas/DryRun" }] } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/unsafe/accept-data:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: acceptData
      summary: Trust the data that a server has now, without a check
      description: >-
        If the server is the master, or is promoted later, every write that it lacks is lost. If a replica has committed errant
        transactions, the leader repairs its GTIDs. The request waits up to 15 s for that, and the repair continues afterwards.
        If a repair is impossible, only the recorded verdict is dropped, and a warning gives the reason.
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                server: { $ref: "#/components/schemas/HostPort" }
                expectedErrant: { description: "Respond with 409 unless errantTransactions is still this, as in a dry run.", type: string }
                dryRun: { description: Only read the errant statements., type: boolean }
              required: [server]
              additionalProperties: false
      responses:
        "200":
          description: Committed, or there was nothing to change, or the result of a dry run.
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/Written" }, { $ref: "#/components/schemas/ErrantPreview" }] } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/unsafe/declare-stopped:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: declareStopped
      summary: Declare that an unreachable replica is stopped, so that it leaves the semi-sync set
      description: >-
        If the replica is still running, a failover can lose the writes that only it has received. 409 while the replica
        responds, or while the master does not accept writes.
      x-role: write
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { server: { $ref: "#/components/schemas/HostPort" } }, required: [server], additionalProperties: false } } }
      responses:
        "200": { description: "Committed, or there was nothing to change.", content: { application/json: { schema: { $ref: "#/components/schemas/Written" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/rejoin:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: rejoin
      summary: Attach a server to the master
      description: The server must be monitored, read-only, not replicating, neither incomplete nor being rebuilt, and without errant transactions. Waits up to 15 s for the leader.
      x-role: write
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { server: { $ref: "#/components/schemas/HostPort" } }, required: [server], additionalProperties: false } } }
      responses:
        "200":
          description: The server replicates from the master, or will when its maintenance or the pause has ended.
          content:
            application/json:
              schema:
                type: object
                properties:
                  alias: { type: string }
                  server: { $ref: "#/components/schemas/HostPort" }
                  master: { $ref: "#/components/schemas/HostPort" }
                  outcome: { enum: [rejoined, unchanged, pending] }
                required: [alias, server, master, outcome]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/rebuild:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: rebuild
      summary: Erase a server, fill it with a copy of another one, and rejoin it
      description: Responds when the rebuild has begun; follow it in the field rebuilds of the cluster. 409 lists the blockers.
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                server: { $ref: "#/components/schemas/HostPort" }
                donor: { description: "Default: a healthy replica, or else the master.", $ref: "#/components/schemas/HostPort" }
                method: { description: "Default: clone, if the server has loaded that plugin.", enum: [clone, hook] }
                discardErrant: { description: Erase errant transactions without saving them., type: boolean }
                discardSchemas: { description: Erase these schemas although only this server has them., type: array, maxItems: 100, items: { type: string, maxLength: 64 } }
                expectedErrant: { description: "Respond with 409 unless errantTransactions is still this, as in a dry run.", type: string }
                dryRun: { type: boolean, description: Only runs the checks. }
              required: [server]
              additionalProperties: false
      responses:
        "200":
          description: The rebuild has begun; for a dry run, its plan or its blockers.
          content:
            application/json:
              schema:
                type: object
                properties:
                  alias: { type: string }
                  server: { $ref: "#/components/schemas/HostPort" }
                  blockers: { description: "If there are any, the following fields are absent.", type: array, items: { $ref: "#/components/schemas/Blocker" } }
                  donor: { $ref: "#/components/schemas/HostPort" }
                  method: { enum: [clone, hook] }
                  errantTransactions: { description: "Their GTIDs, for display; empty if none is known.", type: string }
                  warnings: { type: array, items: { type: string } }
                  rebuild: { description: Absent after a dry run., $ref: "#/components/schemas/Rebuild" }
                required: [alias, server, blockers]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/pause:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    put:
      operationId: pauseCluster
      summary: Pause the automatic failover of a cluster
      x-role: write
      requestBody: &pause
        required: true
        content: { application/json: { schema: { type: object, properties: { for: { type: string, example: "2h", description: "From 1m to 30d." }, reason: *reason, dryRun: *dryRun }, required: [for], additionalProperties: false } } }
      responses: *writeOrDryRun
    delete:
      operationId: resumeCluster
      summary: Resume the automatic failover of a cluster
      x-role: write
      parameters: [{ $ref: "#/components/parameters/dryRun" }]
      responses: *writeOrDryRun
  /v1/clusters/{alias}/maintenance/{server}:
    parameters: [{ $ref: "#/components/parameters/alias" }, { name: server, in: path, required: true, schema: { $ref: "#/components/schemas/HostPort" } }]
    put:
      operationId: beginMaintenance
      summary: Put a server into maintenance; 409 if the master needs its semi-sync ACKs, unless force is true
      x-role: write
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { for: { type: string }, reason: { type: string }, force: { type: boolean }, dryRun: { type: boolean } }, required: [for], additionalProperties: false } } }
      responses: *writeOrDryRun
    delete:
      operationId: endMaintenance
      summary: End the maintenance of a server
      x-role: write
      parameters: [{ $ref: "#/components/parameters/dryRun" }]
      responses: *writeOrDryRun
  /v1/maintenance/{dc}:
    parameters: [{ name: dc, in: path, required: true, schema: { type: string } }]
    put:
      operationId: beginDataCentreMaintenance
      summary: Rank the candidates of a data centre last, and let no stopped store of it block a switchover
      x-role: write
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { for: { type: string }, reason: { type: string } }, required: [for], additionalProperties: false } } }
      responses: *write
    delete:
      operationId: endDataCentreMaintenance
      summary: End the maintenance of a data centre
      x-role: write
      responses: *write
  /v1/notify:
    post:
      operationId: sendTestNotification
      summary: Send a test to the receivers of this node's notifications
      x-role: write
      responses:
        "200": { description: "By receiver, why it was not accepted; empty if it was.", content: { application/json: { schema: { type: object, additionalProperties: { type: string } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/pause:
    put:
      operationId: pauseAll
      summary: Pause the automatic failover of all clusters
      x-role: write
      requestBody: *pause
      responses: *writeOrDryRun
    delete:
      operationId: resumeAll
      summary: End the pause of all clusters; those paused individually stay paused
      x-role: write
      parameters: [{ $ref: "#/components/parameters/dryRun" }]
      responses: *writeOrDryRun
  /v1/unsafe/release-failovers:
    post:
      operationId: releaseFailovers
      summary: Start the automatic failovers that wait for the group's limit
      description: Each failover can lose its master's latest writes, and all writes that this master still accepts.
      x-role: write
      responses: *write
  /v1/clusters/{alias}/promotion:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: reportPromotion
      summary: Report a promotion by another tool; the nodes verify it, then publish the master
      description: >-
        As publish, with the problem type not-published if the server fails the check. 404 if the cluster is not monitored.
      x-role: write
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { master: { $ref: "#/components/schemas/HostPort" }, register: { type: boolean }, generation: { type: integer, minimum: 1 } }, required: [master], additionalProperties: false } } }
      responses: *write
  /v1/clusters/{alias}/switchover:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: switchover
      summary: Demote the reachable master of a MySQL or MariaDB cluster and promote a replica, without data loss
      description: >-
        Responds when the new master accepts writes. 409 lists the blockers, or says why the switchover was aborted and the
        old master is writable again; 504 means that it is still running.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                candidate: { description: "The replica to promote; the best one if absent. Nothing changes if it is the master.", $ref: "#/components/schemas/HostPort" }
                candidateDataCentre: { description: "Promote the best replica of this data centre. Nothing changes if the master is there.", type: string }
                from: { description: "Nothing changes unless this is the master.", $ref: "#/components/schemas/HostPort" }
                fromDataCentre: { description: "Switch over to another data centre. Nothing changes if the master is elsewhere.", type: string }
                expected: { description: "Respond with 409 unless this is the master, as it was in a dry run.", $ref: "#/components/schemas/HostPort" }
                dryRun: { type: boolean, description: "Only runs the checks." }
                ignore: { description: "Blockers to override.", type: array, items: { enum: [hook-veto, undeliverable, privileged-client, maintenance, errant-transactions, purged-transactions, older-version] } }
                allowUsers: { description: "Database users whose connections are no privileged-client blocker, because they do not write.", type: array, items: { type: string } }
                reason: { type: string, maxLength: 1000 }
              additionalProperties: false
      responses:
        "200": { description: "The completed switchover; for a dry run, the plan and its blockers.", content: { application/json: { schema: { $ref: "#/components/schemas/ReparentResult" } } } }
        "202": { description: "Completed, but not delivered to the requested stores before the timeout.", content: { application/json: { schema: { $ref: "#/components/schemas/ReparentResult" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/failover:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: failover
      summary: Promote a replica of a MySQL or MariaDB cluster whose master is dead, or cannot commit
      description: >-
        The caller asserts that a dead master stays down until a replica is promoted. Responds when the new master
        accepts writes. 409 lists the blockers; 504 means that the failover is still running. A body with master is 400: to
        publish a master, use PUT /v1/clusters/{alias}/master.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                candidate: { description: "The replica to promote, unless another one has received more; the best one if absent.", $ref: "#/components/schemas/HostPort" }
                candidateDataCentre: { description: "As candidate, with the best replica of this data centre.", type: string }
                expected: { description: "Respond with 409 unless this is the master, as it was in a dry run.", $ref: "#/components/schemas/HostPort" }
                dryRun: { type: boolean, description: "Only runs the checks." }
                force: { type: boolean, description: "Overrides every ignorable blocker." }
                skipHooks: { description: "Needs force. Run no hook, and kill one that is running.", type: boolean }
                maxLostTransactions: { description: "Respond with 409 if lostTransactions is higher than this, its value in a dry run.", type: integer, minimum: 0 }
                reason: { type: string, maxLength: 1000 }
              additionalProperties: false
      responses:
        "200": { description: "The completed failover; for a dry run, the plan and its blockers.", content: { application/json: { schema: { $ref: "#/components/schemas/ReparentResult" } } } }
        "202": { description: "Completed, but not delivered to the requested stores before the timeout.", content: { application/json: { schema: { $ref: "#/components/schemas/ReparentResult" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/abort:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: abort
      summary: End a running switchover, failover or rebuild
      description: >-
        A switchover that has not published its candidate rolls back; the response waits up to 12 seconds for that. Otherwise the servers
        stay as they are. With automatic failover on, a cooldown begins unless the switchover rolls back or the promotion was finished.
        Without server and expectedId, a rebuild is ended if no switchover or failover is running; 409 if several rebuilds are
        running, or if a switchover or failover has ended in the last five minutes.
      x-role: write
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                dryRun: *dryRun
                server: { description: "End the rebuild of this server. Once its copy has begun, it stays incomplete.", $ref: "#/components/schemas/HostPort" }
                expectedId: { description: "Respond with 409 if the running operation has a different id. Needs expectedPhase.", type: integer, minimum: 1 }
                expectedPhase: { description: "Respond with 409 if the operation is running in another phase, in which the abort would have other effects.", enum: [demoting, promoting, repointing, done] }
              additionalProperties: false
      responses:
        "200": { description: "Also if nothing was running.", content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/Aborted" }, { $ref: "#/components/schemas/AbortedRebuild" }, { $ref: "#/components/schemas/DryRun" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/discover:
    post:
      operationId: discoverServers
      summary: Follow replication from these servers in both directions, to find all of a cluster
      x-role: admin
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { kind: *kind, servers: { type: array, items: { $ref: "#/components/schemas/HostPort" } }, monitored: { type: array, description: "Servers that are monitored already: they are listed, but their replication is not followed.", items: { $ref: "#/components/schemas/HostPort" } }, allowed: { type: array, description: "The nodes log in there, too, if these servers name them.", items: { $ref: "#/components/schemas/HostPort" } }, alias: { type: string, description: "The cluster, which can have a login of its own." } }, additionalProperties: false } } }
      responses:
        "200": { description: "The servers, and warnings about replicas that were not found.", content: { application/json: { schema: { type: object, properties: { servers: { type: array, items: { $ref: "#/components/schemas/DiscoveredServer" } }, notProbed: { type: array, description: "Names that these servers use for others.", items: { $ref: "#/components/schemas/HostPort" } }, warnings: { type: array, items: { type: string } } }, required: [servers, notProbed, warnings], additionalProperties: false } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/clusters/{alias}/rename:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: renameCluster
      summary: Give a cluster another alias; the keys of the old alias follow the master until that alias is removed
      description: A monitored cluster needs the role admin, because the alias selects its database logins. A warning says if they change.
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { alias: { type: string } }, required: [alias], additionalProperties: false }
      responses: *write
  /v1/clusters/{alias}/submit:
    parameters: [{ $ref: "#/components/parameters/alias" }]
    post:
      operationId: submitCluster
      summary: Write a cluster's keys to every store again, with a new revision
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      responses: *write
  /v1/submit:
    post:
      operationId: submitAll
      summary: Write the keys of all clusters to every store again
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      responses: *write
  /v1/kv:
    get:
      operationId: listEntries
      summary: Entries under a prefix
      x-role: read
      parameters:
        - { name: prefix, in: query, schema: { type: string, default: "" } }
        - { name: store, in: query, description: "Read this store of this node, instead of the replicated state.", schema: { type: string } }
      responses:
        "200": { description: Sorted by key., content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/RevisedEntry" } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/kv/{key}:
    parameters: [{ name: key, in: path, required: true, description: Can contain slashes., schema: { type: string } }]
    get:
      operationId: getEntry
      summary: One entry
      x-role: read
      parameters: [{ $ref: "#/components/parameters/consistent" }]
      responses:
        "200": { description: The entry., content: { application/json: { schema: { $ref: "#/components/schemas/RevisedEntry" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      operationId: putEntry
      summary: Set a plain entry
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { value: { type: string } }, required: [value], additionalProperties: false }
      responses: *write
    delete:
      operationId: deleteEntry
      summary: Delete a plain entry, or all keys of a removed cluster
      x-role: write
      parameters: [{ $ref: "#/components/parameters/wait" }, { $ref: "#/components/parameters/timeout" }]
      responses: *write
  /v1/history:
    get:
      operationId: getHistory
      summary: The latest changes of master, newest first, with the time of delivery to each store of each node
      x-role: read
      parameters:
        - { name: cluster, in: query, description: "Only the changes of this alias, with up to three that are older than the group's last 1000.", schema: { type: string } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0, maximum: 1000, default: 1000 } }
      responses:
        "200": { description: At most 1000., content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/MasterChange" } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/leader:
    post:
      operationId: transferLeadership
      summary: Transfer leadership to another member
      x-role: write
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { to: { type: string } }, required: [to], additionalProperties: false }
      responses:
        "200": { description: The new leader., content: { application/json: { schema: { type: object, properties: { leader: { type: string }, changed: { type: boolean } }, required: [leader, changed], additionalProperties: false } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/snapshots:
    post:
      operationId: takeSnapshot
      summary: Take a snapshot on this node
      x-role: write
      responses:
        "200": { description: The snapshot is on disk., content: { application/json: { schema: { type: object, properties: { snapshotIndex: { type: integer } }, required: [snapshotIndex], additionalProperties: false } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/snapshots/newest:
    get:
      operationId: getNewestSnapshot
      summary: Download a snapshot, for a backup
      x-role: admin
      responses:
        "200":
          description: A snapshot, base64.
          content: { application/json: { schema: { type: object, properties: { node: { type: string }, bytes: { type: string, contentEncoding: base64 } }, required: [node, bytes], additionalProperties: false } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/members:
    get:
      operationId: listMembers
      summary: The members of the group
      x-role: read
      responses:
        "200": { description: Sorted by id., content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Member" } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      operationId: addMember
      summary: Add a member
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: { id: { type: string }, raft: { $ref: "#/components/schemas/HostPort" }, http: { type: string, format: uri } }
              required: [id, raft, http]
              additionalProperties: false
      responses: &members
        "200": { description: The new list of members., content: { application/json: { schema: { $ref: "#/components/schemas/MembersChanged" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/members/{id}:
    parameters: [{ name: id, in: path, required: true, schema: { type: string } }]
    put:
      operationId: updateMember
      summary: Replace a member by a node with an empty disk
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: { raft: { $ref: "#/components/schemas/HostPort" }, http: { type: string, format: uri } }
              required: [raft, http]
              additionalProperties: false
      responses: *members
    delete:
      operationId: removeMember
      summary: Remove a member
      x-role: admin
      responses: *members
  /v1/members/{id}/stores/{store}:
    parameters:
      - { name: id, in: path, required: true, schema: { type: string } }
      - { name: store, in: path, required: true, schema: { type: string } }
    delete:
      operationId: retireStore
      summary: Forget a store that is missing from a member's configuration
      x-role: admin
      responses:
        "200": { description: Committed., content: { application/json: { schema: { $ref: "#/components/schemas/Written" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/tokens:
    get:
      operationId: listTokens
      summary: The tokens of the group, and those in this node's tokens file
      x-role: admin
      responses:
        "200": { description: Without their secrets., content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Token" } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      operationId: createToken
      summary: Create a token that is valid on every node
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                name: { type: string }
                role: { enum: [read, write, admin] }
                clusters: { type: array, minItems: 1, items: { type: string }, description: "Aliases, or prefixes that end with *; without this field, the token can change all clusters. Not with the role admin." }
                expiresIn: { type: string, description: "For example 90d; without this field, it does not expire." }
                hash: { type: string, description: "As in a tokens file. Without it, the node creates the secret." }
              required: [name, role]
              additionalProperties: false
      responses:
        "200":
          description: The token, unless hash was given. It is not shown again.
          content:
            application/json:
              schema:
                type: object
                properties: { name: { type: string }, role: { type: string }, clusters: { type: array, items: { type: string } }, token: { type: string } }
                required: [name, role, clusters]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/tokens/{name}:
    parameters: [{ name: name, in: path, required: true, schema: { type: string } }]
    delete:
      operationId: revokeToken
      summary: Revoke a token on all nodes, also one in their tokens files
      x-role: admin
      responses:
        "200":
          description: No node accepts it any more.
          content:
            application/json:
              schema:
                type: object
                properties: { name: { type: string }, notAsked: { type: array, items: { type: string }, description: "Nodes that did not respond: their tokens files may have another token of this name." } }
                required: [name, notAsked]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/tokens/{name}/confirm:
    parameters: [{ name: name, in: path, required: true, schema: { type: string } }]
    post:
      operationId: confirmToken
      summary: Accept a token again that a restore has suspended
      x-role: admin
      responses:
        "200":
          description: All nodes accept it.
          content:
            application/json:
              schema:
                type: object
                properties: { name: { type: string }, notAsked: { type: array, items: { type: string }, description: "Nodes that did not respond: another token of this name in their tokens files stays suspended." } }
                required: [name, notAsked]
                additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/epoch:
    get:
      operationId: getEpoch
      summary: The group's epoch, and those in this node's stores
      x-role: read
      parameters: [{ name: timeout, in: query, description: "Timeout for each store; at most 60s.", schema: { type: string, default: 5s } }, { name: everywhere, in: query, description: Include the stores of the other members., schema: { type: boolean, default: false } }]
      responses:
        "200": { description: By store., content: { application/json: { schema: { $ref: "#/components/schemas/Epoch" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      operationId: raiseEpoch
      summary: Raise the epoch, so that this group's revisions are newer than those of an earlier group
      x-role: admin
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { atLeast: { type: integer, minimum: 1, maximum: 8190 } }, required: [atLeast], additionalProperties: false }
      responses: *write
  /v1/stores/{store}/adopt:
    parameters: [{ name: store, in: path, required: true, schema: { type: string } }]
    post:
      operationId: adoptStore
      summary: Adopt a store of this node that another group owns
      x-role: admin
      responses:
        "200":
          description: This group owns the store.
          content: { application/json: { schema: { type: object, properties: { store: { type: string }, owner: { type: string } }, required: [store, owner], additionalProperties: false } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/debug:
    get:
      operationId: getDebugReports
      summary: Each member's version, configuration, probes and timelines, without secrets
      description: For bug reports. Needs no leader, and waits up to 10 s for each member.
      x-role: admin
      responses:
        "200":
          description: Sorted by id.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  properties:
                    id: { type: string }
                    report: { description: "A JSON document whose fields can change in any version; null if the member has not responded.", type: [string, "null"] }
                  required: [id, report]
                  additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/reload:
    post:
      operationId: reload
      summary: Reload this node's configuration file, and apply changes that need no restart
      x-role: admin
      responses:
        "200":
          description: The applied changes, and the keys that need a restart.
          content:
            application/json:
              schema:
                type: object
                properties: { applied: { type: array, items: { type: string } }, needsRestart: { type: array, items: { type: string } } }
                required: [applied, needsRestart]
                additionalProperties: false
        "400": { description: "The file has errors, listed in problems; nothing was changed.", content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/events:
    get:
      operationId: streamEvents
      summary: Live changes of this node (server-sent events)
      description: >-
        The first event, hello, is the response of GET /v1/node. The others are leader (the schema LeaderEvent), master (MasterEvent),
        store (Store or RemovedStore) and drift (DriftEvent). A client that reads too slowly is disconnected, and should reconnect. At most
        200 streams at a time.
      x-role: read
      responses:
        "200": { description: "A stream that ends when the node stops.", content: { text/event-stream: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/overview:
    get:
      operationId: getOverview
      summary: One row for each cluster, with the master that each data centre names; old masters come first, then other problems
      x-role: read
      parameters:
        - { name: search, in: query, description: "A part of the alias or of the address of any server or old master, in any case.", schema: { type: string } }
        - { name: cluster, in: query, description: Only this alias; 404 if it is unknown., schema: { type: string } }
        - { name: problems, in: query, description: "Only clusters that have a problem, or no master in some data centre.", schema: { type: boolean, default: false } }
        - { name: offset, in: query, description: The number of rows to skip., schema: { type: integer, minimum: 0, default: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0, maximum: 1000, default: 100 } }
      responses:
        "200": { description: Waits up to three seconds for a member that does not respond., content: { application/json: { schema: { $ref: "#/components/schemas/Overview" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /v1/pending:
    get:
      operationId: listPending
      summary: Write sets that are not delivered yet, for each store of each node; at most 1000 for each store
      x-role: read
      responses:
        "200":
          description: By node.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  properties: { id: { type: string }, reachable: { type: boolean }, stores: { $ref: "#/components/schemas/PendingHeads" }, truncated: { $ref: "#/components/schemas/Truncated" } }
                  required: [id, reachable]
                  additionalProperties: false
        default: { $ref: "#/components/responses/Problem" }
  /v1/openapi.yaml:
    get:
      operationId: getOpenApi
      summary: This document
      x-role: none
      security: []
      responses:
        "200": { description: YAML., content: { application/yaml: { schema: { type: string } } } }
  /health/live:
    get: &health
      operationId: checkLive
      summary: 200 or 503, for load balancers and supervisors
      description: With `?stamp`, live and ready set the cookie `heliograph-stamp`. Send it with the next write and all its retries.
      x-role: none
      security: []
      responses:
        "200": { description: "Yes.", content: { text/plain: { schema: { type: string } } } }
        "503": { description: "No.", content: { text/plain: { schema: { type: string } } } }
  /health/ready: { get: { <<: *health, operationId: checkReady } }
  /health/leader: { get: { <<: *health, operationId: checkLeader } }
  /health/master/{alias}/{master}:
    parameters: [{ $ref: "#/components/parameters/alias" }, { name: master, in: path, required: true, description: "host:port", schema: { type: string } }]
    get:
      operationId: checkMaster
      summary: Whether a server is the master of a cluster, for the agent check of a proxy
      x-role: read
      responses:
        "200": { description: It is., content: { text/plain: { schema: { type: string } } } }
        "409": { description: Another one is., content: { text/plain: { schema: { type: string } } } }
        "503": { description: "This node does not know: it has just started, has had no quorum for ten election timeouts, or holds the cluster.", content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /health/replica/{alias}/{server}:
    parameters: [{ $ref: "#/components/parameters/alias" }, { name: server, in: path, required: true, description: "host:port", schema: { type: string } }]
    get:
      operationId: checkReplica
      summary: Whether a load balancer may send reads to a server
      x-role: read
      parameters: [{ name: max-lag, in: query, description: "The highest replication lag, such as 5s. By default, maxReplicaLag if the cluster publishes its replicas, and otherwise any.", schema: { type: string } }]
      responses:
        "200": { description: It replicates from the published master within the lag., content: { text/plain: { schema: { type: string } } } }
        "503": { description: "It must get no reads, or this node does not know; the body has the reason.", content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /metrics:
    get:
      operationId: getMetrics
      summary: Metrics for Prometheus
      x-role: read
      responses:
        "200": { description: Prometheus text format., content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: "NAME.SECRET, from heliograph token create." }
    basic: { type: http, scheme: basic, description: "The token's name, and its secret as the password." }
  parameters:
    alias: { name: alias, in: path, required: true, schema: { type: string, minLength: 1, maxLength: 128 } }
    wait:
      name: wait
      in: query
      description: "Wait until the write is committed, or delivered to the stores of this node, of a majority of the nodes, or of all nodes."
      schema: { enum: [committed, local, quorum, all], default: committed }
    dryRun: { name: dryRun, in: query, description: "Change nothing, and respond with the effects.", schema: { type: boolean, default: false } }
    consistent: { name: consistent, in: query, description: "Whether the response must contain all that was committed before the request. Status 503 without a quorum.", schema: { type: boolean, default: false } }
    timeout: { name: timeout, in: query, description: "For example 750ms or 10s; at most 60s.", schema: { type: string, default: 5s } }
  responses:
    Problem:
      description: "400 invalid request, 401 no valid token, 403 role too low, 404 not found, 405 method not supported, 408 body too slow, 409 conflict, 413 body too large, 429 too many wrong tokens, 500 internal error, 503 not available."
      content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  schemas:
    HostPort: { type: string, pattern: "^.+:[0-9]+$", examples: ["db1:3306"] }
    Problem:
      type: object
      properties:
        type: { type: string, pattern: "^urn:heliograph:problem:[a-z-]+$", description: Kind of the problem. }
        title: { type: string, minLength: 1 }
        status: { type: integer, minimum: 400, maximum: 599 }
        detail: { type: string, minLength: 1, description: What happened. }
        next: { type: string, minLength: 1, description: What to do next. }
        field: { type: string, description: The field of the request that is invalid. }
        fieldProblem: { type: string, description: "The detail without the name of that field, for a form that has its own label." }
        outcome: { enum: [refused, partial, unknown] }
        actual: { $ref: "#/components/schemas/HostPort" }
        problems: { description: "Errors in the configuration file, or the blockers of an operation.", type: array, items: { type: string } }
        server: { description: For a rebuild., $ref: "#/components/schemas/HostPort" }
        alias: { description: "For a switchover or failover; this field and the following ones are as in ReparentResult.", type: string }
        from: { $ref: "#/components/schemas/HostPort" }
        to: { type: [string, "null"] }
        blockers: { type: array, items: { $ref: "#/components/schemas/Blocker" } }
        lostTransactions: { type: integer }
        warnings: { type: array, items: { type: string } }
        outageMillis: { $ref: "#/components/schemas/OutageMillis" }
        outageIsLowerBound: { $ref: "#/components/schemas/OutageIsLowerBound" }
        loss: { oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        dataLoss: { $ref: "#/components/schemas/DataLoss" }
        unconfirmedCommits: { $ref: "#/components/schemas/UnconfirmedCommits" }
        timeline: { $ref: "#/components/schemas/Timeline" }
      required: [type, title, status, detail, next]
      additionalProperties: false
    Entry:
      type: object
      properties: { key: { type: string }, value: { type: string } }
      required: [key, value]
      additionalProperties: false
    RevisedEntry:
      type: object
      properties: { key: { type: string }, value: { type: string }, revision: { $ref: "#/components/schemas/Revision" }, quorum: { $ref: "#/components/schemas/Quorum" }, asOf: { $ref: "#/components/schemas/AsOf" } }
      required: [key, value, revision]
      additionalProperties: false
    Quorum: { description: Whether this node has a quorum. Without one it may have missed changes after asOf., type: boolean }
    AsOf: { description: "The node knows every change that was committed before; now, if it has a quorum.", type: string, format: date-time }
    Revision: { type: integer, minimum: 0, maximum: 9006099743113215, description: "epoch * 2^40 + index in the log." }
    StoreFlags: { type: object, additionalProperties: { type: boolean } }
    Written:
      type: object
      properties:
        revision: { $ref: "#/components/schemas/Revision" }
        outcome: { const: committed }
        changed: { type: boolean }
        loss: { description: "If the write has replaced the master of a monitored cluster.", $ref: "#/components/schemas/Loss" }
        entries: { type: array, items: { $ref: "#/components/schemas/Entry" } }
        deleted: { type: array, items: { type: string } }
        delivered: { type: object, additionalProperties: { $ref: "#/components/schemas/StoreFlags" } }
        unreachable: { type: array, items: { type: string } }
        warnings: { type: array, items: { type: string } }
        serverChanges: { description: "After a repair, or with automatic failover: what was set on the database servers, and what semi-sync adds to each commit; one line each.", type: array, items: { type: string } }
        cluster: { description: "After adding, configuring, acknowledging, pausing or resuming: the resulting state.", $ref: "#/components/schemas/Cluster" }
        master: { description: "After a declaration; null while the cluster waits for its first master.", type: [string, "null"] }
        publishedOnly: { description: "After a declaration whose initialMaster was published, without monitoring.", type: boolean }
        released: { description: The clusters whose failovers were released., type: array, items: { type: string } }
        pausedUntil: { description: After pausing or resuming all clusters., $ref: "#/components/schemas/Deadline" }
      required: [revision, outcome, changed, entries, delivered]
      additionalProperties: false
    Cluster:
      type: object
      properties:
        alias: { type: string }
        formerKeys: { description: "The keys of former aliases, which still follow the master.", type: array, items: { type: string } }
        name: { $ref: "#/components/schemas/HostPort" }
        master: { $ref: "#/components/schemas/HostPort" }
        loss: { description: "Of the last change of master.", oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        revision: { $ref: "#/components/schemas/Revision" }
        generation: { type: integer, format: int64, description: "The highest that a publish has had. Absent if none had one." }
        withdrawn: { $ref: "#/components/schemas/Withdrawn" }
        blank: { $ref: "#/components/schemas/Blank" }
        monitoring: { $ref: "#/components/schemas/Monitoring" }
        rebuilds: { $ref: "#/components/schemas/Rebuilds" }
        conditions: { $ref: "#/components/schemas/Conditions" }
        condition: { type: string, description: "The first of the most severe conditions, or none; severity, since and message describe it." }
        severity: { $ref: "#/components/schemas/Severity" }
        since: { type: string, format: date-time }
        message: { type: string, description: "What has happened, in one line." }
        proposal: { $ref: "#/components/schemas/Proposal" }
        readiness: { $ref: "#/components/schemas/Readiness" }
        quorum: { $ref: "#/components/schemas/Quorum" }
        asOf: { $ref: "#/components/schemas/AsOf" }
        entries: { type: array, items: { $ref: "#/components/schemas/Entry" } }
        delivered: { type: object, additionalProperties: { $ref: "#/components/schemas/StoreFlags" } }
        lastOperation: { description: "Only from GET /v1/clusters/{alias}.", $ref: "#/components/schemas/Operation" }
        problems: { $ref: "#/components/schemas/HealthProblems" }
      required: [alias, name, master, loss, revision, withdrawn, blank, quorum, asOf, entries, delivered, problems]
      additionalProperties: false
    WaitingCluster:
      type: object
      properties:
        alias: { type: string }
        waiting: { const: true }
        quorum: { $ref: "#/components/schemas/Quorum" }
        asOf: { $ref: "#/components/schemas/AsOf" }
      required: [alias, waiting, quorum, asOf]
      additionalProperties: false
    Declaration:
      description: The settings that differ from their defaults, as in Monitoring; empty for an unmonitored cluster.
      type: object
      properties:
        servers: *servers
        kind: { const: postgresql }
        dataCentres: *dataCentres
        autoFailover: { const: true }
        autoRebuild: { const: true }
        strict: { const: true }
        acksFrom: { type: string }
        maxDataLoss: { type: string }
        failoverDelay: { type: string }
        stallTimeout: { type: string }
        cooldown: { type: string }
        noPromote: *servers
        prefer: *servers
        sameDcOnly: { const: true }
        publishReplicas: { const: true }
        maxReplicaLag: { type: string }
        admit: { type: array, items: { type: string } }
        binlogClients: { type: array, items: { type: string } }
      additionalProperties: false
    Severity:
      description: "critical: applications cannot write, or the master is unknown. warning: they can, but redundancy is reduced."
      enum: [ok, warning, critical]
    Command: { description: "A complete command that helps; empty if there is none.", type: string }
    Remedy:
      type: object
      properties:
        step: { description: "The safe next step, which never loses an acknowledged write. Only that of a blocker can be empty.", type: string }
        command: { $ref: "#/components/schemas/Command" }
        lastResort: { $ref: "#/components/schemas/LastResort" }
        action: { $ref: "#/components/schemas/RemedyAction" }
      required: [step, command, lastResort, action]
      additionalProperties: false
    LastResort:
      description: For when the safe step is impossible, or too slow; null if there is none.
      type: [object, "null"]
      properties:
        step: { type: string }
        command: { $ref: "#/components/schemas/Command" }
        cost: { description: "What it can lose, or put at risk.", type: string }
        action: { $ref: "#/components/schemas/RemedyAction" }
      required: [step, command, cost, action]
      additionalProperties: false
    RemedyAction:
      description: >-
        The command of a step as data; null if no kind describes it. It applies to the cluster that has the problem,
        except that resume-all ends the pause of all clusters. As a safe step, its command is only the dry run, whose
        result the operator must read first. Only a last resort can be a force-failover.
      type: [object, "null"]
      properties:
        kind: { enum: [failover, force-failover, resume, resume-all, acknowledge, end-maintenance, abort, rejoin, rebuild] }
        server: { description: "The server that the command names. An abort with a server ends that server's rebuild.", type: [string, "null"] }
      required: [kind, server]
      additionalProperties: false
    HealthProblems: { description: The worst first., type: array, items: { $ref: "#/components/schemas/HealthProblem" } }
    HealthProblem:
      type: object
      properties:
        name: { description: "The condition; see docs/runbooks/README.md.", type: string }
        severity: { $ref: "#/components/schemas/Severity" }
        subject: { description: "A cluster, a node, a store as NODE/STORE, or the group.", type: string }
        cluster: { description: The subject if it is a cluster; otherwise null., type: [string, "null"] }
        title: { description: One sentence without a full stop., type: string }
        server: { description: "The server that it is about; null for the master, or the whole subject.", type: [string, "null"] }
        since: { description: Null unless the probes of a cluster have found it., type: [string, "null"], format: date-time }
        facts: &facts { description: "What has happened, as sentences.", type: array, items: { type: string } }
        impact: { description: What applications see., type: string }
        remedy: { $ref: "#/components/schemas/Remedy" }
        runbook: { description: "A path on any node, such as /docs/runbooks/dead-master.md.", type: string }
        consequences:
          description: Up to six of the conditions that end when this one does.
          type: array
          items:
            type: object
            properties: { name: { type: string }, subject: { type: string }, facts: *facts, lastResort: { $ref: "#/components/schemas/LastResort" } }
            required: [name, subject, facts, lastResort]
            additionalProperties: false
        consequenceCount: { type: integer }
        affectedClusters: { description: Up to six of the clusters that have a problem because of this one., type: array, items: { type: string } }
      required: [name, severity, subject, cluster, title, server, since, facts, impact, remedy, runbook, consequences, consequenceCount, affectedClusters]
      additionalProperties: false
    Withdrawn: { type: boolean, description: "Whether the master is withdrawn, because it is dead or a failover has begun to replace it. The keys still name it, unless they are blank." }
    Blank: { type: boolean, description: "Whether the keys are empty, because of the setting topology.blank-after." }
    Proposal: { description: "The new master that the nodes agree on, until it is published.", type: [string, "null"] }
    Deadline: { description: "null if there is none, or it has passed.", type: [string, "null"], format: date-time }
    Monitoring:
      description: Settings and restrictions of a monitored cluster.
      type: object
      properties:
        kind: { enum: [mysql, postgresql] }
        servers: *servers
        dataCentres: { description: Declared data centre by server., type: object, additionalProperties: { type: string } }
        autoFailover: { type: boolean }
        autoRebuild: { type: boolean }
        strict: { type: boolean }
        acksFrom: { description: "other-data-centre or any; null if the operator has not chosen.", type: [string, "null"] }
        protected: { description: "Whether the semi-sync set has every acknowledged write, so that an automatic failover may rely on it; null without lossless automatic failover.", type: [boolean, "null"] }
        semiSyncSet: { description: The replicas that may send semi-sync ACKs., type: array, items: { $ref: "#/components/schemas/HostPort" } }
        rejoining: { description: "Servers that the leader repoints to the master as soon as it can, such as a dead old master.", type: array, items: { $ref: "#/components/schemas/HostPort" } }
        maxDataLoss: { description: "A time such as 5s; null if no acknowledged write may be lost.", type: [string, "null"] }
        failoverDelay: { type: string, example: "1400ms" }
        stallTimeout: { type: string, example: "3s" }
        cooldown: { type: string, description: "A time, or default.", example: "1h" }
        noPromote: *servers
        prefer: *servers
        sameDcOnly: { type: boolean }
        publishReplicas: { type: boolean }
        maxReplicaLag: { type: [string, "null"], description: "Null unless the replicas are published." }
        admit: { type: array, items: { type: string } }
        binlogClients: { type: array, items: { type: string } }
        cooldownUntil: { $ref: "#/components/schemas/Deadline" }
        ownPausedUntil: { description: "The end of the cluster's own pause.", $ref: "#/components/schemas/Deadline" }
        pausedUntil: { description: "The later of the cluster's pause and that of all clusters. A time in the year 9999 stands for the pause of a restored group, which only DELETE /v1/pause ends.", $ref: "#/components/schemas/Deadline" }
        maintenance:
          type: array
          items: { type: object, properties: { server: { $ref: "#/components/schemas/HostPort" }, until: { type: string, format: date-time }, reason: { type: string } }, required: [server, until, reason], additionalProperties: false }
      required: [kind, servers, dataCentres, autoFailover, autoRebuild, strict, acksFrom, protected, semiSyncSet, rejoining, maxDataLoss, failoverDelay, stallTimeout, cooldown, noPromote, prefer, sameDcOnly, publishReplicas, maxReplicaLag, cooldownUntil, pausedUntil, ownPausedUntil, maintenance]
      additionalProperties: false
    Checklist:
      type: object
      properties:
        alias: { type: string }
        master: { $ref: "#/components/schemas/HostPort" }
        masterUnknown: { type: boolean, description: "Whether the nodes cannot determine the master of a declaration. Another server then stands in for it, and has the master's accounts." }
        ok: { type: boolean, description: Whether no check is missing or unknown. }
        checks:
          type: array
          items:
            type: object
            properties:
              server: { type: [string, "null"], description: Null for the whole cluster. }
              neededFor: { type: string, enum: [monitoring, switchover, auto-failover, rebuild] }
              state: { type: string, enum: [ok, automatic, note, warning, unknown, missing], description: "automatic: enabling automatic failover sets it. note: a risk whose remedy the nodes cannot see." }
              message: { type: string }
            required: [server, neededFor, state, message]
            additionalProperties: false
        servers:
          type: array
          items:
            type: object
            properties:
              server: { $ref: "#/components/schemas/HostPort" }
              accounts: &accountsToCreate
                type: array
                description: The accounts to create or complete; for no listed server but the master. One account can be listed more than once.
                items:
                  type: object
                  properties:
                    user: { type: string }
                    host: { type: string, description: Has wildcards only if the master already has this account. }
                    login: { type: string, enum: [monitor, admin, replication], description: Whose password it has. }
                    ofCluster: { type: boolean, description: Whether that login is configured for this cluster alone. }
                    forNode: { type: boolean, description: Whether a node logs in with it; otherwise a replica. }
                    denied: { type: boolean, description: "Whether a login has failed, so that the password must be set." }
                    privileges: { type: array, items: { type: string }, description: Those to grant; one that is not global includes its object. }
                  required: [user, host, login, ofCluster, forNode, denied, privileges]
                  additionalProperties: false
              semiSyncPlugins: { type: array, items: { type: string, enum: [source, replica, master, slave] }, description: The plugins to install. }
              clonePlugin: { type: boolean, description: Whether the clone plugin must be installed. }
              lockPlugin: { type: boolean, description: Whether MariaDB's plugin metadata_lock_info should be installed. }
              flushCommits: { type: boolean, description: Whether it needs sync_binlog = 1 and innodb_flush_log_at_trx_commit = 1. }
              connectErrors: { type: boolean, description: Whether it needs a larger max_connect_errors. }
              writableReplicaId: { type: [string, "null"], description: Its server_id or server_uuid if it is a replica that accepts writes. }
              gaps: { type: array, items: { type: string }, description: Why it may lack more. }
              options:
                type: array
                description: Settings for its option file; empty if it cannot be probed.
                items: { type: object, properties: { name: { type: string }, value: { type: [string, "null"] } }, required: [name, value], additionalProperties: false }
              restartFor: { type: array, items: { type: string }, description: The settings among them that need a restart. }
            required: [server, accounts, semiSyncPlugins, clonePlugin, lockPlugin, flushCommits, connectErrors, writableReplicaId, gaps, options, restartFor]
            additionalProperties: false
        newServer:
          description: What a server that does not replicate yet needs, before it can be added and rebuilt. The fields are those of a listed server.
          type: object
          properties:
            accounts: *accountsToCreate
            semiSyncPlugins: { type: array, items: { type: string } }
            clonePlugin: { type: boolean }
            lockPlugin: { const: false }
            flushCommits: { const: false }
            connectErrors: { const: false }
            writableReplicaId: { description: Always null., type: [string, "null"] }
            gaps: { type: array, items: { type: string } }
            hasSuperReadOnly: { description: Whether the servers have that variable., type: boolean }
          required: [accounts, semiSyncPlugins, clonePlugin, lockPlugin, flushCommits, connectErrors, writableReplicaId, gaps, hasSuperReadOnly]
          additionalProperties: false
      required: [alias, master, masterUnknown, ok, checks, servers, newServer]
      additionalProperties: false
    Badge:
      type: object
      properties:
        severity: &badgeSeverity { description: Null for a state that is neither good nor bad., enum: [ok, warning, critical, null] }
        state: { description: A few words for display., type: string }
      required: [severity, state]
      additionalProperties: false
    GroupStatus:
      type: object
      properties:
        headline: { description: "The title of the worst problem, or a summary if all is well.", type: object, properties: { severity: { $ref: "#/components/schemas/Severity" }, text: { type: string } }, required: [severity, text], additionalProperties: false }
        problems: { description: "Each one, the worst first.", type: array, items: { $ref: "#/components/schemas/HealthProblem" } }
        nodes:
          description: As in /v1/nodes.
          type: array
          items: { oneOf: [{ $ref: "#/components/schemas/Node" }, { $ref: "#/components/schemas/UnreachableNode" }] }
        pauses: { description: "The pauses and maintenance in effect, one line each.", type: array, items: { type: string } }
        problemCount: { description: The number of problems before the limit., type: integer }
      required: [headline, problems, pauses, nodes, problemCount]
      additionalProperties: false
    Overview:
      type: object
      properties:
        status: { description: "As /v1/status?limit=5, from the same state as the rows.", $ref: "#/components/schemas/GroupStatus" }
        total: { description: Number of clusters that have a master., type: integer }
        monitored: { description: Number of monitored clusters., type: integer }
        matching: { description: "Number of clusters that match the query, before the limit.", type: integer }
        waitingCount: { description: "Number of declared clusters that match search, and wait for their first master.", type: integer }
        waiting: { description: "Their aliases, up to the limit.", type: array, items: { type: string } }
        caller: { description: The name of the token or certificate; null without authentication., type: [string, "null"] }
        denied: { description: Why the caller may not change the whole group; null if it may., type: [string, "null"] }
        rebuildDenied: { description: Why the caller may not rebuild a server; null if it may., type: [string, "null"] }
        quorum: { description: "If false, the responding node may have missed changes.", type: boolean }
        current: { description: "False if the node has no quorum or is behind. Its responses then have the header Heliograph-Behind.", type: boolean }
        asOf: { $ref: "#/components/schemas/AsOf" }
        pausedUntil: { description: The end of the pause of all clusters., $ref: "#/components/schemas/Deadline" }
        lastChange:
          description: The latest change of master; null if there has been none.
          type: [object, "null"]
          properties: { cluster: { type: string }, kind: { enum: [published, detected, switchover, failover] }, to: { $ref: "#/components/schemas/HostPort" }, time: { type: string, format: date-time } }
          required: [cluster, kind, to, time]
          additionalProperties: false
        nodes:
          description: The worst problem of each member and store, as in /v1/status. A store without a problem is left out.
          type: array
          items: { type: object, properties: { id: { type: string }, severity: { $ref: "#/components/schemas/Severity" }, stores: { type: object, additionalProperties: { $ref: "#/components/schemas/Severity" } } }, required: [id, severity, stores], additionalProperties: false }
        clusters:
          type: array
          items:
            type: object
            properties:
              alias: { type: string }
              master: { $ref: "#/components/schemas/HostPort" }
              denied: { description: Why the caller may not change this cluster; null if it may., type: [string, "null"] }
              replicas: { description: Number of monitored replicas; null for an unmonitored cluster., type: [integer, "null"] }
              replicating: { description: "Number of those that reported their lag to this node in the last ten seconds; null for PostgreSQL, and until it has probed all.", type: [integer, "null"] }
              lagSeconds: { description: The highest replication lag that this node knows., type: [integer, "null"] }
              health: { $ref: "#/components/schemas/Badge" }
              failover: &failoverState { description: "The readiness in a few words for display; null if automatic failover is off.", type: [string, "null"] }
              changedAt: { description: When the master last changed; null if it never has., type: [string, "null"], format: date-time }
              named:
                description: What the worst store of each data centre names. All rows list the data centres in the same order.
                type: array
                items:
                  type: object
                  properties:
                    dataCentre: { type: string }
                    node: { type: string }
                    store: { type: string }
                    state: { description: "pending: the store has not confirmed the master yet. none: the keys are empty, or cannot be published. unknown: the node does not respond, and has no external store.", enum: [current, none, pending, unknown, old] }
                    master: { description: "Null if it is unknown, or there is none.", type: [string, "null"] }
                    evidence: { description: "confirmed: the store has acknowledged this value. last-known: the store or its node does not respond.", enum: [confirmed, read, last-known, unknown] }
                    since: { description: Since when the store has lacked the master., type: [string, "null"], format: date-time }
                    severity: { description: That of the problem old-master; null in any other state., enum: [ok, warning, critical, null] }
                  required: [dataCentre, node, store, state, master, evidence, since, severity]
                  additionalProperties: false
            required: [alias, master, denied, replicas, replicating, lagSeconds, health, failover, changedAt, named]
            additionalProperties: false
      required: [status, total, monitored, matching, waitingCount, waiting, caller, denied, rebuildDenied, quorum, current, asOf, pausedUntil, lastChange, nodes, clusters]
      additionalProperties: false
    Topology:
      type: object
      properties:
        master: { $ref: "#/components/schemas/HostPort" }
        loss: { description: "Of the last change of master.", oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        health: { $ref: "#/components/schemas/Badge" }
        failover: *failoverState
        conditions: { $ref: "#/components/schemas/Conditions" }
        condition: { type: string, description: "The first of the most severe conditions, or none; severity, since and message describe it." }
        severity: { $ref: "#/components/schemas/Severity" }
        since: { type: string, format: date-time }
        message: { type: string, description: "What has happened, in one line." }
        proposal: { $ref: "#/components/schemas/Proposal" }
        readiness: { $ref: "#/components/schemas/Readiness" }
        withdrawn: { $ref: "#/components/schemas/Withdrawn" }
        blank: { $ref: "#/components/schemas/Blank" }
        monitoring: { $ref: "#/components/schemas/Monitoring" }
        rebuilds: { $ref: "#/components/schemas/Rebuilds" }
        lastOperation: { $ref: "#/components/schemas/Operation" }
        servers:
          type: array
          items:
            type: object
            properties:
              server: { $ref: "#/components/schemas/HostPort" }
              dataCentre: { description: "As declared; null if it is not.", type: [string, "null"] }
              eligible: { type: boolean, description: Whether it can be promoted. }
              blocker: { type: string, description: Why it cannot; empty if it can. }
              known: { type: boolean, description: "Whether it is recorded as a replica of the master, so that its promotion by another tool is accepted." }
              lagSeconds: { type: [integer, "null"] }
              state: { description: "What it does, in a few words for display, such as replicating.", type: string }
              problem: { description: The worst of the cluster's problems that is about this server., oneOf: [{ $ref: "#/components/schemas/Badge" }, { type: "null" }] }
              source: { description: The server that it replicates from., type: [string, "null"] }
              receiving: { description: Whether replication from its source is running., type: boolean }
              position: { description: "Its GTID set, or PostgreSQL's WAL position; null if no node reaches it.", type: [string, "null"] }
              version: { description: "Like the next two fields, from the responding node's own probe; null for PostgreSQL, and if that probe failed.", type: [string, "null"] }
              semiSync: { description: "Its semi-sync setting, such as: waits for 1 ACK, sends ACKs, off.", type: [string, "null"] }
              servesReads: { description: "Whether the published replica list has it.", type: boolean }
              readBlocker: { description: "Why that list lacks it. Empty for the master, and if the cluster publishes no list.", type: string }
              errantTransactions: { description: "A GTID set, empty for none; null for the master, and if they cannot be determined. On MariaDB, there can be earlier ones.", type: [string, "null"] }
              probes: { description: The last probe result of each node., type: object, additionalProperties: { $ref: "#/components/schemas/ProbeResult" } }
            required: [server, dataCentre, eligible, blocker, known, lagSeconds, state, problem, source, receiving, position, version, semiSync, errantTransactions, servesReads, readBlocker, probes]
            additionalProperties: false
        problems: { $ref: "#/components/schemas/HealthProblems" }
      required: [master, loss, health, failover, conditions, condition, severity, since, message, proposal, withdrawn, blank, monitoring, rebuilds, readiness, servers, problems]
      additionalProperties: false
    Conditions:
      description: All that is wrong with a monitored cluster, causes before their consequences.
      type: array
      items:
        type: object
        properties:
          name: { type: string }
          server: { description: "The server that it is about; null for the master, or the whole cluster.", type: [string, "null"] }
          severity: { $ref: "#/components/schemas/Severity" }
          since: { type: string, format: date-time }
          message: { type: string, description: "What has happened, in one line." }
        required: [name, server, severity, since, message]
        additionalProperties: false
    Operation:
      description: The last switchover or failover, unless another master was published since.
      type: object
      properties:
        id: { description: Higher for each later operation., type: integer }
        kind: { enum: [switchover, failover] }
        from: { $ref: "#/components/schemas/HostPort" }
        to: { $ref: "#/components/schemas/HostPort" }
        phase: { enum: [demoting, promoting, repointing, done] }
        reason: { type: string }
        errantServers: { description: "Servers with errant transactions, which could not rejoin; rebuild them.", type: array, items: { $ref: "#/components/schemas/HostPort" } }
        outageMillis: { $ref: "#/components/schemas/OutageMillis" }
        outageIsLowerBound: { $ref: "#/components/schemas/OutageIsLowerBound" }
        loss: { oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        dataLoss: { $ref: "#/components/schemas/DataLoss" }
        unconfirmedCommits: { $ref: "#/components/schemas/UnconfirmedCommits" }
        timeline: { $ref: "#/components/schemas/Timeline" }
      required: [id, kind, from, to, phase, reason, errantServers, outageMillis, outageIsLowerBound, loss, dataLoss, unconfirmedCommits, timeline]
      additionalProperties: false
    Rebuilds: { description: The running or last rebuild of each server that has had one., type: array, items: { $ref: "#/components/schemas/Rebuild" } }
    Rebuild:
      type: object
      properties:
        id: { description: Differs for each rebuild of a server., type: integer }
        server: { $ref: "#/components/schemas/HostPort" }
        phase: { enum: [preparing, saving, copying, restarting, catching-up, completed, failed, aborted] }
        running: { description: False in the last three phases., type: boolean }
        donor: { $ref: "#/components/schemas/HostPort" }
        method: { enum: [clone, hook] }
        automatic: { type: boolean }
        incomplete: { description: "Whether the server's data may be erased, and is not yet replaced.", type: boolean }
        bytes: { description: Copied so far., type: integer }
        totalBytes: { description: "An estimate; 0 if unknown.", type: integer }
        percent: { description: 0 if the total is unknown., type: integer, minimum: 0, maximum: 100 }
        waitingFor: { description: "Why it has not advanced for 15 s or more; otherwise null.", type: [string, "null"] }
        timeline: { description: Begins with the earlier attempts that did not complete., $ref: "#/components/schemas/Timeline" }
      required: [id, server, phase, running, donor, method, automatic, incomplete, bytes, totalBytes, percent, waitingFor, timeline]
      additionalProperties: false
    OutageMillis: { description: "How long applications could not commit; null until a master is promoted, and if writes never stopped.", type: [integer, "null"] }
    OutageIsLowerBound: { description: "Whether the start or the end of the outage was not seen, so that it lasted at least outageMillis.", type: boolean }
    Loss:
      description: >-
        What a change of master has done to acknowledged writes, by all evidence so far. It can change when the old master returns.
        Null if the master has not changed, or if the history no longer has the change.
      type: object
      properties:
        outcome: { description: "none: no acknowledged write was lost.", enum: [none, lost, unknown] }
        atLeast: { description: "A lower bound of the lost transactions; null unless the outcome is lost.", type: [integer, "null"] }
        cause: { description: "Null unless the outcome is unknown.", enum: [other-tool, unprotected, forced, vanished-replica, misleading-gtids, unchecked-commits, not-recorded, null] }
        text: { description: "The same in one sentence.", type: string }
      required: [outcome, atLeast, cause, text]
      additionalProperties: false
    DataLoss: { description: "The measuredLoss in words, and the text of the step data-loss. Null without either, and if the outcome of loss is none.", type: [string, "null"] }
    UnconfirmedCommits: { description: "The measuredLoss in words, if the outcome of loss is none and the old master has extra commits; otherwise null.", type: [string, "null"] }
    Timeline:
      description: "The steps of a switchover, failover or rebuild, in the order in which they were recorded. Empty for other changes of master."
      type: array
      maxItems: 100
      items:
        type: object
        properties:
          time: { description: By the clock of the node that recorded it., type: string, format: date-time }
          type: { enum: [writes-stopped, writes-already-stopped, started, hook, fenced, not-fenced, candidate-chosen, data-loss, published, promoted, writes-resumed, repointed, saved, copying, copied, blocked, aborted, failed, completed, rolled-back] }
          text: { type: string }
        required: [time, type, text]
        additionalProperties: false
    DryRun:
      description: What a pause, resume, maintenance, acknowledge or abort would do, by the probes of the responding node.
      type: object
      properties:
        outcome: { const: dry-run }
        effects:
          description: One sentence each, for display.
          type: array
          minItems: 1
          items: { type: object, properties: { severity: *badgeSeverity, text: { type: string }, key: { description: "Identifies an effect whose text can contain a time, so that two dry runs can be compared. Null if the text identifies it.", type: [string, "null"] } }, required: [severity, text, key], additionalProperties: false }
        readiness: { description: "Afterwards; absent for all clusters.", $ref: "#/components/schemas/Readiness" }
        lastOperation: { $ref: "#/components/schemas/Operation" }
      required: [outcome, effects]
      additionalProperties: false
    ErrantPreview:
      type: object
      properties:
        errantTransactions: { description: "A GTID set; on MariaDB, the last GTID of each origin. Empty if none is known.", type: string }
        blocker: { description: "Why they cannot be repaired; null if they can, or need no repair.", type: [string, "null"] }
        transactions:
          description: At most 100, oldest first.
          type: array
          items:
            type: object
            properties:
              gtid: { type: string }
              statements: { description: Each ends before its first value., type: array, items: { type: string } }
              tables: { description: "The tables of its row events, as schema.table.", type: array, items: { type: string } }
            required: [gtid, statements, tables]
            additionalProperties: false
        omissions: { description: "Why something is not listed; empty if the list is complete.", type: array, items: { type: string } }
      required: [errantTransactions, blocker, transactions, omissions]
      additionalProperties: false
    AbortedRebuild:
      type: object
      properties:
        alias: { type: string }
        aborted: { description: Whether a rebuild of the server was running., type: boolean }
        server: { $ref: "#/components/schemas/HostPort" }
        rebuild: { $ref: "#/components/schemas/Rebuild" }
      required: [alias, aborted, server]
      additionalProperties: false
    Aborted:
      type: object
      properties:
        alias: { type: string }
        aborted: { description: Whether a switchover or failover was running., type: boolean }
        master: { $ref: "#/components/schemas/HostPort" }
        withdrawn: { $ref: "#/components/schemas/Withdrawn" }
        blank: { $ref: "#/components/schemas/Blank" }
        cooldownBegan: { type: boolean }
        cooldownUntil: { $ref: "#/components/schemas/Deadline" }
        servers: { description: "Probed by this node after the abort; empty if it has no login.", type: array, items: { $ref: "#/components/schemas/DiscoveredServer" } }
        lastOperation: { $ref: "#/components/schemas/Operation" }
        problems: { $ref: "#/components/schemas/HealthProblems" }
      required: [alias, aborted, master, withdrawn, blank, cooldownBegan, cooldownUntil, servers, problems]
      additionalProperties: false
    ReparentResult:
      type: object
      properties:
        alias: { type: string }
        from: { $ref: "#/components/schemas/HostPort" }
        to: { type: [string, "null"], description: "Null if no replica can be promoted." }
        unchanged: { type: string, description: "Where the master is, if a switchover had nothing to do." }
        blockers: { type: array, items: { $ref: "#/components/schemas/Blocker" } }
        lostTransactions: { type: integer, description: "For a failover, the transactions that this node saw on the master and the planned candidate had not received. They are unconfirmed commits if expectedLoss, or the outcome of loss, is none." }
        expectedLoss: { description: "For a dry run, the outcome of loss that a failover would have. Null for a switchover, and if there are blockers.", enum: [none, lost, unknown, null] }
        reason: { type: string }
        revision: { type: integer }
        delivered: { description: "After a wait.", type: object, additionalProperties: { $ref: "#/components/schemas/StoreFlags" } }
        unreachable: { description: "After a wait.", type: array, items: { type: string } }
        outageMillis: { $ref: "#/components/schemas/OutageMillis" }
        outageIsLowerBound: { $ref: "#/components/schemas/OutageIsLowerBound" }
        loss: { oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        dataLoss: { $ref: "#/components/schemas/DataLoss" }
        unconfirmedCommits: { $ref: "#/components/schemas/UnconfirmedCommits" }
        timeline: { $ref: "#/components/schemas/Timeline" }
        warnings: { description: "Present if a replica could not be checked, or if the post-promote hook has failed or has not ended.", type: array, items: { type: string } }
        readiness: { description: "For a dry run.", $ref: "#/components/schemas/Readiness" }
        lastOperation: { description: "For a dry run.", $ref: "#/components/schemas/Operation" }
      required: [alias, from, to, blockers, lostTransactions]
      additionalProperties: false
    Readiness:
      description: >-
        What would happen if the master died now, by the probes of the responding node. Null for PostgreSQL, and if that node has no
        login. If ready, it has candidate, reason, candidates, worstCaseLossMillis and warnings; otherwise blockers.
      type: [object, "null"]
      properties:
        automatic: { description: "If false, automatic failover is off, and the rest says what would happen if it were on.", type: boolean }
        ready: { type: boolean }
        candidate: { description: "It would be promoted, unless another candidate has received more by then.", $ref: "#/components/schemas/HostPort" }
        reason: { description: Why the candidate ranks first., type: string }
        candidates: { description: All replicas that it may promote., type: array, minItems: 1, items: { $ref: "#/components/schemas/HostPort" } }
        worstCaseLossMillis: { description: "The total period of acknowledged writes that may be lost; 0 with semi-sync; null if no fence bounds it.", type: [integer, "null"] }
        warnings: { description: Failures that would block the failover or lose more., type: array, items: { type: string } }
        blockers: { description: The most important first., type: array, minItems: 1, items: { $ref: "#/components/schemas/Blocker" } }
        note: { description: "What protects blocked commits. Present with lossless automatic failover; no warning.", type: string }
      required: [automatic, ready]
      additionalProperties: false
    Blocker:
      type: object
      properties:
        name: { description: "See docs/reference/failover.md#blockers.", type: string }
        server: { description: "The server that it is about; null for the cluster.", type: [string, "null"] }
        message: { type: string }
        ignorable: { type: boolean, description: "Whether ignore (switchover) or force (failover) overrides it." }
        remedy: { $ref: "#/components/schemas/Remedy" }
      required: [name, server, message, ignorable, remedy]
      additionalProperties: false
    ProbeResult:
      type: object
      properties:
        state: &serverState { enum: [reachable, unreachable, failed, not_probed] }
        writable: { type: boolean }
        source: { type: [string, "null"] }
        receiving: { type: boolean }
        ageMillis: { type: integer, description: Time since the probe. }
        sinceMillis: { type: integer, description: Time since the result last changed. }
        note: { type: string }
      required: [state, writable, source, receiving, ageMillis, sinceMillis, note]
      additionalProperties: false
    DiscoveredServer:
      type: object
      properties:
        server: { $ref: "#/components/schemas/HostPort" }
        state: *serverState
        writable: { type: boolean }
        source: { type: [string, "null"] }
        receiving: { type: boolean }
        note: { type: string }
        applying: { description: Whether its applier (SQL) thread runs., type: boolean }
      required: [server, state, writable, source, receiving, applying, note]
      additionalProperties: false
    MasterChange:
      type: object
      properties:
        cluster: { type: string }
        kind: { enum: [published, detected, switchover, failover] }
        from: { $ref: "#/components/schemas/HostPort" }
        to: { $ref: "#/components/schemas/HostPort" }
        reason: { type: string }
        by: { type: string, description: "Name and authentication method of the caller; empty without authentication." }
        revision: { $ref: "#/components/schemas/Revision" }
        time: { type: string, format: date-time }
        delivered:
          description: "By node and store: the time of delivery; skipped if the store confirmed only a later change; unknown if it has this change or a later one, since before the node's start; null if it lacks the change. Empty for a change that is not among the group's last 1000."
          type: object
          additionalProperties: { type: object, additionalProperties: { type: [string, "null"] } }
        unreachable: { type: array, items: { type: string } }
        outageMillis: { $ref: "#/components/schemas/OutageMillis" }
        outageIsLowerBound: { $ref: "#/components/schemas/OutageIsLowerBound" }
        loss: { oneOf: [{ $ref: "#/components/schemas/Loss" }, { type: "null" }] }
        dataLoss: { $ref: "#/components/schemas/DataLoss" }
        unconfirmedCommits: { $ref: "#/components/schemas/UnconfirmedCommits" }
        timeline: { $ref: "#/components/schemas/Timeline" }
        measuredLoss:
          description: "The transactions that the old master of a failover had on its return, and that the cluster lacks; null until then."
          type: [object, "null"]
          properties:
            gtids: { description: "In MySQL's notation; for MariaDB, DOMAIN-SERVER_ID:FIRST-LAST.", type: string }
            count: { type: integer }
            exact: { description: "False if a restart or a rebuild can have removed further transactions from that server, or if GTIDs were reused.", type: boolean }
            finding: { description: "Whether applications were told that they had committed.", enum: [not-acknowledged, unknown, possibly-acknowledged] }
            saved: { description: "Where a rebuild has saved them; empty until then.", type: string }
          required: [gtids, count, exact, finding, saved]
          additionalProperties: false
      required: [cluster, kind, from, to, reason, by, revision, time, delivered, unreachable, outageMillis, outageIsLowerBound, loss, dataLoss, unconfirmedCommits, measuredLoss, timeline]
      additionalProperties: false
    LeaderEvent:
      type: object
      properties: { leader: { type: [string, "null"] }, term: { type: integer }, hasQuorum: { type: boolean } }
      required: [leader, term, hasQuorum]
      additionalProperties: false
    MasterEvent:
      description: The optional fields are those of MasterChange. They are present if the history has the change.
      type: object
      properties:
        cluster: { type: string }
        from: { description: Null for a new cluster., type: [string, "null"] }
        to: { description: Null for a removed cluster., type: [string, "null"] }
        kind: { enum: [published, detected, switchover, failover] }
        reason: { type: string }
        by: { type: string }
        revision: { $ref: "#/components/schemas/Revision" }
        time: { type: string, format: date-time }
      required: [cluster, from, to]
      additionalProperties: false
    DriftEvent:
      type: object
      properties: { store: { type: string }, drifted: { type: integer } }
      required: [store, drifted]
      additionalProperties: false
    RemovedStore:
      type: object
      properties: { name: { type: string }, state: { const: removed } }
      required: [name, state]
      additionalProperties: false
    Member:
      type: object
      properties: { id: { type: string }, raft: { $ref: "#/components/schemas/HostPort" }, http: { type: string }, voting: { type: boolean } }
      required: [id, raft, http, voting]
      additionalProperties: false
    Token:
      type: object
      properties:
        name: { type: string }
        role: { type: string }
        clusters: { type: array, items: { type: string } }
        inFile: { type: boolean, description: Whether only the tokens file of this node has it. }
        suspended: { type: boolean, description: Whether it awaits its confirmation after a restore. }
        createdBy: { type: string }
        created: { type: string, format: date-time }
        expires: { type: [string, "null"], format: date-time }
        expired: { type: boolean }
      required: [name, role, clusters, inFile, suspended]
      additionalProperties: false
    MembersChanged:
      type: object
      properties: { outcome: { const: committed }, changed: { type: boolean }, index: { type: integer }, members: { type: array, items: { $ref: "#/components/schemas/Member" } } }
      required: [outcome, changed, index, members]
      additionalProperties: false
    Truncated: { type: array, description: Stores whose list is incomplete., items: { type: string } }
    PendingHeads:
      type: object
      additionalProperties:
        type: array
        items:
          type: object
          properties:
            head: { type: string }
            desired: { $ref: "#/components/schemas/Revision" }
            delivered: { description: "0 if unknown.", $ref: "#/components/schemas/Revision" }
          required: [head, desired, delivered]
          additionalProperties: false
    Epoch:
      type: object
      properties:
        group: { type: string }
        epoch: { type: integer }
        stores: &storeEpochs
          type: object
          additionalProperties:
            type: object
            properties: { epoch: { type: integer }, fenced: { type: boolean }, owner: { description: Empty for none., type: string }, problem: { description: Empty for none., type: string } }
            required: [epoch, fenced, owner, problem]
            additionalProperties: false
        problem: { description: "Instead of stores, if everywhere is true and this node has not read its own stores in time.", type: string }
        elsewhere:
          description: For each other member, its stores in the same format, or the problem that prevented reading them.
          type: object
          additionalProperties: { type: object, properties: { stores: *storeEpochs, problem: { type: string } }, additionalProperties: false }
      required: [group, epoch]
      additionalProperties: false
    Store:
      type: object
      properties:
        name: { type: string }
        type: { type: string }
        state: { enum: [up, down, parked, fenced] }
        headRevision: { $ref: "#/components/schemas/Revision" }
        deliveredRevision: { $ref: "#/components/schemas/Revision" }
        pending: { type: integer, minimum: 0 }
        lagSeconds: { type: number, minimum: 0 }
        drifted: { type: integer, minimum: 0 }
        verifiedSecondsAgo:
          type: [number, "null"]
          description: Time since the last drift check; null if there was none.
        lastError: { type: string }
        blanked: { description: Whether blank-without-quorum has emptied its master keys., type: boolean }
        unpublished:
          description: Up to ten clusters that this kind of store cannot publish.
          type: array
          items:
            type: object
            properties:
              cluster: { type: string }
              reason: { type: string }
              wasPublished: { description: Whether the store has had the cluster before., type: boolean }
            required: [cluster, reason, wasPublished]
            additionalProperties: false
        standbyFor: { description: "The store for which this node is the standby writer, as NODE/STORE.", type: [string, "null"] }
      required: [name, type, state, headRevision, deliveredRevision, pending, lagSeconds, drifted, verifiedSecondsAgo, lastError, blanked, unpublished, standbyFor]
      additionalProperties: false
    Node:
      type: object
      properties:
        id: { type: string }
        group: { type: string }
        version: { type: string }
        role: { enum: [leader, follower, candidate, inactive] }
        standing: { enum: [joining, member, removed, superseded] }
        standingNote: { type: string }
        term: { type: integer }
        leader: { type: [object, "null"], properties: { id: { type: string }, http: { type: string } }, required: [id, http], additionalProperties: false }
        hasQuorum: { type: boolean }
        asOf: { $ref: "#/components/schemas/AsOf" }
        commitIndex: { type: integer }
        lastApplied: { type: integer }
        snapshotIndex: { type: integer }
        formatLevel: { description: The format level of the group., type: integer }
        supportedFormatLevel: { description: The highest format level that this node can read., type: integer }
        epoch: { type: integer }
        stateDigest: { type: string }
        delivering: { type: boolean }
        members: { type: array, items: { $ref: "#/components/schemas/Member" } }
        stores: { type: array, items: { $ref: "#/components/schemas/Store" } }
        reachable: { const: true }
        dataCentre: { type: string }
      required: [id, reachable, group, version, role, standing, standingNote, term, leader, hasQuorum, asOf, commitIndex, lastApplied, snapshotIndex, formatLevel, supportedFormatLevel, epoch, stateDigest, delivering, members, stores, dataCentre]
      additionalProperties: false
    UnreachableNode:
      type: object
      properties:
        id: { type: string }
        reachable: { const: false }
        dataCentre: { description: "The last one that it has reported, or else its id.", type: string }
      required: [id, reachable, dataCentre]
      additionalProperties: false
