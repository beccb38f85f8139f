#!/usr/bin/env bash
# Runs the tests of the project, and says how many passed.
#
#   integration-tests/run-tests.sh [--all] [--no-install] [arguments for Maven]
#
#   --all         every test, with the linters and 10,000 seeds of each simulation (500 of the controller's). Without it:
#                 the unit tests not tagged "long", 50 seeds, and the integration tests tagged "quick"
#   --no-install  leave the servers as they are
#
# Needs a JDK 17 or newer (JAVA_HOME, or java on the PATH), Maven and bash. Servers that are missing are installed first
# where that is possible (install-servers.sh). The last line reads "N passed, N failed, N skipped"; the exit code is 0
# when the build succeeded, at least one test ran and none failed.
set -uo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
root="$(dirname "$here")"
logs="$here/target/logs"
install=yes
all=no
arguments=()
for argument in "$@"; do
  case "$argument" in
    --all) all=yes ;;
    --no-install) install=no ;;
    -h | --help)
      sed -n '2,12s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *) arguments+=("$argument") ;;
  esac
done

reports() {
  find "$root" -path '*/target/*-reports/TEST-*.xml' -not -path '*/.servers/*' -type f "$@"
}

# Every report's first element holds its counts: <testsuite ... tests="4" errors="0" skipped="1" failures="0">
# Prints a line "tests failed skipped" for each report.
totals() {
  reports -exec awk '
    function count(name) {
      if (!match(suite, "[ \t\n]" name "=\"[0-9]+\"")) return 0
      value = substr(suite, RSTART, RLENGTH)
      gsub(/[^0-9]/, "", value)
      return value + 0
    }
    FNR == 1 { state = "before" }
    state == "before" && /<testsuite[ \t]/ { state = "inside"; suite = ""; sub(/.*<testsuite/, "") }
    state == "inside" {
      suite = suite "\n" $0
      if (index($0, ">")) {
        print count("tests"), count("errors") + count("failures"), count("skipped")
        state = "after"
      }
    }' {} +
}

skip_reasons() {
  reports -exec sed -n \
    -e 's/.*<skipped[^>]* message="\([^"]*\)".*/\1/p' -e t \
    -e 's/.*<skipped[^>]*><!\[CDATA\[[A-Za-z0-9.$]*: *\(.*\)/\1/p' {} + |
    sort | uniq -c | sed 's/^ *\([0-9]*\) /\1 x /'
}

abort() {
  echo "$1"
  echo "0 passed, 0 failed, 0 skipped"
  exit 1
}

# Prints a line for each module of unit tests and for each class of integration tests. Reads Maven's output.
progress() {
  local line name module='' started=0 seconds verdict
  local counts='Tests run: ([0-9]+), Failures: ([0-9]+), Errors: ([0-9]+), Skipped: ([0-9]+)'
  local class=', Time elapsed: ([0-9,]+).* in .*\.([A-Za-z0-9]+IT)'
  while IFS= read -r line; do
    if [[ "$line" =~ surefire.*:test\ .*@\ heliograph-([a-z-]+) ]]; then
      module="${BASH_REMATCH[1]}" started=$SECONDS
      continue
    elif [[ "$line" =~ $counts$class ]]; then
      name="${BASH_REMATCH[6]}" seconds="${BASH_REMATCH[5]}"
    elif [ -n "$module" ] && [[ "$line" =~ $counts$ ]]; then
      name="$module: $1" seconds=$((SECONDS - started))
    else
      continue
    fi
    [ "${BASH_REMATCH[1]}" -gt 0 ] || continue
    verdict=ok
    [ "${BASH_REMATCH[4]}" -eq 0 ] || verdict=skipped
    [ $((BASH_REMATCH[2] + BASH_REMATCH[3])) -eq 0 ] || verdict=FAILED
    printf '%-7s %5d tests %4s s  %s\n' "$verdict" "${BASH_REMATCH[1]}" "$seconds" "$name"
  done
}

# Runs Maven with its output in a log; if Maven fails, prints the errors. $1: name of the log.
maven() {
  local name="$1" log="$logs/${1// /-}.log"
  shift
  (cd "$root" && ${priority:-} mvn -B -ntp "$@" ${arguments[@]+"${arguments[@]}"}) </dev/null 2>&1 |
    tee "$log" | progress "$name" && return
  grep -E '^\[(ERROR|WARNING)\]' "$log" || tail -n 20 "$log"
  echo "FAILED  $name: Maven failed; see $log"
  return 1
}

# Runs compiled tests. Does not modify the build output, so several can run side by side; the phase "compile" only makes
# Maven find the other modules. A failed test does not fail it, but a test JVM that dies does.
# $1: name; $2: JUnit tag expression; $3: number of JVMs; then goals and options.
run() {
  maven "$1" --offline -P '!lint' "-Dtests.lane=${1// /-}" "-Dsurefire.reportNameSuffix=${1// /-}" \
    "-Dgroups=$2" "-DforkCount=$3" \
    -Denforcer.skip -Dmaven.resources.skip -Dmaven.main.skip -Dmaven.test.failure.ignore \
    -Dmaven.test.redirectTestOutputToFile -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false \
    compile "${@:4}"
}
unit_tests() { run "$@" surefire:test; }
integration_tests() { run "$@" failsafe:integration-test failsafe:verify; }

# Runs a function in the background, in a process group of its own.
lanes=()
lane() {
  set -m
  "$@" &
  set +m
  lanes+=($!)
}

stop_lanes() {
  local pid
  for pid in ${lanes[@]+"${lanes[@]}"}; do kill -- "-$pid" 2>/dev/null; done
  wait
  exit 130
}

await_lanes() {
  local pid
  for pid in "${lanes[@]}"; do wait "$pid" || maven_failed=yes; done
  lanes=()
}

cores="$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)"
cores=$((cores > 8 ? 8 : cores))
half=$((cores < 2 ? 1 : cores / 2))

# The product's timeouts fire on an overloaded machine, so only one group of daemons runs per two cores. Beside it run
# the tests tagged "standalone", which mostly wait for a server, and the simulations, which get only idle CPU time.
quick_tests() {
  lane integration_tests groups 'quick & !standalone' "$half"
  lane integration_tests standalone 'quick & standalone' "$cores"
  await_lanes
  lane unit_tests "unit tests" '!long' "$cores"
  await_lanes
}

all_tests() {
  lane integration_tests groups '!standalone & !alone' "$half"
  lane tests_without_groups
  priority="nice -n 19" lane unit_tests simulations simulation 1 -Dsimulation.histories=10000 -Dtests.compiler=4 \
    -Dsimulation.controller-histories=500 -Dtests.timeout=60m
  await_lanes
  lane integration_tests alone alone 1
  await_lanes
}

tests_without_groups() {
  local status=0
  unit_tests "unit tests" '!simulation' "$half" || status=1
  integration_tests standalone standalone "$cores" || status=1
  return "$status"
}

command -v mvn >/dev/null 2>&1 || abort "the build did not start: mvn is not on the PATH"
[ "$install" = no ] || "$here/install-servers.sh" || abort "the build did not start: servers are missing"

# Maven's own JVM ends before the optimizing compiler would pay off.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}"
rm -rf "$logs" "$root"/*/target/{surefire,failsafe}-reports
mkdir -p "$logs"
echo "building; the logs of Maven, the daemons and the servers are in ${logs#"$PWD"/}"
SECONDS=0
profile=(-P '!lint')
[ "$all" = no ] || profile=()
maven build ${profile[@]+"${profile[@]}"} -DskipTests verify || abort "the build failed"
printf '%-19s %4d s  build\n' ok "$SECONDS"
# The build gives its files a fixed date. With it, other scripts would build again.
touch -c "$root/daemon/target/heliograph/lib"

maven_failed=no
trap stop_lanes INT TERM HUP
if [ "$all" = yes ]; then all_tests; else quick_tests; fi

read -r passed failed skipped < <(totals | awk '{ all += $1; failed += $2; skipped += $3 }
  END { printf "%d %d %d\n", all - failed - skipped, failed, skipped }')

echo
find "$root"/*/target -path '*-reports/*.txt' -not -name '*-output.txt' -exec grep -qE '<<< (FAILURE|ERROR)!' {} \; -exec cat {} \;
skip_reasons
if [ "$maven_failed" = yes ]; then
  echo "Maven failed, so not every test ran: see above"
elif [ "$((passed + failed))" -eq 0 ]; then
  echo "no test ran"
fi
echo "finished in $((SECONDS / 60)) min $((SECONDS % 60)) s"
echo "$passed passed, $failed failed, $skipped skipped"
[ "$maven_failed" = no ] && [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
