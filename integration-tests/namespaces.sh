# Creates a network namespace for each data centre, and removes them at the end of the script that sources this file. That script sets
# prefix, the first part of their names, or leaves it empty for none.
# shellcheck shell=bash disable=SC2154

runner=

# $1: number of data centres. Number n has the address 10.77.n.2, and 10.77.n.3 for a second server. The hub namespace,
# 10.77.n.1, forwards packets and runs the clients.
make_namespaces() {
  local n
  ip netns add "$prefix-hub" && ip -n "$prefix-hub" link set lo up || return 1
  ip netns exec "$prefix-hub" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' || return 1
  for n in $(seq "$1"); do
    ip netns add "$prefix-dc$n" &&
      ip link add "to-dc$n" netns "$prefix-hub" type veth peer name eth0 netns "$prefix-dc$n" &&
      ip -n "$prefix-hub" addr add "10.77.$n.1/24" dev "to-dc$n" &&
      ip -n "$prefix-hub" link set "to-dc$n" up &&
      ip -n "$prefix-dc$n" addr add "10.77.$n.2/24" dev eth0 &&
      ip -n "$prefix-dc$n" addr add "10.77.$n.3/24" dev eth0 &&
      ip -n "$prefix-dc$n" link set lo up &&
      ip -n "$prefix-dc$n" link set eth0 up &&
      ip -n "$prefix-dc$n" route add default via "10.77.$n.1" || return 1
  done
  ip netns exec "$prefix-hub" nft list ruleset >/dev/null
}

# Delays all packets between the data centres. Clients in the hub still reach every data centre without a delay.
# $1: number of data centres; $2: round-trip time in milliseconds.
add_distance() {
  local n program="$here/target/delay-$$" table=100
  cc -O2 -o "$program" "$here/src/test/native/delay.c" || return 1
  # the priority keeps the delay constant on a busy machine
  ip netns exec "$prefix-hub" nice -n -15 "$program" delay $(($2 / 2))
  rm "$program"
  ip -n "$prefix-hub" link set delay txqueuelen 10000 up &&
    ip -n "$prefix-hub" route add default dev delay table "$table" &&
    ip netns exec "$prefix-hub" sh -c 'echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter >/dev/null' || return 1
  for n in $(seq "$1"); do
    ip -n "$prefix-hub" rule add iif "to-dc$n" table "$table" || return 1
    # a connection carries at most 1 MiB in each round trip, so a large transaction takes seconds even on a fast machine
    ip netns exec "$prefix-dc$n" sh -c 'echo 4096 16384 1048576 >/proc/sys/net/ipv4/tcp_wmem' || return 1
  done
}

remove_namespaces() {
  local name pid
  for name in $(ip netns list 2>/dev/null | awk -v prefix="$prefix-" 'index($1, prefix) == 1 { print $1 }'); do
    # only processes of this run are in these namespaces
    for pid in $(ip netns pids "$name" 2>/dev/null); do kill -9 "$pid" 2>/dev/null; done
    ip netns del "$name" 2>/dev/null
  done
}

cleanup() {
  local status=$?
  trap - EXIT INT TERM
  if [ -n "$runner" ] && kill -0 "$runner" 2>/dev/null; then
    kill "$runner" 2>/dev/null
    wait "$runner" 2>/dev/null
  fi
  [ -z "$prefix" ] || remove_namespaces
  exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# Runs a command to its end, and exits with its status. Without namespaces, it runs as it is.
run_in_hub() {
  local enter=()
  [ -z "$prefix" ] || enter=(ip netns exec "$prefix-hub")
  ${enter[@]+"${enter[@]}"} "$@" </dev/null &
  runner=$!
  wait "$runner"
  local status=$?
  runner=
  exit "$status"
}
