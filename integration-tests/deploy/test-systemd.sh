#!/usr/bin/env bash
# Tests the service of a package with systemd, in a copy of this machine: start, reload, crash, upgrade and purge.
#
#   integration-tests/deploy/test-systemd.sh PACKAGE|TARBALL
#
# A tarball is installed with the commands of docs/how-to/install.md, and is neither upgraded nor purged.
# The copy has no network. Needs root, Debian's systemd and overlayfs.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

file="$(readlink -f "$1")"
page="$root/docs/how-to/install.md"
work="$(mktemp -d)"
. "$root/integration-tests/deploy/machines.sh"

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

# Runs the code block "Install the tarball". The page may name an earlier version.
install_tarball() {
  local commands
  commands="$(awk '/^```$/ { inside = 0 } inside; /^```sh title="Install the tarball"$/ { inside = 1 }' "$page")"
  [[ "$commands" =~ heliograph-[0-9.]+(-SNAPSHOT)?\.tar\.gz ]] || fail "install.md has no commands that install the tarball"
  commands="${commands//"${BASH_REMATCH[0]}"/${file##*/}}"
  run bash -euc "sudo() { \"\$@\"; }; cd /root; $commands" >"$work/install.log" 2>&1
}

trap cleanup EXIT
trap 'exit 130' INT TERM

prepare_machines
cp "$file" "$work/base/root"
boot node --private-network

! run id heliograph >/dev/null 2>&1 || run userdel heliograph # a purged package leaves its account on this machine
if [[ "$file" == *.deb ]]; then
  run apt-get -y -q install "/root/${file##*/}" >"$work/install.log" 2>&1
else
  install_tarball
fi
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
[[ "$file" == *.deb ]] || exit 0

old="$(service_pid)"
run apt-get -y -q install --reinstall "/root/${file##*/}" >"$work/upgrade.log" 2>&1
[ "$(service_pid)" != "$old" ] || fail "the upgrade did not restart the node"
await operate kv get mysql/master/orders

run apt-get -y -q purge heliograph >"$work/purge.log" 2>&1
! run systemctl is-active --quiet heliograph || fail "the node runs after purge"
