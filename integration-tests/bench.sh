#!/usr/bin/env bash
# Measures three daemons with one Consul each, and a minimal client that does the same writes in the same run.
#
#   integration-tests/bench.sh [--clusters N,M] [--failovers N] [--parts P,…] [--former COMMIT] [--no-build]
#
#   --clusters N,M   publish N clusters of five keys, then M; 1000,10000 by default
#   --failovers N    time N failovers; 200 by default
#   --parts P,…      "single" failovers, "mass" for 1,000 at once, "observed" for masters that die without a hook,
#                    "observing" for the CPU time of that, "growth" for groups of 100 clusters up to the larger N;
#                    default: the first three
#   --former COMMIT  also build and measure this commit, and print its figures beside the others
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
failovers=200
parts=single,mass,observed
former=
build=yes

fail() {
  printf 'bench: %s\n' "$*" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case "$1" in
    --clusters) [ $# -ge 2 ] || fail "$1 needs a value"; clusters="$2"; shift ;;
    --failovers) [ $# -ge 2 ] || fail "$1 needs a value"; failovers="$2"; shift ;;
    --parts) [ $# -ge 2 ] || fail "$1 needs a value"; parts="$2"; shift ;;
    --former) [ $# -ge 2 ] || fail "$1 needs a value"; former="$2"; shift ;;
    --no-build) build=no ;;
    -h | --help)
      sed -n '2,15s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *) fail "unknown argument $1; see --help" ;;
  esac
  shift
done
[[ "$clusters" =~ ^[0-9]{1,6},[0-9]{1,6}$ ]] || fail "--clusters must be two numbers separated by a comma, not '$clusters'"
[[ "$failovers" =~ ^[1-9][0-9]{0,4}$ ]] || fail "--failovers must be a number, not '$failovers'"

[[ "$parts," =~ ^((single|mass|observed|observing|growth),)+$ ]] ||
  fail "--parts must be single, mass, observed, observing or growth, not '$parts'"
[ -z "$former" ] || git -C "$root" cat-file -e "$former^{commit}" 2>/dev/null || fail "--former must be a commit, not '$former'"

# shellcheck source=build-runner.sh
. "$here/build-runner.sh"

java=java
[ -z "${JAVA_HOME:-}" ] || java="$JAVA_HOME/bin/java"
cd "$here" || exit

# Measures the distribution $1, with the class archives that an installation has.
measure() {
  "$1/bin/heliograph" warm-up >&2 || fail "cannot create the class archives of $1"
  "$java" -Xmx2g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Dheliograph.home=$1" -cp "$here/target/test-classes:$(cat "$classpath_file")" \
    io.heliograph.it.bench.Bench "${clusters%,*}" "${clusters#*,}" "$failovers" "$parts"
}

if [ -z "$former" ]; then
  measure "$distribution"
  exit
fi

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
git -C "$root" archive "$former" | tar -x -C "$work"
root="$work" maven -Dmaven.test.skip=true -pl daemon -am package
measure "$distribution" >"$work/now.md" || exit
measure "$work/daemon/target/heliograph" >"$work/former.md" || exit
sed '1s/Heliograph/former build/' "$work/former.md" | cut -d '|' -f 3- | paste -d '\0' "$work/now.md" -
