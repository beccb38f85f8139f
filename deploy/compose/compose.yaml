# Heliograph in three data centres, with Consul and HAProxy, on one machine:
#
#   docker load -i heliograph-VERSION-image.tar.gz
#   HELIOGRAPH_IMAGE=heliograph:VERSION docker compose up
#
# In another terminal:
#
#   docker compose exec dc1 heliograph cluster add orders db1:3306
#   nc 127.0.0.1 3306        # prints db1
#   docker compose exec dc1 heliograph publish orders db2:3306
#   nc 127.0.0.1 3306        # prints db2
#
# Not for production: no TLS, no authentication, and one disk.
x-node: &node
  image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
  restart: on-failure
  depends_on:
    bootstrap: { condition: service_completed_successfully }

# Stands in for a database: sends its host name to each client
x-database: &database
  image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
  entrypoint: ["/bin/busybox", "nc", "-ll", "-p", "3306", "-e", "/bin/busybox", "hostname"]

services:
  bootstrap:
    image: ${HELIOGRAPH_IMAGE:-heliograph:latest}
    environment: { HELIOGRAPH_NODE_ID: dc1 }
    entrypoint: ["/bin/sh", "-c", "[ -e /var/lib/heliograph/raft/identity ] || exec heliograph bootstrap"]
    volumes: ["./heliograph.yaml:/etc/heliograph/heliograph.yaml:ro", "dc1:/var/lib/heliograph"]
  dc1:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc1 }
    volumes: ["./heliograph.yaml:/etc/heliograph/heliograph.yaml:ro", "dc1:/var/lib/heliograph"]
    ports: ["127.0.0.1:3001:3000"]
  dc2:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc2 }
    volumes: ["./heliograph.yaml:/etc/heliograph/heliograph.yaml:ro", "dc2:/var/lib/heliograph"]
    ports: ["127.0.0.1:3002:3000"]
  dc3:
    <<: *node
    environment: { HELIOGRAPH_NODE_ID: dc3 }
    volumes: ["./heliograph.yaml:/etc/heliograph/heliograph.yaml:ro", "dc3:/var/lib/heliograph"]
    ports: ["127.0.0.1:3003:3000"]
  consul:
    image: ${CONSUL_IMAGE:-hashicorp/consul:1.20}
    command: ["agent", "-server", "-bootstrap-expect=1", "-client=0.0.0.0", "-ui"]
    ports: ["127.0.0.1:8500:8500"]
  haproxy:
    image: ${HAPROXY_IMAGE:-haproxy:3.0}
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    depends_on: [db1, db2, dc1, dc2, dc3]
    ports: ["127.0.0.1:3306:3306"]
  db1: { <<: *database, hostname: db1 }
  db2: { <<: *database, hostname: db2 }

volumes:
  dc1:
  dc2:
  dc3:
