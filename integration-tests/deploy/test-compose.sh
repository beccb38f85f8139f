#!/usr/bin/env bash
# Tests the Compose file: kills the master, and expects every Consul and HAProxy to follow the failover.
#
#   HELIOGRAPH_IMAGE=heliograph:VERSION integration-tests/deploy/test-compose.sh
#
# CONSUL_IMAGE, HAPROXY_IMAGE and MARIADB_IMAGE replace the official images.
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/../../deploy/compose"
project="heliograph-test-$$"
program=(docker-compose)
! docker compose version >/dev/null 2>&1 || program=(docker compose)

compose() { "${program[@]}" -p "$project" "$@"; }
# Like "compose exec", which takes a second to start in version 1.
inside() {
  docker exec "$(docker ps -q -f "label=com.docker.compose.project=$project" -f "label=com.docker.compose.service=$1")" "${@:2}"
}

cleanup() {
  local status=$?
  trap - EXIT
  [ "$status" -eq 0 ] || compose logs --tail 15 >&2 || true
  compose down -v -t 0 >/dev/null 2>&1 || true
  exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT TERM

# Repeats the command until its output matches the regular expression $1. Sets output.
await() {
  local deadline=$((SECONDS + 120))
  until output="$("${@:2}" 2>&1)" && [[ "$output" =~ $1 ]]; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      printf "compose test: '%s' did not print '%s' in two minutes, but: %s\n" "${*:2}" "$1" "$output" >&2
      exit 1
    fi
    sleep 0.5
  done
}

through_haproxy() { inside db3 mariadb -h haproxy -u shop -pshop shop --skip-column-names -e "$1"; }

output="$(compose up -d 2>&1)" || {
  echo "$output" >&2
  exit 1
}
await 'Exited \(0\)' docker ps -a -f "label=com.docker.compose.project=$project" -f label=com.docker.compose.service=register
await 'failover readiness: ready' inside dc1 heliograph cluster show orders
await '^db1$' through_haproxy 'select @@hostname'
through_haproxy 'create table orders (id int); insert into orders values (1)'

compose kill db1 2>/dev/null
await '^db[23]$' through_haproxy 'insert into orders values (2); select @@hostname from orders where id = 1'
master="$output"
for i in 1 2 3; do
  await "^$master:3306\$" inside "consul$i" consul kv get -datacenter="dc$i" mysql/master/orders
done
