#!/usr/bin/env bash
# Runs three data centres on this machine: publishes masters while one is cut off and another crashes.
#
#   quickstart.sh [--with-mariadb] [--with-consul] [--build] [--check]
#
#   --with-mariadb  instead, run a switchover and a failover of three MariaDB servers while an application writes;
#                   if mariadb-backup is installed, servers can also be rebuilt
#   --with-consul   start one Consul per data centre; set CONSUL to the binary, or put it on the PATH
#   --build         build this clone, even if heliograph is on the PATH
#   --check         do not stay up: exit with 0 if everything happened as printed, otherwise with 1
#
# Uses the heliograph on the PATH, or builds it with a JDK (25 or newer) and Maven. Needs no root, listens on loopback only, and
# removes its processes and files when it ends.
set -euo pipefail

here="$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
root="$(dirname "$here")"
distribution="$root/daemon/target/heliograph"
program="$(type -P heliograph || true)"
java="${JAVA_HOME:+$JAVA_HOME/bin/}java"
story=publishing
check=no
consul=
work=
taken=" "
declare -a http_port=() consul_port=()

say() { printf '%s\n' "$*"; }
step() { printf '\n==> %s\n' "$*"; }
quoted() { printf '%q ' "$@"; }
fail() {
  check_nodes
  [ -z "$work" ] || (cd "$work" && tail -n 15 -- */log) >&2 2>/dev/null || true
  printf '\nquickstart: %s\n' "$*" >&2
  exit 1
}

# Prints a command, runs it, and indents its output; only the first $lines lines, if that variable is set.
run() {
  check_nodes
  say "\$ $*"
  "$@" >"$work/output" 2>&1 || fail "the command failed: $(cat "$work/output")"
  sed -n "1,${lines:-\$}s/^/    /p" "$work/output"
}

# Repeats a command until it succeeds; $1 says what for. Its output is in $work/output.
await() {
  local deadline=$((SECONDS + 90)) attempt=0
  until check_nodes && "${@:2}" >"$work/output" 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out waiting for $1. $(cat "$work/output")"
    [ $((++attempt % 10)) -ne 0 ] || fail_if_crashed "$work"/*/pid
    sleep 0.2
  done
}

# Ends with the log of the process $1 alone, without the frames of stack traces. $2 says what has happened to it.
fail_with_log() {
  printf '\nquickstart: %s %s. Its log ends with:\n' "$1" "$2" >&2
  sed '/^[[:space:]]*at /d; s/^/    /' "$work/$1/log" | tail -n 15 >&2
  exit 1
}

# The arguments are pid files. A process that "demo kill" has ended has none.
fail_if_crashed() {
  local file name
  for file in "$@"; do
    name="${file%/pid}" && name="${name##*/}"
    if [ -e "$file" ] && ! demo is-running "$name"; then
      sleep 1 # "demo kill" removes the file only after the process has ended
      [ ! -e "$file" ] || demo is-running "$name" || fail_with_log "$name" "has ended unexpectedly"
    fi
  done
}

check_nodes() {
  local name
  [ -n "$work" ] || return 0
  fail_if_crashed "$work"/dc?/pid
  # A node outlives the failure of a store, but this failure is permanent.
  for name in dc1 dc2 dc3; do
    ! grep -qs UnsatisfiedLinkError "$work/$name/log" || fail_with_log "$name" "cannot load SQLite's native library"
  done
}

cleanup() {
  local status=$? file job
  trap '' INT TERM HUP PIPE
  trap - EXIT
  set +e
  for job in $(jobs -p); do kill -9 "$job" && wait "$job"; done 2>/dev/null
  if [ -n "$work" ]; then
    for file in "$work"/*/run; do : >"$file"; done 2>/dev/null # a hook must not start a server again
    for file in "$work"/*/pid; do
      file="${file%/pid}"
      demo kill "${file##*/}" >/dev/null 2>&1
    done
    rm -rf "$work"
  fi
  exit "$status"
}

is_stale() {
  [ -x "$program" ] || return 0
  [ -n "$(find "$root/pom.xml" "$root"/{kv-adapters,raft-fsm,daemon{,/core,/failover,/app}}/{pom.xml,src/main} "$root"/deploy/{hooks,mariadb-helper} \
    -newer "$distribution/lib" -print -quit)" ]
}

build() {
  if [ -n "$program" ]; then
    say "Using $program"
    return 0
  fi
  [ -f "$root/pom.xml" ] || fail "heliograph is not on the PATH"
  program="$distribution/bin/heliograph"
  is_stale || return 0
  step "Building heliograph (the first build takes longer, because Maven downloads the libraries)"
  local log="$work/maven.log" seconds=0 mvn
  mvn="$("$here/find-maven.sh")" || exit 1
  (cd "$root" && exec "$mvn" -B -P '!lint' -Dmaven.test.skip=true -Dtarball.skip -pl daemon -am package) >"$log" 2>&1 &
  local maven=$!
  while kill -0 "$maven" 2>/dev/null; do
    sleep 1
    seconds=$((seconds + 1))
    [ $((seconds % 5)) -ne 0 ] || say "    $seconds s: $(grep -E 'Building|--- [a-z]|Downloading' "$log" | tail -1 |
      sed 's/^.*Building *//; s/ ---$//; s/^.*--- *//; s/^.*Downloading from [^:]*: .*\//fetching /')"
  done
  wait "$maven" || fail "the build failed: $(grep -m 10 ERROR "$log" || tail "$log")"
  touch "$distribution/lib"
  say "    built in $seconds s"
}

# Prints the directory that has the program's bin and lib. Older versions of macOS lack readlink -f.
program_home() {
  local file="$program" target
  while target="$(readlink "$file")"; do
    [[ "$target" == /* ]] || target="$(dirname "$file")/$target"
    file="$target"
  done
  (CDPATH='' cd -P "$(dirname "$file")/.." && pwd)
}

# Sets port to $1, or to a random port if that one is in use. Checks always get random ones, because several may run at once.
choose_port() {
  port=$1
  [ "$check" = no ] || port=$((20000 + RANDOM % 12000))
  while [[ "$taken" == *" $port "* ]] || (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do
    port=$((20000 + RANDOM % 12000))
  done
  taken="$taken$port "
}

# Defines the commands heliograph and demo, for this script and for the user's second terminal.
define_commands() {
  mkdir "$work/settings"
  ln -s ../cli "$work/settings/heliograph"
  cat >"$work/env" <<ENV
unset HELIOGRAPH_ENDPOINTS HELIOGRAPH_TOKEN HELIOGRAPH_TOKEN_FILE
heliograph() { XDG_CONFIG_HOME=$(quoted "$work/settings" "$program") "\$@"; }
demo() { DEMO_DIRECTORY=$(quoted "$work" bash "$here/demo/demo") "\$@"; }
ENV
  # shellcheck source=/dev/null
  . "$work/env"
}

compile_application() {
  local directory="$work/application" lib jvm=("$java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)
  lib="$(program_home)/lib"
  mkdir "$directory"
  "${jvm[@]}" -m jdk.compiler/com.sun.tools.javac.Main -d "$directory" "$here/demo/Application.java" ||
    fail "cannot compile the application: install a JDK (25 or newer), or set JAVA_HOME"
  local jars=("$lib"/{sqlite-jdbc,mariadb-java-client}-*.jar)
  quoted exec "${jvm[@]}" --enable-native-access=ALL-UNNAMED -Djava.io.tmpdir="$directory" -Dmariadb.logging.disable=true \
    -cp "$directory:${jars[0]}:${jars[1]}" Application >"$directory/java"
  echo '"$@"' >>"$directory/java"
}

start_consul() {
  local options=(-server -bootstrap-expect=1 -datacenter="dc$1" -node="dc$1" -bind=127.0.0.1 -data-dir=data
    -http-port="${consul_port[$1]}" -serf-wan-port=-1 -dns-port=-1 -hcl='ports { grpc = -1 }')
  choose_port $((8310 + $1)) && options+=(-serf-lan-port="$port")
  choose_port $((8320 + $1)) && options+=(-server-port="$port")
  mkdir "$work/consul$1"
  quoted exec "$consul" agent "${options[@]}" >"$work/consul$1/run"
  demo start "consul$1"
}

# Changes the file $1 with the script $2 of sed.
edit() { sed "$2" "$1" >"$work/output" && cat "$work/output" >"$1"; }

start_nodes() {
  local i nodes=() configuration
  for i in 1 2 3; do
    choose_port $((3000 + i)) && http_port[i]=$port
    choose_port $((10000 + i)) && nodes+=("dc$i=127.0.0.1:${http_port[i]},$port")
  done
  heliograph init --group quickstart --directory "$work" --data-dir data "${nodes[@]}" >/dev/null
  # HTTP without TLS, so that the browser does not warn of an unknown CA. It stays on loopback, and still needs a token.
  edit "$work/cli/cli.yaml" 's/https:/http:/g'
  for i in 1 2 3; do
    configuration="$work/dc$i/heliograph.yaml"
    edit "$configuration" 's/https:/http:/; /^http:/,/^$/{/tls:/d;}'
    if [ -n "$consul" ]; then
      choose_port $((8500 + i)) && consul_port[i]=$port
      edit "$configuration" "s|^# - { name: consul.*|- { name: consul, type: consul, url: \"http://127.0.0.1:$port\" }|"
      start_consul "$i"
    fi
    [ ! -f "$work/hooks.yaml" ] || cat "$work/hooks.yaml" >>"$configuration"
    [ "$i" -ne 1 ] || heliograph bootstrap --config "$configuration" >/dev/null
    # A killed JVM leaves its temporary files behind.
    quoted exec env HELIOGRAPH_JAVA_OPTS="${HELIOGRAPH_JAVA_OPTS:-} -Djava.io.tmpdir=." "$program" server \
      --config heliograph.yaml >"$work/dc$i/run"
    demo start "dc$i"
  done
}

# Polls without the command line, whose JVMs would slow down the start of the nodes.
is_node_ready() (
  exec 3<>"/dev/tcp/127.0.0.1/${http_port[$1]}" && printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3 &&
    read -r -t 5 _ status _ <&3 && [ "$status" = 200 ]
)

# Waits for a leader other than the node $1, which is down, and sets leader to its name.
await_leader() {
  local i endpoints=
  for i in 1 2 3; do [ "dc$i" = "$1" ] || endpoints="$endpoints,http://127.0.0.1:${http_port[i]}"; done
  await "a leader" has_leader "${endpoints#,}" "$1"
}

has_leader() { leader="$(heliograph leader --endpoint "$1")" && leader="${leader%% *}" && [ "$leader" != "$2" ]; }

stay_up() {
  local line
  step "Everything runs until Ctrl-C"
  say "The web page: http://127.0.0.1:${http_port[1]}/#token=$(cat "$work/cli/write.token")"
  printf '\nWhat to try next, in another terminal:\n\n    source %q\n' "$work/env"
  suggest
  touch "$work/application/log"
  exec 3<"$work/application/log"
  cat <&3 >/dev/null
  while sleep 0.5; do
    while read -r line <&3; do say "application: $line"; done
  done
}

for argument in "$@"; do
  case "$argument" in
    --with-mariadb) story=failover ;;
    --with-consul)
      consul="$(type -P "${CONSUL:-consul}")" || fail "${CONSUL:-consul} not found: set CONSUL to the binary, or put it on the PATH"
      [[ "$consul" == /* ]] || consul="$PWD/$consul"
      ;;
    --build) program= ;;
    --check) check=yes ;;
    -h | --help)
      sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *)
      printf 'quickstart: unknown argument %s; see --help\n' "$argument" >&2
      exit 2
      ;;
  esac
done

# Settings for a real installation must not reach this one.
for variable in "${!HELIOGRAPH_@}" "${!CONSUL_@}"; do
  [ "$variable" = HELIOGRAPH_JAVA_OPTS ] || unset "$variable"
done

# A story defines prepare, tell, suggest and check_more.
# shellcheck source=/dev/null
. "$here/demo/$story.sh"

trap cleanup EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 141' PIPE
trap 'exit 143' TERM
# The name is known before the directory exists, so that no signal can come in between.
directory="$(CDPATH='' cd "${TMPDIR:-/tmp}" && pwd -P)"
work="$(mktemp -u "$directory/heliograph-quickstart.XXXXXX")"
mkdir -m 0700 "$work"

build
umask 077
define_commands
step "Starting a node in each of the data centres dc1, dc2 and dc3${consul:+, each with its own Consul}"
prepare
start_nodes
compile_application
for i in 1 2 3; do await "the node dc$i" is_node_ready "$i"; done
await_leader none
say "    $leader is the leader"
tell
if [ "$check" = yes ]; then
  check_more
  check_nodes
  step "Passed in $SECONDS s"
else
  stay_up
fi
