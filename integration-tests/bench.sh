#!/usr/bin/env bash
# Measures three daemons with one Consul each, and a minimal client that does the same writes in the same run.
#
#   integration-tests/bench.sh [OPTION...]
#
#   --clusters N[,M]   publish N clusters of five keys, then M; 1000,10000 by default. No part uses more than M.
#                      With N alone, "failovers" and "dark" run once, with exactly N clusters
#   --publishes N      time N single publishes; 200 by default
#   --parts P,…        "single" publishes, "mass" for 1,000 at once, "detected" for promotions without a hook,
#                      "monitoring" for the CPU time of probes, "failovers" for 100 and 1,000 automatic ones at once,
#                      "dark" for 300 clusters that lose the leader's data centre with a third of the masters,
#                      "evacuation" for the manual's loop with 100 clusters, twice, "discovery" for its share of the
#                      CPU time with 1,000 clusters, which fails above 5 %,
#                      "interfaces" for commands, requests and views of the page, with 10, N and M clusters,
#                      "work" for the round trips, logins and log entries of single operations, "capacity" for
#                      false conditions with M monitored clusters, "growth" for groups of 100 clusters up to M,
#                      "etcd" and "kubernetes" for these stores; default: the first three. Two parts use nodes from
#                      "heliograph init", with TLS and tokens: "hook" for heliograph-publish with real MariaDB servers,
#                      also with a frozen node, and "bulk" for 1,000 clusters, republished and published separately
#   --one-core         in "failovers" and "dark", confine all processes to one core after the set-up
#   --max-gap SECONDS  in those parts, fail if this time passes between two finished failovers
#   --timeout SECONDS  limit of each long step, such as an apply or the failovers; 600 by default
#   --logs DIRECTORY   keeps the logs and the table; by default, a new directory in integration-tests/target/bench
#   --former COMMIT    also build and measure this commit, and print its figures beside the others. Its nodes must
#                      accept the configuration and the requests of today's benchmark
#   --no-build         use the existing distributions and test classes
#
# Prints a Markdown table to standard output, also after a timeout, and progress to standard error. The exit code is 1
# if a part has failed with the current build, and 2 if the benchmark cannot start. The nodes get HELIOGRAPH_JAVA_OPTS.
# Needs a JDK 25 or newer, a Consul on the PATH or in CONSUL (see install-servers.sh), and Maven unless --no-build is
# given. The part "hook" also needs MariaDB and curl, and "interfaces" Chromium.
set -uo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

fail_status=2
distribution="$root/daemon/target/heliograph"
classpath_file="$here/target/test-classpath.txt"
clusters=1000,10000
publishes=200
parts=single,mass,detected
former=
build=yes
logs="$here/target/bench/$(date +%Y%m%d-%H%M%S)"
properties=()

while [ $# -gt 0 ]; do
  case "$1" in
    --clusters) [ $# -ge 2 ] || fail "$1 needs a value"; clusters="$2"; shift ;;
    --publishes) [ $# -ge 2 ] || fail "$1 needs a value"; publishes="$2"; shift ;;
    --parts) [ $# -ge 2 ] || fail "$1 needs a value"; parts="$2"; shift ;;
    --former) [ $# -ge 2 ] || fail "$1 needs a value"; former="$2"; shift ;;
    --logs) [ $# -ge 2 ] || fail "$1 needs a value"; logs="$2"; shift ;;
    --max-gap | --timeout)
      [[ "${2:-}" =~ ^[1-9][0-9]{0,4}$ ]] || fail "$1 must be a number of seconds, not '${2:-}'"
      properties+=("-Dbench.${1#--}=$2")
      shift
      ;;
    --one-core)
      command -v taskset >/dev/null || fail "$1 needs taskset; install util-linux"
      properties+=(-Dbench.one-core=true)
      ;;
    --no-build) build=no ;;
    -h | --help) show_help ;;
    *) fail "unknown argument $1; see --help" ;;
  esac
  shift
done
[[ "$clusters" =~ ^[0-9]{1,6}(,[0-9]{1,6})?$ ]] || fail "--clusters must be a number, or two separated by a comma, not '$clusters'"
[[ "$publishes" =~ ^[1-9][0-9]{0,4}$ ]] || fail "--publishes must be a number, not '$publishes'"

[[ "$parts," =~ ^((single|mass|hook|bulk|detected|monitoring|failovers|dark|evacuation|discovery|interfaces|work|capacity|growth|etcd|kubernetes),)+$ ]] ||
  fail "--parts must be single, mass, hook, bulk, detected, monitoring, failovers, dark, evacuation, discovery, interfaces, work, capacity, growth, etcd or kubernetes, not '$parts'"
# shellcheck source=former-build.sh
. "$here/former-build.sh"
[ -z "$former" ] || require_commit "$former"

# shellcheck source=build-runner.sh
. "$here/build-runner.sh"

java=java
[ -z "${JAVA_HOME:-}" ] || java="$JAVA_HOME/bin/java"
mkdir -p "$logs" || fail "cannot create $logs; choose another directory with --logs"
logs="$(cd "$logs" && pwd)"
cd "$here" || exit
echo "bench: the logs are in $logs" >&2

# Measures the distribution $1, with the class archives that an installation has. $2 names its logs and its table.
measure() {
  "$1/bin/heliograph" warm-up >&2 || fail "cannot create the class archives of $1"
  "$java" -Djava.util.concurrent.ForkJoinPool.common.parallelism=32 \
    -Xmx2g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 \
    "-Dheliograph.home=$1" "${properties[@]}" -cp "$here/target/test-classes:$(cat "$classpath_file")" \
    io.heliograph.it.bench.Bench "$clusters" "$publishes" "$parts" "$logs/$2" >"$logs/$2.md"
}

# Prints the table $1, with the columns of the table $2 appended to the row of the same title. A title that starts with "…" belongs to
# the row above it. Rows that only $2 has come last.
join_tables() {
  awk -F '|' '
    FNR == 1 { split("", count) }
    $2 !~ /^ …/ { parent = $2 }
    { key = parent "|" $2; key = key "|" (++count[key]); columns = $3 "|" $4 "|" $5 "|" }
    NR == FNR { former[key] = columns; title[key] = $2; order[++rows] = key; next }
    { print $0 (key in former ? former[key] : " | | |"); delete former[key] }
    END { for (i = 1; i <= rows; i++) if (order[i] in former) print "|" title[order[i]] "| | | |" former[order[i]] }' "$2" "$1"
}

[ -z "$former" ] || former_distribution="$(distribution_of "$former")" || exit
measure "$distribution" current
status=$?
if [ -z "$former" ]; then
  cat "$logs/current.md"
else
  (measure "$former_distribution" former) || echo "bench: the former build has not passed every part" >&2
  sed -i '1s/Heliograph/former build/' "$logs/former.md"
  if [ -s "$logs/former.md" ]; then join_tables "$logs/current.md" "$logs/former.md"; else cat "$logs/current.md"; fi
fi
exit "$status"
