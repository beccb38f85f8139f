# Builds the distribution and the test classes if they are missing or old, unless build is "no". The scripts in this
# directory source it after common.sh, and after they have set distribution, classpath_file and build.
# shellcheck shell=bash disable=SC2154

is_stale() {
  [ ! -x "$distribution/bin/heliograph" ] && return 0
  [ -n "$(find "$root/pom.xml" "$root"/{kv-adapters,raft-fsm,daemon{,/core,/failover,/app}}/{pom.xml,src/main} "$root"/deploy/{hooks,mariadb-helper} \
    -newer "$distribution/lib" -print -quit)" ]
}

maven() {
  local log
  log="$(mktemp)"
  if ! (cd "$root" && exec "$mvn" -B -ntp -P '!lint' -Dtarball.skip "$@") >"$log" 2>&1; then
    grep -E 'ERROR' "$log" | head -10 >&2
    fail "build failed: see $log"
  fi
  rm -f "$log"
}

if [ "$build" = yes ]; then
  mvn="$("$root/deploy/find-maven.sh")" || fail "cannot build without Maven; --no-build uses an existing build"
  if is_stale; then
    maven -Dmaven.test.skip=true -pl daemon -am package
    touch "$distribution/lib"
  fi
  maven -pl integration-tests -am test-compile dependency:build-classpath -Dmdep.outputFile=target/test-classpath.txt \
    -Dmdep.includeScope=test
fi
[ -x "$distribution/bin/heliograph" ] || fail "$distribution/bin/heliograph does not exist: run without --no-build"
[ -r "$classpath_file" ] || fail "no $classpath_file: run without --no-build"
