#!/usr/bin/env bash
# Runs three data centres on this machine: starts three nodes on loopback, registers a cluster, publishes a new master and
# prints the keys in each data centre's store.
#
#   quickstart.sh [--build] [--check] [--with-consul]
#
#   --build        build this clone, even if heliograph is installed
#   --check        use free ports, verify the three stores, clean up, exit with 0 or 1
#   --with-consul  start one Consul per data centre; set CONSUL to the binary, or put it on the PATH
#
# Uses the installed heliograph, or builds it with a JDK (17 or newer) and Maven. Without --check, the nodes run until Ctrl-C.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
root="$(dirname "$here")"
distribution="$root/daemon/target/heliograph"
heliograph="$(command -v heliograph || true)"
check=no
with_consul=no
work=
consul=
declare -a pids=()
declare -a http=() raft=() consul_port=()

say() { printf '%s\n' "$*"; }
step() { printf '\n==> %s\n' "$*"; }
fail() {
  printf 'quickstart: %s\n' "$*" >&2
  exit 1
}

usage() { sed -n '2,12s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }

for argument in "$@"; do
  case "$argument" in
    --build) heliograph= ;;
    --check) check=yes ;;
    --with-consul) with_consul=yes ;;
    -h | --help)
      usage
      exit 0
      ;;
    *)
      printf 'quickstart: unknown argument %s; see --help\n' "$argument" >&2
      exit 2
      ;;
  esac
done

stop_all() {
  local pid
  for pid in ${pids[@]+"${pids[@]}"}; do kill "$pid" 2>/dev/null || true; done
  for pid in ${pids[@]+"${pids[@]}"}; do
    for _ in $(seq 50); do
      kill -0 "$pid" 2>/dev/null || break
      sleep 0.1
    done
    kill -9 "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
  done
  pids=()
}

cleanup() {
  local status=$?
  trap - EXIT INT TERM
  stop_all
  if [ -n "$work" ]; then
    if [ "$check" = yes ] && [ "$status" -ne 0 ]; then
      say "quickstart: see the logs of the nodes in $work" >&2
    else
      rm -rf "$work"
    fi
  fi
  exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

find_consul() {
  [ "$with_consul" = yes ] || return 0
  if [ -n "${CONSUL:-}" ]; then
    [ -x "$CONSUL" ] || fail "CONSUL=$CONSUL is not an executable file"
    consul="$CONSUL"
  else
    consul="$(command -v consul || true)"
  fi
  [ -n "$consul" ] || fail "no consul binary found: set CONSUL, or put consul on the PATH"
}

is_stale() {
  [ -x "$heliograph" ] || return 0
  [ -n "$(find "$root/pom.xml" "$root"/{kv-adapters,raft-fsm,daemon}/{pom.xml,src/main} \
    -newer "$distribution/lib" -print -quit)" ]
}

build() {
  if [ -n "$heliograph" ]; then
    say "Using $heliograph"
    return 0
  fi
  [ -f "$root/pom.xml" ] || fail "heliograph is not on the PATH"
  heliograph="$distribution/bin/heliograph"
  is_stale || return 0
  command -v mvn >/dev/null 2>&1 || fail "cannot build heliograph: mvn is not on the PATH"
  step "Building heliograph (the first build takes longer, because Maven downloads the libraries)"
  local log
  log="$(mktemp)"
  (cd "$root" && exec mvn -B -P '!lint' -Dmaven.test.skip=true -pl daemon -am package) >"$log" 2>&1 &
  local build=$! seconds=0
  pids+=("$build")
  while kill -0 "$build" 2>/dev/null; do
    sleep 1
    seconds=$((seconds + 1))
    [ $((seconds % 5)) -ne 0 ] || say "    $seconds s: $(grep -E 'Building|--- [a-z]|Downloading' "$log" | tail -1 | sed 's/^.*Building *//; s/^.*--- *//; s/^.*Downloading from [^:]*: .*\//fetching /; s/ ---$//')"
  done
  if ! wait "$build"; then
    grep -E 'ERROR' "$log" | head -10 >&2
    fail "build failed: see $log"
  fi
  pids=()
  rm -f "$log"
  touch "$distribution/lib"
  say "    built in $seconds s"
}

is_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Prints $1 distinct free ports.
free_ports() {
  local found=0 port taken=" "
  while [ "$found" -lt "$1" ]; do
    port=$((20000 + RANDOM % 12000))
    case "$taken" in *" $port "*) continue ;; esac
    is_free "$port" || continue
    taken="$taken$port "
    printf '%s\n' "$port"
    found=$((found + 1))
  done
}

choose_ports() {
  local -a ports
  if [ "$check" = yes ]; then
    mapfile -t ports < <(free_ports 9)
  else
    ports=(3001 10001 8501 3002 10002 8502 3003 10003 8503)
  fi
  local i
  for i in 0 1 2; do
    http[i]=${ports[i * 3]}
    raft[i]=${ports[i * 3 + 1]}
    consul_port[i]=${ports[i * 3 + 2]}
    is_free "${http[i]}" || fail "port ${http[i]} is in use: free ports 3001 to 3003 and 10001 to 10003"
    is_free "${raft[i]}" || fail "port ${raft[i]} is in use: free ports 3001 to 3003 and 10001 to 10003"
  done
}

# Creates certificates, tokens and configurations, and makes the commands below use them.
write_configurations() {
  local i
  "$heliograph" init --group quickstart --directory "$work" --data-dir data \
    "dc1=127.0.0.1:${http[0]},${raft[0]}" "dc2=127.0.0.1:${http[1]},${raft[1]}" "dc3=127.0.0.1:${http[2]},${raft[2]}" \
    >/dev/null || fail "no configurations: see the message above"
  for i in 0 1 2; do
    [ -z "$consul" ] ||
      say "- { name: consul, type: consul, url: \"http://127.0.0.1:${consul_port[i]}\" }" >>"$work/dc$((i + 1))/heliograph.yaml"
  done
  mkdir "$work/settings"
  ln -s ../cli "$work/settings/heliograph"
  export XDG_CONFIG_HOME="$work/settings"
}

start_consul() {
  local i=$1 dc="dc$(($1 + 1))" ports
  mapfile -t ports < <(free_ports 3)
  "$consul" agent -server -bootstrap-expect=1 -datacenter="$dc" -node="$dc" -bind=127.0.0.1 -client=127.0.0.1 \
    -http-port="${consul_port[i]}" -serf-lan-port="${ports[0]}" -serf-wan-port=-1 -server-port="${ports[1]}" \
    -dns-port=-1 -data-dir="$work/$dc/consul" >"$work/$dc/consul.log" 2>&1 &
  pids+=($!)
}

start_node() {
  local dc="dc$(($1 + 1))"
  "$heliograph" server --config "$work/$dc/heliograph.yaml" >"$work/$dc/heliograph.log" 2>&1 &
  pids+=($!)
  node_pid[$1]=$!
}
declare -a node_pid=()

node_url() { printf 'https://127.0.0.1:%s' "${http[$1]}"; }

await_leader() {
  local i attempt
  for attempt in $(seq 60); do
    for i in 0 1 2; do
      if ! kill -0 "${node_pid[i]}" 2>/dev/null; then
        tail -5 "$work/dc$((i + 1))/heliograph.log" >&2
        fail "node dc$((i + 1)) ended: see its last log lines above"
      fi
    done
    if leader="$("$heliograph" leader 2>/dev/null)"; then
      say "    leader: $leader"
      return 0
    fi
    say "    waiting for a leader ($attempt)"
    sleep 1
  done
  fail "no leader elected within a minute"
}

# Prints the keys in one store of a node; reads the store itself, not the replicated state.
stored() { "$heliograph" kv list mysql/master --store "${2:-internal}" --endpoint "$(node_url "$1")"; }

expected() {
  printf 'mysql/master/mycluster = 127.0.0.2:3306\n'
  printf 'mysql/master/mycluster/hostname = 127.0.0.2\n'
  printf 'mysql/master/mycluster/ipv4 = 127.0.0.2\n'
  printf 'mysql/master/mycluster/ipv6 = \n'
  printf 'mysql/master/mycluster/port = 3306\n'
}

verify() {
  local i store attempt
  for i in 0 1 2; do
    for store in internal ${consul:+consul}; do
      for attempt in $(seq 40); do
        [ "$(stored "$i" "$store" 2>/dev/null)" != "$(expected)" ] || continue 2
        sleep 0.5
      done
      stored "$i" "$store" >&2 || true
      fail "store $store of dc$((i + 1)) does not hold the new master: see its keys above"
    done
  done
}

run() {
  printf '\n$ heliograph %s\n' "$*"
  "$heliograph" "$@"
}

find_consul
build
choose_ports
work="$(mktemp -d "${TMPDIR:-/tmp}/heliograph-quickstart.XXXXXX")"
unset HELIOGRAPH_ENDPOINTS HELIOGRAPH_TOKEN HELIOGRAPH_TOKEN_FILE

step "Starting dc1, dc2 and dc3 on loopback${consul:+, each with its own Consul}"
write_configurations
for i in 0 1 2; do
  [ -z "$consul" ] || start_consul "$i"
done
run bootstrap --config "$work/dc1/heliograph.yaml" >"$work/dc1/bootstrap.log" ||
  fail "dc1 was not bootstrapped: see the message above"
for i in 0 1 2; do
  start_node "$i"
done
await_leader

step "Registering a cluster, then publishing a new master"
run cluster add mycluster 127.0.0.1:3306
run publish mycluster 127.0.0.2:3306 --reason quickstart

step "Keys in each data centre's own store"
verify
for i in 0 1 2; do
  for store in internal ${consul:+consul}; do
    say "dc$((i + 1)), $store:"
    stored "$i" "$store" | sed 's/^/    /'
  done
done

step "Status of the group"
run status

if [ "$check" = yes ]; then
  step "All three data centres hold the new master"
  exit 0
fi

step "The nodes run until Ctrl-C. In another terminal:"
printf '  export PATH=%q:"$PATH"\n' "$(dirname "$heliograph")"
printf '  export XDG_CONFIG_HOME=%q\n' "$XDG_CONFIG_HOME"
say "  heliograph status"
say "  heliograph publish mycluster 127.0.0.3:3306"
say "  heliograph kv list mysql/master --store internal"
say "  kill -9 ${node_pid[0]}    # dc1 crashes; the other two elect a leader, and publish still works"
say "Web page of a node: $(node_url 1)"
say "  The browser does not know its CA. The page asks for the token in $work/cli/admin.token."
while :; do sleep 3600 & wait $! || true; done
