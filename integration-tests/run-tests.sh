#!/usr/bin/env bash
# Runs one suite of tests, and says how many passed.
#
#   integration-tests/run-tests.sh [SUITE] [--test CLASS[#METHOD]] [--seed N] [--histories N] [--lint] [--no-install] [--no-build]
#                                  [--module M] [-DNAME=VALUE...]
#
#   SUITE          quick (the default): the first tier; ci: what .ci/run adds to it; ha, raft, stores, interfaces or
#                  current-servers: the JUnit tests of that part of .ci/nightly. See docs/design/development.md
#   --test T       run only this class or method, whatever its suite; SUITE still chooses the servers it may use, and the defaults below
#   --module M     run only the unit tests of the suite in this module: kv-adapters, raft-fsm, core, failover or app
#   --seed N       seed of the fuzzers and of each simulation's first history; 0 in quick and ci, otherwise random, and printed.
#                  A jqwik property draws its own seed, and prints it when it fails
#   --histories N  number of histories of each simulation; by default a few in quick and ci, and otherwise thousands
#   --lint         build with the linters and the format check
#   --no-install   do not install the servers that the suite lacks (install-servers.sh)
#   --no-build     use the build of the last run
#
# Needs a JDK 25 or newer (JAVA_HOME, or java on the PATH), Maven and bash. Prints the command that repeats each failure, and writes these
# commands to integration-tests/target/logs/repeat. The last line reads "N passed, N failed, N skipped". The exit code is 0 if the build
# succeeded, at least one test passed and none failed; 2 after a usage error; otherwise 1. With CI=true, a skipped test is a failure.
set -uo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
root="$(dirname "$here")"
logs="$here/target/logs"
suite=
only=
module=
seed=
histories=
lint=no
install=yes
build=yes
properties=()

usage_error() {
  echo "run-tests: $1; see --help" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case "$1" in --test | --module | --seed | --histories) [ -n "${2:-}" ] || usage_error "$1 needs a value" ;; esac
  case "$1" in
    --test) only="$2" && shift ;;
    --module) module="$2" && shift ;;
    --seed) seed="$2" && shift ;;
    --histories) histories="$2" && shift ;;
    --lint) lint=yes ;;
    --no-install) install=no ;;
    --no-build) build=no ;;
    -D*) properties+=("$1") ;;
    -h | --help)
      sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    -*) usage_error "unknown option '$1'" ;;
    *)
      [ -z "$suite" ] || usage_error "name one suite, not '$suite' and '$1'"
      suite="$1"
      ;;
  esac
  shift
done
[[ "$seed" =~ ^[0-9]{0,18}$ ]] || usage_error "--seed must be a number, not '$seed'"
[[ "$histories" =~ ^([1-9][0-9]{0,8})?$ ]] || usage_error "--histories must be a positive number, not '$histories'"
[[ "$module" =~ ^(kv-adapters|raft-fsm|core|failover|app)?$ ]] || usage_error "unknown module '$module'"
[ -z "$module" ] || [ -z "$only" ] || usage_error "--module excludes --test"
[ "$lint$build" != yesno ] || usage_error "--lint excludes --no-build"

# A tag names the suite of a test, and the earlier tier wins. Without such a tag, a unit test is in quick and an integration test in
# interfaces, so every test is in a suite. A simulation with the tag random is in two: ci runs a few of its histories, and its own suite many.
# The tag slow moves a method of a unit test from ci to ha; the tag ha cannot, because the earlier tier wins.
suite="${suite:-quick}"
unit_tags="$suite & !ci & !quick"
integration_tags="$suite & !quick & !ci"
case "$suite" in
  quick)
    servers=(consul zookeeper mariadb curl)
    unit_tags='quick | !(ci | ha | raft | stores | interfaces)'
    integration_tags=quick
    ;;
  ci)
    servers=(consul zookeeper etcd mariadb mysql-8.4 chromium promtool openssl curl)
    unit_tags='(ci | random) & !quick & !slow'
    integration_tags='ci & !quick'
    ;;
  ha)
    servers=(mariadb mariadb-11.8 postgresql mysql-8.0 mysql-8.4 mysql-9 mariadb-backup mysqlbinlog sshd chromium openssl curl cc)
    unit_tags='((ha & !ci) | slow) & !quick'
    ;;
  raft) servers=(consul zookeeper mariadb postgresql openssl) ;;
  stores) servers=(consul zookeeper etcd kubernetes mariadb postgresql pgbouncer mysql-9 openssl cc) ;;
  interfaces)
    servers=(consul consul-template zookeeper mariadb postgresql haproxy pgbouncer chromium prometheus kubernetes openssl curl jq etcd patroni repmgr)
    integration_tags='!(quick | ci | ha | raft | stores)'
    ;;
  current-servers) # repeats tests of the other suites; ZooKeeper comes from the tests' own libraries
    servers=(etcd-3.5 haproxy-newest consul consul-template mariadb postgresql pgbouncer openssl)
    integration_tags="$suite"
    ;;
  *) usage_error "unknown suite '$suite'" ;;
esac

# The command that repeats a failure keeps these.
given_histories="$histories"
given_properties="${properties[*]:-}"
if [ "$suite" != quick ] && [ "$suite" != ci ]; then
  seed="${seed:-$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')}"
  histories="${histories:-many}"
fi
properties+=("-Dtests.seed=${seed:-0}" "-Dtests.histories=${histories:-few}")
properties+=("-Dtests.servers=$(IFS=, && echo "${servers[*]}")")
[ "$suite" != current-servers ] || properties+=(-Dheliograph.servers=current)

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

# Prints a line for each reason to skip a test: "skipped: needs consul: CLASS (NUMBER OF TESTS), ...".
skip_reasons() {
  reports -exec awk '
    /^ *<testcase / { class = $0; sub(/.* classname="/, "", class); sub(/["($].*/, "", class); sub(/.*\./, "", class) }
    /^ *<skipped/ {
      if (sub(/.* message="/, "")) sub(/".*/, "")
      else if (!sub(/.*CDATA\[[A-Za-z0-9.$]*: */, "")) $0 = ""
      sub(/^(Assumption failed: )?(skipped: )?/, "")
      print class, ($0 == "" ? "no reason given" : $0)
    }' {} + | sort | uniq -c | awk '
    { class = $2 " (" $1 ")"; sub(/^ *[0-9]+ [^ ]* /, ""); classes[$0] = classes[$0] ", " class }
    END { for (reason in classes) print "skipped: " reason ": " substr(classes[reason], 3) }' | sort
}

# Prints a line for each failed test: "CLASS#METHOD", or "CLASS" if its set-up failed. A simulation gets a line "CLASS#METHOD SEED" for each
# failed history instead (see Seeds.check).
failed_tests() {
  reports -exec awk '
    function attribute(name) {
      match($0, " " name "=\"[^\"]*")
      return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
    }
    /^ *<testcase / {
      class = attribute("classname"); sub(/\(.*/, "", class); sub(/.*\./, "", class)
      method = attribute("name"); sub(/[([{].*/, "", method); gsub(/ /, "_", method)
      test = class (method ~ /^when_/ ? "#" method : "")
    }
    /^ *<(failure|error)[ >]/ && !/ message="failed histories: / { print test }
    /^failed seed [0-9]+: / { print test, substr($3, 1, length($3) - 1) }' {} + | sort -u
}

# Prints a command that runs tests of this suite again. Each argument may be empty. $1: test; $2: seed; $3: number of histories.
repeat_command() {
  echo "./integration-tests/run-tests.sh $suite${1:+ --test '$1'}${2:+ --seed $2}${3:+ --histories $3}${given_properties:+ $given_properties}"
}

repeat_commands() {
  local test failed_seed
  while read -r test failed_seed; do
    if [ -n "$failed_seed" ]; then
      repeat_command "$test" "$failed_seed" 1
    else
      repeat_command "$test" "$seed" "$given_histories"
    fi
  done < <(failed_tests)
  [ "$maven_failed" = no ] || repeat_command "$only" "$seed" "$given_histories"
}

abort() {
  stop_lanes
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
  (cd "$root" && ${priority:-} "$mvn" -B -ntp "$@" "${properties[@]}") </dev/null 2>&1 |
    tee "$log" | progress "$name" && return
  grep -E '^\[(ERROR|WARNING)\]' "$log" || tail -n 20 "$log"
  echo "FAILED  $name: Maven failed; see $log"
  return 1
}

# Runs compiled tests. Does not modify the build output, so several can run side by side; the phase "compile" only makes
# Maven find the other modules. A failed test does not fail it, but a test JVM that dies does.
# $1: name; $2: JUnit tag expression (Maven's "groups"); $3: number of JVMs; then goals and options.
run() {
  maven "$1" -P '!lint' "-Dtests.lane=${1// /-}" "-Dsurefire.reportNameSuffix=${1// /-}" \
    "-Dgroups=$2" "-DforkCount=$3" \
    -Denforcer.skip -Dmaven.resources.skip -Dprotobuf.skip -Dmaven.main.skip -Dmaven.test.failure.ignore \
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
}

await_lanes() {
  local pid
  for pid in ${lanes[@]+"${lanes[@]}"}; do wait "$pid" || maven_failed=yes; done
  lanes=()
}

cores="$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)"
cores=$((cores > 8 ? 8 : cores))
half=$((cores < 2 ? 1 : cores / 2))

# The optimizing compiler pays off only for many histories or scenarios, and many histories need more time than other tests get.
simulation_options=()
[ "$suite" != ci ] || simulation_options=(-Dtests.compiler=4)
[[ ! "$histories" =~ ^(many|[0-9]{3,})$ ]] || simulation_options=(-Dtests.compiler=4 -Dtests.timeout=120m)

# Runs a step of the build, unless --no-build is given. $1: name; then goals and options.
build_step() {
  local started=$SECONDS
  [ "$build" = yes ] || return 0
  maven "$@" || abort "the build failed"
  printf '%-19s %4d s  %s\n' ok $((SECONDS - started)) "$1"
}

compile() {
  local profile=(-P '!lint')
  if [ "$lint" = yes ]; then
    # The compiler uses one core, so the format check runs beside it.
    lane maven format -Denforcer.skip validate
    profile=(-Dspotless.check.skip "-Dlint.exempt=$(paste -sd '|' "$root/.ci/lint-exempt")")
  fi
  build_step compile "${profile[@]}" -DskipTests test
  await_lanes
  [ "$maven_failed" = no ] || abort "the format check failed"
}

# Builds the distribution, which only integration tests need. Leaves the classes alone, so unit tests can run meanwhile.
package() {
  build_step package -P '!lint' -Denforcer.skip -Dmaven.resources.skip -Dprotobuf.skip -Dmaven.main.skip -Dmaven.test.skip \
    -Dcyclonedx.skip -Dtarball.skip verify
  # The build is reproducible, so its files have a fixed, old date. Other scripts would take them for stale, and build again.
  [ "$build" = no ] || touch -c "$root/daemon/target/heliograph/lib"
}

# The product's timeouts fire on an overloaded machine, so only one Raft group runs per two cores. $1: JUnit tag expression.
tests_with_raft_groups() { integration_tests "raft groups" "$1 & !standalone" "$half"; }

# Unit tests take most of the first tier's time, so they start first.
run_first_tier() {
  lane unit_tests "unit tests" "$unit_tags" "$cores" ${simulation_options[@]+"${simulation_options[@]}"}
  package
  lane tests_with_raft_groups "$integration_tags"
  lane integration_tests standalone "$integration_tags & standalone" "$half"
}

# Three lanes run side by side; the simulations get only idle CPU time. Tests that measure latency follow, alone.
run_suite() {
  priority="nice -n 19" lane unit_tests simulations "$unit_tags & simulation" 1 ${simulation_options[@]+"${simulation_options[@]}"}
  package
  lane tests_with_raft_groups "$integration_tags & !alone"
  lane tests_without_raft_groups
  await_lanes
  lane integration_tests alone "$integration_tags & alone" 1
}

tests_without_raft_groups() {
  local status=0 jvms="$half"
  [ "$suite" != ci ] || jvms="$cores" # in ci, the tests with Raft groups are few, and end early
  integration_tests standalone "$integration_tags & standalone" "$jvms" || status=1
  unit_tests "unit tests" "$unit_tags & !simulation" "$jvms" || status=1
  return "$status"
}

# Maven finds the modules that this one uses only if they take part in the run, so the classes are selected by name.
run_one_module() {
  local classes
  classes="$(find "$root"/{,daemon/}"$module/src/test/java" -name '*Test.java' 2>/dev/null | sed 's:.*/src/test/java/::' | paste -sd , -)"
  lane unit_tests "unit tests" "$unit_tags" "$cores" -pl ":heliograph-$module" -am "-Dtest=$classes" \
    ${simulation_options[@]+"${simulation_options[@]}"}
}

run_one_test() {
  if [[ "$only" =~ IT($|[#$]) ]]; then
    package
    lane integration_tests selected 'any() | none()' 1 "-Dit.test=$only"
  else
    lane unit_tests selected 'any() | none()' 1 "-Dtest=$only" ${simulation_options[@]+"${simulation_options[@]}"}
  fi
}

rm -rf "$logs" "$root"/{,daemon/}*/target/{surefire,failsafe}-reports
mkdir -p "$logs"
mvn="$("$root/deploy/find-maven.sh")" || abort "the build did not start"
[ "$install" = no ] || "$here/install-servers.sh" "${servers[@]}" || abort "the build did not start: servers are missing"

echo "suite $suite, seed ${seed:-0}; the logs of Maven, the daemons and the servers are in ${logs#"$PWD"/}"
SECONDS=0
maven_failed=no
compile

trap 'stop_lanes; maven_failed=yes; repeat_commands >"$logs/repeat"; exit 130' INT TERM HUP
if [ -n "$only" ]; then
  run_one_test
elif [ -n "$module" ]; then
  run_one_module
elif [ "$suite" = quick ]; then
  run_first_tier
else
  run_suite
fi
await_lanes

read -r passed failed skipped < <(totals | awk '{ all += $1; failed += $2; skipped += $3 }
  END { printf "%d %d %d\n", all - failed - skipped, failed, skipped }')

echo
find "$root"/{,daemon/}*/target -path '*-reports/*.txt' -not -name '*-output.txt' -exec grep -qE '<<< (FAILURE|ERROR)!' {} \; -exec cat {} \;
if [ "$maven_failed" = yes ]; then
  echo "Maven failed, so not every test ran: see above"
elif [ "$((passed + failed))" -eq 0 ]; then
  echo "no test ran"
fi
forbidden_skips=0
[ "${CI:-}" != true ] || forbidden_skips="$skipped"
[ "$forbidden_skips" -eq 0 ] || echo "CI=true does not allow skipped tests"
repeat_commands >"$logs/repeat"
[ ! -s "$logs/repeat" ] || { echo "to repeat the failures:" && sed 's/^/  /' "$logs/repeat"; }
skip_reasons
echo "finished in $((SECONDS / 60)) min $((SECONDS % 60)) s"
echo "$passed passed, $failed failed, $skipped skipped"
[ "$maven_failed" = no ] && [ "$((failed + forbidden_skips))" -eq 0 ] && [ "$passed" -gt 0 ]
