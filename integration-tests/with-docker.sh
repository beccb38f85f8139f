#!/usr/bin/env bash
# Runs a command with a Docker engine: the one that is running, or else one that is started for the command only.
#
#   integration-tests/with-docker.sh COMMAND...
#
# To start one, this needs root, and a machine without systemd, such as a container: there it installs Debian's packages. The
# engine does not change the firewall, and its containers reach this machine only. If no engine is available, the command runs
# without one; with CI=true, the exit code is 1 instead.
set -euo pipefail

work=
engine=
had_bridge=no
[ ! -e /sys/class/net/docker0 ] || had_bridge=yes

stop() {
  local status=$?
  trap - EXIT
  if [ -n "$engine" ]; then
    kill "$engine" 2>/dev/null || true
    wait "$engine" 2>/dev/null || true
    # the engine leaves this mount behind after a container in the host's network
    umount "$work/exec/netns/default" 2>/dev/null || true
    [ "$had_bridge" = yes ] || ip link delete docker0 2>/dev/null || true
  fi
  [ -z "$work" ] || rm -rf "$work"
  exit "$status"
}

install() {
  DEBIAN_FRONTEND=noninteractive apt-get -y -q --no-remove --no-install-recommends install \
    docker.io docker-compose iptables iproute2
}

start() {
  [ "$(id -u)" -eq 0 ] && [ ! -d /run/systemd/system ] || return 1
  work="$(mktemp -d)"
  if ! command -v dockerd >/dev/null || ! command -v docker-compose >/dev/null; then
    install >"$work/log" 2>&1 || { apt-get -q update && install; } >"$work/log" 2>&1 || return 1
  fi
  export DOCKER_HOST="unix://$work/docker.sock"
  dockerd --host "$DOCKER_HOST" --data-root "$work/data" --exec-root "$work/exec" --pidfile "$work/pid" \
    --iptables=false --ip6tables=false --ip-forward=false --ip-masq=false >"$work/log" 2>&1 &
  engine=$!
  local attempt
  for attempt in $(seq 60); do
    ! docker info >/dev/null 2>&1 || return 0
    kill -0 "$engine" 2>/dev/null || break
    sleep 0.5
  done
  tail -n 3 "$work/log" >&2
  return 1
}

trap stop EXIT
trap 'exit 130' INT TERM
if ! docker info >/dev/null 2>&1 && ! start; then
  echo "no Docker engine can be started" >&2
  [ "${CI:-}" != true ] || exit 1
fi
# Testcontainers' cleaner is an image from the internet; the containers end with the engine
export DOCKER_BUILDKIT=0 TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1
"$@"
