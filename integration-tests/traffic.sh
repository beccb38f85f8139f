#!/usr/bin/env bash
# Applications write through the proxies of three data centres, while databases fail over and everything else fails.
#
#   integration-tests/traffic.sh [--seed N] [--minutes M] [--semi-sync] [--no-fence] [--hook | --common | --reparent [--async] [--server S]]
#                                [--repeat N] [--picture FILE] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --promotions [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --endurance N [--seed N] [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --partition plain|query-timeout|shutdown|vanished [--repeat N] [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --heal killed|hung|disk|route [--far] [--repeat N] [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --heal hiccups [--far] [--seed N] [--minutes M] [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --dark 2+1+1|2+2+1|1+1+1|1+1 [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --upgrade [--former COMMIT|DIRECTORY] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --pools [--server S] [--logs DIRECTORY] [--no-build]
#   integration-tests/traffic.sh --production [--server S] [--async] [--steps STEP,...] [--rows N] [--logs DIRECTORY] [--no-build]
#
#   --seed N     seed of the order of the failures; random by default, and printed on the first line
#   --minutes M  duration, at most 60, fractions allowed; each kind of failure occurs at least once, which takes two to four minutes
#   --repeat N   each kind of failure occurs at least N times, from 1 to 9; with --minutes 0, runs with the same seed
#                have the same kinds of failure in the same order
#   --semi-sync  the master acknowledges a row when a replica has received it
#   --no-fence   the node of an isolated data centre does not blank its keys, which is Heliograph's default
#   --hook       the promotion script calls heliograph-publish; otherwise, the nodes detect the promotion
#   --reparent   Heliograph runs the switchovers and failovers, without the promotion script; implies --semi-sync
#   --async      with --reparent or --production: no semi-sync; a failover may lose the last five seconds before a master died
#   --server S   with --reparent, --endurance, --partition, --heal, --dark, --pools or --production: mariadb (default), mariadb-11.8
#                (not with --endurance, --partition, --heal or --dark), mysql-8.0, mysql-8.4 or mysql-9
#   --common     instead of Heliograph, the promotion script sends the master to all Consuls with curl, and a timeout of 2 s
#   --picture F  draw the first failover after a master is killed into this SVG file
#   --logs D     keep the logs of the nodes in this directory
#   --no-build   use the existing distribution and test classes
#
# The run prints the outages for each kind of failure. The last line reads
# "acknowledged=… missing=… held=… misrouted=0 wrong-masters=0 scenarios=…".
#
#   missing     acknowledged rows that the old master had not replicated at a failover
#   held        rows that were sent in time, but executed late because the server hung or was cut off
#   misrouted   other rows that a server accepted more than half a second after the application's data centre had named another master,
#               or none. This checks the proxies: a row that follows a stale Consul is not misrouted
#
# Without --reparent, the line ends with "non-master-rows=…". These are the acknowledged rows that a server executed
# while another server was the master, whatever the Consuls named. They do not fail the run.
#
# With --reparent, one more application writes directly to the server that is the master when a scenario begins, also while that server
# is cut off. With --async, it avoids a master whose data centre is cut off, because nothing would fence that master.
# The last line ends with "longest-loss=… split-brain=0 thawed=…".
#
#   longest-loss  longest time between the first and the last acknowledged row that one failover lost
#   split-brain   rows that another server acknowledged after the new master had acknowledged its first; not those that were sent
#                 before that moment and that every server has
#   thawed        with --async: lost rows that a frozen master acknowledged within five seconds after it thawed, before a node fenced it;
#                 they count as missing, but not in the two figures above
#
# The exit code is 0 if no row was misrouted, no master was wrong, every kind of failure occurred, and everything recovered. With --reparent,
# split-brain must be 0, too, and no acknowledged row may be lost, except for five seconds in each failover with --async.
#
# --promotions reports three promotions with heliograph-publish, two of them of replicas that were attached after "cluster add". The exit
# code is 0, and the last line reads "followed=yes", if the hook succeeded and the applications of all data centres followed each time.
#
# --endurance N kills, freezes or cuts off the master of a semi-sync cluster N times, with automatic failover and rebuild, and no operator.
# Each fault ends after the failover, and each round when all servers are healthy and the cluster is protected. The last line reads
# "rounds=… acknowledged=… lost=0 split-brain=0 checksums=equal rebuilds=… saved-files=…". The exit code is 0 if it has these three
# values, every round healed, and no node stopped. MariaDB needs mariadb-backup, which install-servers.sh installs.
#
# --partition cuts off the master's data centre in the same cluster, together with clients that use MySQL Connector/J, and with round
# trips of 70 ms. --repeat gives the number of rounds. The last line reads "rounds=… acknowledged=… missing=0 problems=0". The exit code is
# 0 if no acknowledged row is missing, and the cluster has healed. It also needs cc and /dev/net/tun.
#
#   plain          the clients have a socket timeout
#   query-timeout  on MariaDB, the clients call setQueryTimeout with one second
#   shutdown       on MySQL, the isolated master is restarted cleanly after twenty seconds
#   vanished       a frozen replica vanishes first. After the failover, it thaws beside the old master, while the nodes have no quorum
#
# --heal times how long writes stop, for a direct client and through HAProxy, and prints the medians beside the target. A missed target
# does not fail the run. --far adds round trips of 70 ms. The last line and the exit code are those of --endurance. It also needs cc.
#
#   killed, hung  the master gets SIGKILL or SIGSTOP
#   disk          the master's fsync hangs
#   route         in a pair, the data centre of the replica and the leader loses its route to the master
#   hiccups       pauses of the master of up to 2 s, 25 % packet loss, fsyncs of 5 s and busy cores; a failover fails the run
#
# --dark takes the number of servers in each data centre, and puts round trips of 70 ms between the data centres. The leader's data centre
# goes dark and returns twice: by a partition, and by a power cut. The run prints each time beside its target. A missed target does not
# fail the run. The last line and the exit code are those of --endurance. It also needs cc and /dev/net/tun.
#
#   2+1+1, 2+2+1  the dark data centre has the master and a replica
#   1+1+1         the dark data centre has a replica; the master is killed when the cluster is ready again
#   1+1           no data centre goes dark; the master is killed, and returns
#
# --upgrade sets the cluster of --endurance up on MariaDB, with a former build. It upgrades two nodes, rolls them back, and upgrades all
# three. While the versions are mixed, each build leads a switchover and a failover. The last line and the exit code are those of
# --endurance. The run also fails if the digests of two nodes differ, or if both builds have the same version.
#
#   --former F  a commit to build, or the directory of a distribution; by default, the commit in integration-tests/upgrade-from
#
# --pools runs HikariCP with Connector/J through HAProxy, a DNS name and a Kubernetes Service, during a switchover, a crash and a hang. It
# prints the outage of each pool. The exit code is 0 if every writer followed the master, the reader returned to a replica, and no
# acknowledged row was lost. It also needs etcd, coredns, kubernetes and kube-proxy.
#
# --production runs sysbench, with round trips of 70 ms between the data centres. The last line reads
# "acknowledged=… lost=… false-conditions=0 problems=0". The exit code is 0 if no acknowledged row was lost (except as --async allows), no
# node showed a false condition, and each reported outage was within 20 % or 0.3 s of the clients'. It also needs sysbench, cc and
# /dev/net/tun, and for MySQL's mysqldump, "install-servers.sh mysqlbinlog".
#
#   --steps S  some of large-transaction, backup, rolling-restart, switchover, busy-switchover (only with --async) and failover; they run
#              in this order, and all of them by default
#   --rows N   rows in sysbench's tables; the default of 1000000 is about 250 MB, and the large transaction changes a quarter of them
#
# Needs root, ip, nft, flock, consul, haproxy and the database server, a JDK 25 or newer, and Maven unless --no-build is given. Several
# runs can share a machine.
set -uo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

fail_status=2
distribution="$root/daemon/target/heliograph"
classpath_file="$here/target/test-classpath.txt"
seed=
minutes=2
repeat=1
rounds=
partition=
heal=
far=no
layout=
upgrade=no
former=
pools=no
promotions=no
production=no
production_option=
steps=
rows=1000000
scenario_option=
semi_sync=no
async=no
server=mariadb
fence=yes
practice=detected
build=yes
options=()

while [ $# -gt 0 ]; do
  case "$1" in
    --seed | --minutes | --repeat | --endurance | --partition | --heal | --dark | --server | --picture | --logs | --steps | --rows | --former) [ $# -ge 2 ] || fail "$1 needs a value; see --help" ;;&
    --minutes | --repeat | --picture | --no-fence | --hook | --common) scenario_option="$1" ;;&
    --steps | --rows) production_option="$1" ;;&
    --endurance)
      [[ "$2" =~ ^([1-9][0-9]?|100)$ ]] || fail "--endurance must be a number from 1 to 100, not '$2'"
      rounds="$2" practice=reparent
      options+=("$1" "$2") && shift
      ;;
    --partition)
      [[ "$2" =~ ^(plain|query-timeout|shutdown|vanished)$ ]] || fail "--partition must be plain, query-timeout, shutdown or vanished, not '$2'"
      partition="$2" practice=reparent
      options+=("$1" "$2") && shift
      ;;
    --heal)
      [[ "$2" =~ ^(killed|hung|disk|route|hiccups)$ ]] || fail "--heal must be killed, hung, disk, route or hiccups, not '$2'"
      heal="$2" practice=reparent
      options+=("$1" "$2") && shift
      ;;
    --far) far=yes ;;
    --dark)
      [[ "$2" =~ ^(2\+[12]|1\+1|1)\+1$ ]] || fail "--dark must be 2+1+1, 2+2+1, 1+1+1 or 1+1, not '$2'"
      layout="$2" practice=reparent
      options+=("$1" "$2") && shift
      ;;
    --promotions) promotions=yes && options+=(--promotions yes) ;;
    --upgrade) upgrade=yes practice=reparent ;;
    --former) former="$2" && shift ;;
    --pools) pools=yes practice=reparent && options+=(--pools yes) ;;
    --production) production=yes practice=reparent ;;
    --steps) steps="$2" && shift ;;
    --rows) rows="$2" && shift ;;
    --seed) seed="$2" && shift ;;
    --minutes) minutes="$2" && shift ;;
    --repeat) repeat="$2" && shift ;;
    --server) server="$2" && shift ;;
    --picture | --logs) options+=("$1" "$(realpath -m "$2")") && shift ;;
    --semi-sync) semi_sync=yes ;;
    --no-fence) fence=no ;;
    --hook) practice=hook ;;
    --reparent) practice=reparent ;;
    --async) async=yes ;;
    --common) practice=common ;;
    --no-build) build=no ;;
    -h | --help) show_help ;;
    *) fail "unknown argument $1; see --help" ;;
  esac
  shift
done
if [ "$production" = yes ]; then
  [ -z "$rounds$scenario_option" ] || fail "--production excludes ${scenario_option:---endurance}"
  [ "$pools" = no ] || fail "--production excludes --pools"
  step='(large-transaction|backup|rolling-restart|switchover|busy-switchover|failover)'
  [[ "$steps" =~ ^($step(,$step)*)?$ ]] || fail "--steps has an unknown step in '$steps'; see --help"
  [[ "$async" = yes || "$steps" != *busy-switchover* ]] || fail "the step busy-switchover needs --async"
  [[ "$rows" =~ ^[1-9][0-9]{3,6}$ ]] || fail "--rows must be a number from 1000 to 9999999, not '$rows'"
  options+=(--production yes --steps "$steps" --rows "$rows")
elif [ -n "$production_option" ]; then
  fail "$production_option needs --production"
fi
[ "$async" = no ] || scenario_option=--async
if [ "$promotions" = yes ]; then
  [[ -z "$scenario_option" && "$practice$semi_sync$server" = detectednomariadb ]] || fail "--promotions takes only --logs and --no-build"
  practice=hook
fi
if [ -n "$partition" ]; then
  [ -z "$rounds${scenario_option#--repeat}" ] || fail "--partition excludes ${scenario_option:---endurance}"
  [[ "$pools" = no && "$production" = no && "$upgrade" = no ]] || fail "--partition excludes --pools, --production and --upgrade"
  [ "$server" != mariadb-11.8 ] || fail "--partition excludes --server $server: it rebuilds with the installed mariadb-backup"
  [[ "$partition" != query-timeout || "$server" = mariadb ]] || fail "--partition query-timeout needs --server mariadb"
  [[ "$partition" != shutdown || "$server" = mysql-* ]] || fail "--partition shutdown needs MySQL, such as --server mysql-8.4"
fi
if [ -n "$heal" ]; then
  [[ -z "$rounds" && "$scenario_option" =~ ^(--repeat|--minutes)?$ ]] || fail "--heal excludes ${scenario_option:---endurance}"
  [[ -z "$partition$layout" && "$pools$production$upgrade" = nonono ]] ||
    fail "--heal excludes --partition, --dark, --pools, --production and --upgrade"
  [ "$server" != mariadb-11.8 ] || fail "--heal excludes --server $server: it rebuilds with the installed mariadb-backup"
elif [ "$far" = yes ]; then
  fail "--far needs --heal"
fi
if [ -n "$layout" ]; then
  [ -z "$rounds$scenario_option" ] || fail "--dark excludes ${scenario_option:---endurance}"
  [[ -z "$partition" && "$pools" = no && "$production" = no && "$upgrade" = no ]] ||
    fail "--dark excludes --partition, --pools, --production and --upgrade"
  [ "$server" != mariadb-11.8 ] || fail "--dark excludes --server $server: it rebuilds with the installed mariadb-backup"
fi
# shellcheck source=former-build.sh
. "$here/former-build.sh"
if [ "$upgrade" = yes ]; then
  [ -z "$rounds$scenario_option" ] || fail "--upgrade excludes ${scenario_option:---endurance}"
  [[ "$pools" = no && "$production" = no && "$server" = mariadb ]] || fail "--upgrade excludes --pools, --production and --server"
  former="${former:-$(cat "$here/upgrade-from")}"
  if [ -d "$former" ]; then
    [ -x "$former/bin/heliograph" ] || fail "--former $former is no distribution: it lacks bin/heliograph"
  else
    require_commit "$former"
  fi
elif [ -n "$former" ]; then
  fail "--former needs --upgrade"
fi
[ -z "$rounds" ] || [ -z "$scenario_option" ] || fail "--endurance excludes $scenario_option"
[ "$pools" = no ] || [ -z "$rounds$scenario_option" ] || fail "--pools excludes ${scenario_option:---endurance}"
[ "$practice$async" != reparentno ] || semi_sync=yes
[ "$async" = no ] || [ "$practice$semi_sync" = reparentno ] || fail "--async needs --reparent or --production, and excludes --semi-sync"
[[ "$server" =~ ^(mariadb(-11\.8)?|mysql-(8\.0|8\.4|9))$ ]] || fail "--server must be mariadb, mariadb-11.8, mysql-8.0, mysql-8.4 or mysql-9, not '$server'"
[ "$server" = mariadb ] || [ "$practice" = reparent ] || fail "--server $server needs --reparent, --endurance, --partition, --heal, --dark, --pools or --production"
[ "$server" != mariadb-11.8 ] || [ -z "$rounds" ] || fail "--endurance excludes --server $server: it rebuilds with the installed mariadb-backup"
[ -n "$seed" ] || seed="$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')"
[[ "$seed" =~ ^[0-9]{1,18}$ ]] || fail "--seed must be a number, not '$seed'"
[[ "$minutes" =~ ^([0-9]|[1-5][0-9]|60)(\.[0-9]{1,3})?$ ]] || fail "--minutes must be a number up to 60, not '$minutes'"
[[ "$repeat" =~ ^[1-9]$ ]] || fail "--repeat must be a number from 1 to 9, not '$repeat'"
PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
[ "$(id -u)" -eq 0 ] || fail "needs root, for network namespaces"
for tool in ip nft haproxy; do
  command -v "$tool" >/dev/null || fail "needs $tool; run integration-tests/install-servers.sh namespaces haproxy"
done
[ "$production" = no ] || hash sysbench cc 2>/dev/null || fail "needs sysbench and cc; run integration-tests/install-servers.sh sysbench cc"
[[ "$practice" != hook && "$practice" != common ]] || hash curl 2>/dev/null || fail "needs curl; run integration-tests/install-servers.sh curl"
[ -z "$layout$partition$heal" ] || hash cc 2>/dev/null || fail "needs cc; run integration-tests/install-servers.sh cc"
length="$minutes minutes"
[ -z "$layout" ] || length="dark ($layout)"
[ -z "$rounds" ] || length="$rounds rounds"
[ "$pools" = no ] || length=pools
[ "$promotions" = no ] || length=promotions
[ -z "$partition" ] || length="partition ($partition)"
[ -z "$heal" ] || length="heal ($heal)"
[ "$upgrade" = no ] || length="upgrade from $former"
[ "$production" = no ] || length=production
printf 'seed %s, %s, %s, %s, semi-sync: %s\n' "$seed" "$length" "$practice" "$server" "$semi_sync"

# runs that start together build one after the other
{
  flock 9
  # shellcheck source=build-runner.sh
  . "$here/build-runner.sh"
  if [ "$upgrade" = yes ]; then
    [ -d "$former" ] || former="$(distribution_of "$former")" || exit
    options+=(--upgrade-to "$distribution")
    distribution="$(realpath "$former")"
  fi
} 9<"$here/build-runner.sh"

prefix="heliograph-traffic-$$"
# shellcheck source=namespaces.sh
. "$here/namespaces.sh"
make_namespaces 3 || fail "cannot create network namespaces"

java=java
[ -z "${JAVA_HOME:-}" ] || java="$JAVA_HOME/bin/java"
launcher=("$java")
if [[ "$production" = yes || "$far" = yes || -n "$layout$partition" ]]; then
  add_distance 3 70 || fail "cannot delay the packets between the data centres"
fi
if [[ "$production" = yes || -n "$layout$partition$heal" ]]; then
  # One disk cannot flush the commits of three busy servers. This mount is private to "ip netns exec", and ends with the run.
  launcher=(sh -c 'mount -t tmpfs traffic /dev/shm && exec "$@"' sh "$java" -Djava.io.tmpdir=/dev/shm)
fi
if [ -n "$heal" ]; then
  # another run may have loaded the library
  cc -shared -fPIC -O2 -o "$here/target/faults-$$.so" "$here/src/test/native/faults.c" -ldl || fail "cannot compile faults.c"
  mv "$here/target/faults-$$.so" "$here/target/disks.so"
  launcher+=("-Dheliograph.faults.library=$here/target/disks.so")
fi
run_in_hub "${launcher[@]}" -Djava.util.concurrent.ForkJoinPool.common.parallelism=32 \
  -Xmx512m -XX:+UseSerialGC "-Dheliograph.home=$distribution" \
  -cp "$here/target/test-classes:$(cat "$classpath_file")" io.heliograph.it.traffic.TrafficRun \
  --seed "$seed" --minutes "$minutes" --semi-sync "$semi_sync" --practice "$practice" --fence "$fence" --server "$server" \
  --repeat "$repeat" ${options[@]+"${options[@]}"} --namespaces "$prefix"
