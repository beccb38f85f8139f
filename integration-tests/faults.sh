#!/usr/bin/env bash
# Runs real daemons under load, injects faults, and checks that no acknowledged write is lost.
#
#   integration-tests/faults.sh [--seed N] [--minutes M] [--nodes 3|5] [--faults LIST] [--loopback] [--logs DIRECTORY] [--keep]
#                               [--round-trip MS] [--no-build]
#
#   --seed N       seed of faults and writes; random by default, and printed on the first line. The same seed draws the
#                  same plan, but thread and network timing differ between runs
#   --minutes M    duration of the faults, 2 by default, fractions allowed; start, healing and checks take extra time
#   --nodes N      3 (the default) or 5
#   --faults LIST  only these faults, separated by commas: kill, kill-leader, terminate, pause, pause-leader, cut,
#                  cut-one-way, split, isolate-leader, cut-clients, lose-majority, kill-all, restart-storm, snapshot, transfer, wipe,
#                  members, pause-store, ring, slow-disk, full-disk, clock, old-copy, bootstrap, restore, miss-changes.
#                  Disk and clock faults need a C compiler
#   --round-trip MS
#                  round-trip time between the nodes, 0 by default. Needs network namespaces and a C compiler
#   --loopback     do not use network namespaces; links are then only cut in both directions. This is the default without
#                  root, ip or nft
#   --logs D       write history, nemesis log, daemon logs and data below this directory; default: $TMPDIR or /tmp
#   --keep         keep them after a successful run, too
#   --no-build     use the existing distribution and test classes
#
# The last line reads "acknowledged=… unknown=… lost=0 divergent=0 faults=… store-views=… longest-unavailable=…s"; the
# exit code is 0 if all checks passed. store-views counts the reads of a cluster's keys in a store: each must be complete,
# not empty, and no older than the one before. None may show a master that was published and superseded while the store's
# node was away. longest-unavailable is the longest time without an acknowledged write while a
# majority was up and connected. Needs a JDK 25 or newer, and Maven unless --no-build is given.
set -uo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

fail_status=2
distribution="$root/daemon/target/heliograph"
classpath_file="$here/target/test-classpath.txt"
seed=
minutes=2
logs="${TMPDIR:-/tmp}"
nodes=3
faults=
round_trip=0
loopback=no
keep=false
build=yes
prefix=

value_of() { [ "$2" -ge 2 ] || fail "$1 needs a value; see --help"; }

while [ $# -gt 0 ]; do
  case "$1" in
    --seed) value_of "$1" $# && seed="$2" && shift ;;
    --minutes) value_of "$1" $# && minutes="$2" && shift ;;
    --nodes) value_of "$1" $# && nodes="$2" && shift ;;
    --faults) value_of "$1" $# && faults="$2" && shift ;;
    --logs) value_of "$1" $# && logs="$(realpath -m "$2")" && shift ;;
    --round-trip) value_of "$1" $# && round_trip="$2" && shift ;;
    --loopback) loopback=yes ;;
    --keep) keep=true ;;
    --no-build) build=no ;;
    -h | --help) show_help ;;
    *) fail "unknown argument $1; see --help" ;;
  esac
  shift
done
[ -n "$seed" ] || seed="$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')"
[[ "$seed" =~ ^[0-9]{1,18}$ ]] || fail "--seed must be a number, not '$seed'"
[[ "$minutes" =~ ^([0-9]{1,5}(\.[0-9]{1,3})?|\.[0-9]{1,3})$ ]] || fail "--minutes must be a number, not '$minutes'"
[[ "$nodes" =~ ^[35]$ ]] || fail "--nodes must be 3 or 5, not '$nodes'"
[[ "$round_trip" =~ ^(0|[1-9][0-9]{0,3})$ ]] || fail "--round-trip must be a number of milliseconds, not '$round_trip'"
printf 'seed %s, %s minutes, %s nodes\n' "$seed" "$minutes" "$nodes"

# --- building -----------------------------------------------------------------------------------------------------

# shellcheck source=build-runner.sh
. "$here/build-runner.sh"

# --- network namespaces -------------------------------------------------------------------------------------------

# shellcheck source=namespaces.sh
. "$here/namespaces.sh"

PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
options=()
if [ "$loopback" = no ] && [ "$(id -u)" -eq 0 ] && command -v ip >/dev/null && command -v nft >/dev/null; then
  prefix="heliograph-faults-$$"
  if make_namespaces $((nodes + 1)) 2>/dev/null; then
    options+=(--namespaces "$prefix")
  else
    remove_namespaces
    prefix=
  fi
fi
if [ "$round_trip" -gt 0 ]; then
  [ -n "$prefix" ] || fail "--round-trip needs network namespaces: run as root, with ip and nft, and without --loopback"
  add_distance $((nodes + 1)) "$round_trip" || fail "cannot delay the packets between the nodes"
fi

# --- the run ------------------------------------------------------------------------------------------------------

java=java
[ -z "${JAVA_HOME:-}" ] || java="$JAVA_HOME/bin/java"
library="$here/target/faults.so"
if ! "${CC:-cc}" -shared -fPIC -O2 -o "$library" "$here/src/test/native/faults.c" -ldl 2>/dev/null; then
  echo "disks and clocks: skipped: needs a C compiler"
  library=
fi
mkdir -p "$logs" && directory="$(mktemp -d "$logs/heliograph-faults-$seed.XXXXXX")" || fail "cannot create a directory in $logs"
[ -z "$faults" ] || options+=(--faults "$faults")
cd "$here" || exit 2
run_in_hub "$java" -Djava.util.concurrent.ForkJoinPool.common.parallelism=32 \
  -Xmx512m -XX:+UseSerialGC "-Dheliograph.home=$distribution" "-Dheliograph.faults.library=$library" \
  -cp "$here/target/test-classes:$(cat "$classpath_file")" io.heliograph.it.faults.FaultRun \
  --seed "$seed" --minutes "$minutes" --nodes "$nodes" --directory "$directory" --keep "$keep" \
  ${options[@]+"${options[@]}"}
