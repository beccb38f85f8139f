#!/usr/bin/env bash
# Measures three daemons with one Consul each, and a minimal client that does the same writes in the same run.
#
#   integration-tests/bench.sh [--clusters N,M] [--publishes N] [--parts P,…] [--former COMMIT] [--no-build]
#
#   --clusters N,M   publish N clusters of five keys, then M; 1000,10000 by default
#   --publishes N    time N single publishes; 200 by default
#   --parts P,…      "single" publishes, "mass" for 1,000 at once, "detected" for promotions without a hook,
#                    "monitoring" for the CPU time of probes, "failovers" for 100 and 1,000 automatic ones at once,
#                    "work" for the round trips, logins and log entries of single operations, "capacity" for
#                    false conditions with M monitored clusters, "growth" for groups of 100 clusters up to M,
#                    "etcd" and "kubernetes" for these stores; default: the first three
#   --former COMMIT  also build this commit, run its own benchmark, and print its figures beside the others
#   --no-build       use the existing distribution and test classes
#
# Prints a Markdown table to standard output, and progress to standard error. It checks no limits. Needs a JDK 17 or
# newer, a Consul on the PATH or in CONSUL (see install-servers.sh), and Maven unless --no-build is given.
set -uo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
root="$(dirname "$here")"
distribution="$root/daemon/target/heliograph"
classpath_file="$here/target/test-classpath.txt"
clusters=1000,10000
publishes=200
parts=single,mass,detected
former=
build=yes

fail() {
  printf 'bench: %s\n' "$*" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case "$1" in
    --clusters) [ $# -ge 2 ] || fail "$1 needs a value"; clusters="$2"; shift ;;
    --publishes) [ $# -ge 2 ] || fail "$1 needs a value"; publishes="$2"; shift ;;
    --parts) [ $# -ge 2 ] || fail "$1 needs a value"; parts="$2"; shift ;;
    --former) [ $# -ge 2 ] || fail "$1 needs a value"; former="$2"; shift ;;
    --no-build) build=no ;;
    -h | --help)
      sed -n '2,17s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *) fail "unknown argument $1; see --help" ;;
  esac
  shift
done
[[ "$clusters" =~ ^[0-9]{1,6},[0-9]{1,6}$ ]] || fail "--clusters must be two numbers separated by a comma, not '$clusters'"
[[ "$publishes" =~ ^[1-9][0-9]{0,4}$ ]] || fail "--publishes must be a number, not '$publishes'"

[[ "$parts," =~ ^((single|mass|detected|monitoring|failovers|work|capacity|growth|etcd|kubernetes),)+$ ]] ||
  fail "--parts must be single, mass, detected, monitoring, failovers, work, capacity, growth, etcd or kubernetes, not '$parts'"
# shellcheck source=former-build.sh
. "$here/former-build.sh"
[ -z "$former" ] || require_commit "$former"

# shellcheck source=build-runner.sh
. "$here/build-runner.sh"

java=java
[ -z "${JAVA_HOME:-}" ] || java="$JAVA_HOME/bin/java"
cd "$here" || exit

# Measures the distribution, with the class archives that an installation has.
measure() {
  "$distribution/bin/heliograph" warm-up >&2 || fail "cannot create the class archives of $distribution"
  "$java" -Xmx2g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Dheliograph.home=$distribution" \
    -cp "$here/target/test-classes:$(cat "$classpath_file")" io.heliograph.it.bench.Bench "${clusters%,*}" "${clusters#*,}" "$publishes" "$parts"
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

if [ -z "$former" ]; then
  measure
  exit
fi

# The API and the configuration differ between commits, so the former commit runs its own benchmark.
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
export_commit "$former" "$work"
ln -s "$here/.servers" "$work/integration-tests/.servers"
former_bench="$work/integration-tests/bench.sh"
[ -x "$former_bench" ] || fail "commit $former has no integration-tests/bench.sh"
measure >"$work/now.md" || exit

# A commit from before the part "failovers" lacks two parts, and calls a publish a failover.
option=--publishes renamed=
if ! grep -q -e --publishes "$former_bench"; then
  option=--failovers renamed='s/failovers/publishes/; s/failover/publish/'
  parts="$(tr , '\n' <<<"$parts" | grep -vxE 'failovers|capacity' | paste -sd ,)"
fi
grep -q '"work"' "$former_bench" || parts="$(tr , '\n' <<<"$parts" | grep -vx work | paste -sd ,)"
"$former_bench" --clusters "$clusters" "$option" "$publishes" --parts "$parts" |
  sed "1s/Heliograph/former build/; $renamed" >"$work/former.md" || exit

# An older benchmark fails over only one number of clusters in a run.
if [[ ",$parts," = *,failovers,* ]] && grep -q '^| 100 automatic' "$work/now.md" && ! grep -q '^| 100 automatic' "$work/former.md"; then
  "$former_bench" --clusters 100,100 --parts failovers --no-build | tail -n +3 >>"$work/former.md" || exit
fi
join_tables "$work/now.md" "$work/former.md"
