# Configuration of all three nodes. HELIOGRAPH_NODE_ID tells which one it is.
group: compose
node: { id: dc1, data-dir: /var/lib/heliograph }
raft:
  listen: 0.0.0.0:10008
  tls: none
  members:
    dc1: { raft: "dc1:10008", http: "http://dc1:3000" }
    dc2: { raft: "dc2:10008", http: "http://dc2:3000" }
    dc3: { raft: "dc3:10008", http: "http://dc3:3000" }
http: { listen: "0.0.0.0:3000", auth: none }
stores:
  - { name: consul, type: consul, url: "http://consul:8500" }
topology:
  mysql: { user: heliograph, password-file: database.password, tls: none }
  replication: { user: replication, password-file: database.password }
