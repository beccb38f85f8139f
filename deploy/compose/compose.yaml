# Three data centres on one machine, each with a Heliograph node, a Consul and a MariaDB server. The cluster "orders" fails over
# automatically, and the HAProxy of dc1 follows its master through Consul. See docs/tutorial/quickstart.md#with-docker-compose.
#
#   HELIOGRAPH_IMAGE=heliograph:VERSION docker compose up -d
#
# Not for production: no TLS, no tokens, and passwords that everyone knows.

# Docker's DNS forgets a container that is down; a real DNS keeps the name of a dead server.
x-hosts: &hosts ["db1:10.213.0.101", "db2:10.213.0.102", "db3:10.213.0.103"]

x-node: &node
  image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
  restart: on-failure
  extra_hosts: *hosts
  depends_on:
    bootstrap: { condition: service_completed_successfully }
x-configuration: &configuration ./heliograph:/etc/heliograph:ro

x-database: &database
  image: ${MARIADB_IMAGE:-mariadb:10.11}
  user: mysql
  extra_hosts: *hosts
  entrypoint: ["/bin/sh", "/start-mariadb.sh"]
  volumes: ["./start-mariadb.sh:/start-mariadb.sh:ro", "../demo/mariadb.cnf:/mariadb.cnf:ro", "/var/lib/mysql"]

x-consul: &consul
  image: ${CONSUL_IMAGE:-hashicorp/consul:1.20}

services:
  dc1:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc1 }
    volumes: [*configuration, "dc1:/var/lib/heliograph"]
    networks: [default, dc1]
    ports: ["127.0.0.1:3001:3000"]
  consul1:
    <<: *consul
    command: agent -server -bootstrap-expect=1 -client=0.0.0.0 -ui -datacenter=dc1
    networks: { dc1: { aliases: [consul] } }
    ports: ["127.0.0.1:8501:8500"]
  db1: { <<: *database, hostname: db1, command: ["1"], networks: { default: { ipv4_address: 10.213.0.101 } } }

  dc2:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc2 }
    volumes: [*configuration, "dc2:/var/lib/heliograph"]
    networks: [default, dc2]
    ports: ["127.0.0.1:3002:3000"]
  consul2:
    <<: *consul
    command: agent -server -bootstrap-expect=1 -client=0.0.0.0 -ui -datacenter=dc2
    networks: { dc2: { aliases: [consul] } }
    ports: ["127.0.0.1:8502:8500"]
  db2: { <<: *database, hostname: db2, command: ["2"], networks: { default: { ipv4_address: 10.213.0.102 } } }

  dc3:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc3 }
    volumes: [*configuration, "dc3:/var/lib/heliograph"]
    networks: [default, dc3]
    ports: ["127.0.0.1:3003:3000"]
  consul3:
    <<: *consul
    command: agent -server -bootstrap-expect=1 -client=0.0.0.0 -ui -datacenter=dc3
    networks: { dc3: { aliases: [consul] } }
    ports: ["127.0.0.1:8503:8500"]
  db3: { <<: *database, hostname: db3, command: ["3"], networks: { default: { ipv4_address: 10.213.0.103 } } }

  haproxy:
    image: ${HAPROXY_IMAGE:-haproxy:3.0}
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    depends_on: [consul1]
    networks: [default, dc1]
    ports: ["127.0.0.1:3310:3306"]

  # These two end when they are done. Running them again changes no master.
  bootstrap:
    image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
    command: [bootstrap]
    volumes: [*configuration, "dc1:/var/lib/heliograph"]
  register:
    image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
    depends_on: [dc1, dc2, dc3, db1, db2, db3]
    environment: { HELIOGRAPH_ENDPOINTS: "http://dc1:3000,http://dc2:3000,http://dc3:3000" }
    entrypoint:
    - /bin/sh
    - -c
    - |
      until heliograph cluster add orders db1:3306@dc1 --server db2:3306@dc2 --server db3:3306@dc3; do busybox sleep 1; done
      until heliograph cluster configure orders --auto-failover; do busybox sleep 1; done

# "default" connects the data centres. Each of the others has the Consul of one.
networks:
  default: { ipam: { config: [subnet: 10.213.0.0/24] } }
  dc1:
  dc2:
  dc3:

volumes:
  dc1:
  dc2:
  dc3:
