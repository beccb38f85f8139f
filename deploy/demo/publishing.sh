# The story of quickstart.sh without databases: the masters are only addresses.
# shellcheck shell=bash disable=SC2154 # quickstart.sh sets the variables

first=10.0.1.10:3306
second=10.0.2.10:3306
third=10.0.3.10:3306

prepare() {
  # Without a snapshot, a restarted node replays its whole log, with every old master.
  export HELIOGRAPH_SNAPSHOT_AFTER_FAILOVER=1h
}

# Whether the stores of data centre $1 hold the master $2. Reads the stores themselves, not the node.
holds() {
  [ "$(demo store "dc$1")" = "$2" ] || return 1
  [ -z "$consul" ] || [ "$("$consul" kv get -http-addr="127.0.0.1:${consul_port[$1]}" mysql/master/orders)" = "$2" ]
}

# Waits until the stores of data centre $1 hold the master $2, and prints it.
show_store() {
  await "$2 in the stores of dc$1" holds "$1" "$2"
  say "    dc$1: mysql/master/orders = $2"
}

tell() {
  local i crashed recorded

  step "A master is published to the ${consul:+Consul and the }SQLite store of every data centre"
  lines=1 run heliograph cluster add orders "$first"
  for i in 1 2 3; do show_store "$i" "$first"; done

  step "dc3 is cut off (its node is frozen with SIGSTOP), and misses a new master"
  run demo freeze dc3
  await_leader dc3
  lines=1 run heliograph publish orders "$second"
  for i in 1 2; do show_store "$i" "$second"; done
  holds 3 "$first" || fail "dc3 does not hold the old master while it is cut off"
  say "    dc3: mysql/master/orders = $first   (the old master)"

  step "dc3 returns, and catches up by itself"
  run demo thaw dc3
  show_store 3 "$second"

  step "The leader crashes, and its restart replays no old master"
  await_leader none
  crashed="$leader"
  # Triggers see every write, even one that is overwritten at once.
  local record="on kv_store when new.store_key = 'mysql/master/orders' begin insert into seen values (new.store_value); end"
  demo store "$crashed" "create table seen as select store_value from kv_store where store_key = 'mysql/master/orders'" \
    "create trigger inserted after insert $record" "create trigger updated after update $record"
  run demo kill "$crashed"
  await_leader "$crashed"
  say "    $leader is the new leader"
  lines=1 run heliograph publish orders "$third"
  run demo start "$crashed"
  show_store "${crashed#dc}" "$third"
  recorded="$(demo store "$crashed" "select store_value from seen order by rowid" | uniq | xargs)"
  [ "$recorded" = "$second $third" ] || fail "the store of $crashed went through these masters: $recorded"
  say "    A trigger in its SQLite store saw $second, then $third, and never $first."

  step "Who leads"
  run heliograph leader
}

suggest() {
  cat <<TEXT
    heliograph status
    demo kill dc2                              # two of three nodes are a quorum
    heliograph publish orders 10.0.4.10:3306
    demo store dc2                             # still the old master
    demo start dc2
    demo store dc2                             # the new one, after a few seconds
    heliograph history orders

For a failover of real databases, run this script with --with-mariadb.
TEXT
}

check_more() {
  local i
  for i in 1 2 3; do await "$third in the stores of dc$i" holds "$i" "$third"; done
}
