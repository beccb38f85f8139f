# Configuration of node dc2, for /etc/heliograph/heliograph.yaml. File names are relative to this file.
group: "orders"
node: { id: dc2, data-dir: "/var/lib/heliograph" }

raft:
  listen: "10.0.2.5:10008"
  tls: { certificate: node.pem, key: node.key, ca: ca.pem }
  # The members of a new group. Later changes are made with "heliograph member".
  members:
    dc1: { raft: "10.0.1.5:10008", http: "https://10.0.1.5:3000" }
    dc2: { raft: "10.0.2.5:10008", http: "https://10.0.2.5:3000" }
    dc3: { raft: "10.0.3.5:10008", http: "https://10.0.3.5:3000" }

http:
  listen: "10.0.2.5:3000"
  tls: { certificate: node.pem, key: node.key }
  auth: { tokens-file: tokens.yaml }

# The logins for MySQL and MariaDB servers. "heliograph generate sql ALIAS" creates these users.
topology:
  mysql: { user: heliograph_monitor, password-file: monitor.password, tls: required }
  admin: { user: heliograph_admin, password-file: admin.password }
  replication: { user: heliograph_repl, password-file: replication.password }

# The stores of this data centre. Each node also has an SQLite store, "internal".
stores:
# - { name: consul, type: consul, url: "http://127.0.0.1:8500", token-file: consul.token }
# - { name: zk, type: zookeeper, connect: "srv-a,srv-b:12181,srv-c", auth-file: zk.login }
# - { name: inventory, type: jdbc, url: "jdbc:mariadb://127.0.0.1/meta", user: helio, password-file: db.password }
