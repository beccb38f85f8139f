#!/usr/bin/env bash
# Tests the service of a package with systemd, in a copy of this machine: start, reload, crash, upgrade and purge.
#
#   deploy/test-systemd.sh PACKAGE
#
# The copy has the files of this machine, keeps its changes in memory, and has no network. Needs root, Debian's systemd and overlayfs.
set -euo pipefail

package="$(readlink -f "$1")"
work="$(mktemp -d)"
machine="$work/machine"
container=
init=

fail() {
  printf 'systemd test: %s\n' "$*" >&2
  exit 1
}

cleanup() {
  local status=$?
  trap - EXIT
  if [ "$status" -ne 0 ]; then
    tail -n 20 "$work"/*.log >&2 || true
    [ -z "$init" ] || run journalctl --no-pager -o cat -n 30 -u heliograph >&2 || true
  fi
  if [ -n "$container" ]; then
    kill "$container" 2>/dev/null || true # shuts the copy down
    wait "$container" 2>/dev/null || true
  fi
  umount "$machine" "$work/memory" 2>/dev/null || true
  rm -rf "$work"
  exit "$status"
}

# Runs a command in the copy.
run() { nsenter --all --target "$init" env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
operate() { run env HELIOGRAPH_CLI=/root/test/cli XDG_CONFIG_HOME=/root/settings heliograph "$@"; }
await() {
  local attempt
  for attempt in $(seq 120); do
    ! "$@" >"$work/await.log" 2>&1 || return 0
    sleep 0.5
  done
  fail "'$*' did not succeed in 60 s"
}
status_contains() { [[ "$(operate status)" == *"$1"* ]]; }
service_pid() { run systemctl show --property MainPID --value heliograph; }

trap cleanup EXIT
trap 'exit 130' INT TERM

# systemd-nspawn is not installed, only unpacked
mkdir "$work"/{memory,machine,tools}
(cd "$work/tools" && apt-get -q -o APT::Sandbox::User=root download systemd-container libsystemd-shared) >"$work/download.log" 2>&1
for file in "$work"/tools/*.deb; do
  dpkg-deb -x "$file" "$work/tools"
done

mount -t tmpfs -o size=3g tmpfs "$work/memory"
mkdir "$work"/memory/{changes,internal}
mount -t overlay -o "lowerdir=/,upperdir=$work/memory/changes,workdir=$work/memory/internal" overlay "$machine"
rm -rf "$machine"/etc/systemd/system/*.wants "$machine"/etc/{heliograph,machine-id} "$machine/var/lib/heliograph" "$machine/usr/sbin/policy-rc.d"
touch "$machine/etc/machine-id"
cp "$package" "$machine/root/heliograph.deb"
LD_LIBRARY_PATH="$(echo "$work"/tools/usr/lib/*/systemd)" "$work/tools/usr/bin/systemd-nspawn" --quiet --boot \
  --directory="$machine" --machine="heliograph-$$" --register=no --keep-unit --link-journal=no --private-network \
  --console=pipe </dev/null >"$work/boot.log" 2>&1 &
container=$!
for _ in $(seq 60); do
  init="$(pgrep -P "$container" -x systemd)" && break # not the process that starts it
  sleep 0.5
done
[ -n "$init" ] || fail "the copy did not start"
await run test -S /run/systemd/private
run systemctl is-system-running --wait >/dev/null 2>&1 || true # "degraded" without the services of a real machine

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
await status_contains "dc1/configuration needs a restart"
run sh -c 'cp -a /root/heliograph.yaml /etc/heliograph && echo "unknown: 1" >>/etc/heliograph/heliograph.yaml'
! run systemctl reload heliograph 2>/dev/null || fail "reload accepts an invalid configuration"
await status_contains "Run: sudo -u heliograph heliograph check-config --config /etc/heliograph/heliograph.yaml"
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
