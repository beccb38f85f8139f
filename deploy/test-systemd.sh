#!/usr/bin/env bash
# Tests the service of a package with systemd, in a copy of this machine: start, reload, crash, upgrade and purge.
#
#   deploy/test-systemd.sh PACKAGE
#
# The copy has no network. Needs root, Debian's systemd and overlayfs.
set -euo pipefail

package="$(readlink -f "$1")"
work="$(mktemp -d)"
# shellcheck source=deploy/machines.sh
. "$(dirname "${BASH_SOURCE[0]}")/machines.sh"

fail() {
  printf 'systemd test: %s\n' "$*" >&2
  exit 1
}

cleanup() {
  local status=$?
  trap - EXIT
  if [ "$status" -ne 0 ]; then
    tail -n 20 "$work"/*.log >&2 || true
    [ -z "${init_pid[node]:-}" ] || run journalctl --no-pager -o cat -n 30 -u heliograph >&2 || true
  fi
  remove_machines
  exit "$status"
}

run() { on node "$@"; }
operate() { run env HELIOGRAPH_CLI=/root/test/cli XDG_CONFIG_HOME=/root/settings heliograph "$@"; }
status_contains() { [[ "$(operate status)" == *"$1"* ]]; }
service_pid() { run systemctl show --property MainPID --value heliograph; }

trap cleanup EXIT
trap 'exit 130' INT TERM

prepare_machines
cp "$package" "$work/base/root/heliograph.deb"
boot node --private-network

run apt-get -y -q install /root/heliograph.deb >"$work/install.log" 2>&1
! run systemctl is-active --quiet heliograph || fail "the installation started a node without a configuration"
run sh -c 'cd /root && heliograph init --group test dc1=127.0.0.1 &&
  install -o heliograph -g heliograph -m 0600 test/dc1/* /etc/heliograph/ && mkdir settings && ln -s ../test/cli settings/heliograph' >/dev/null
run setpriv --reuid heliograph --regid heliograph --init-groups heliograph bootstrap >/dev/null
run systemctl enable --now --quiet heliograph || fail "the service does not start"
await operate cluster add orders 127.0.0.1:3306

run sh -c 'cd /etc/heliograph && cp -a heliograph.yaml /root && sed -i "s/^raft:/raft:\n  election-timeout: 900ms/" heliograph.yaml'
run systemctl reload heliograph || fail "a valid configuration is not loaded"
await run sh -c 'systemctl status heliograph | grep -q "Restart needed for: raft.election-timeout"'
await status_contains "dc1 does not use its new configuration"
run sh -c 'cp -a /root/heliograph.yaml /etc/heliograph && echo "unknown: 1" >>/etc/heliograph/heliograph.yaml'
! run systemctl reload heliograph 2>/dev/null || fail "reload accepts an invalid configuration"
await status_contains "sudo -u heliograph heliograph check-config --config /etc/heliograph/heliograph.yaml"
run cp -a /root/heliograph.yaml /etc/heliograph/
operate kv get mysql/master/orders >/dev/null || fail "the node does not continue after an invalid configuration"

old="$(service_pid)"
run kill -9 "$old"
await operate kv get mysql/master/orders
[ "$(service_pid)" != "$old" ] || fail "the node did not restart after a crash"

old="$(service_pid)"
run apt-get -y -q install --reinstall /root/heliograph.deb >"$work/upgrade.log" 2>&1
[ "$(service_pid)" != "$old" ] || fail "the upgrade did not restart the node"
await operate kv get mysql/master/orders

run apt-get -y -q purge heliograph >"$work/purge.log" 2>&1
! run systemctl is-active --quiet heliograph || fail "the node runs after purge"
