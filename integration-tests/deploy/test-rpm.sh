#!/usr/bin/env bash
# Tests the RPM with systemd, in a copy of this machine: installation, upgrade and removal.
#
#   integration-tests/deploy/test-rpm.sh DIRECTORY
#
# DIRECTORY has the RPM and the Debian package that release.sh created. Needs root, Debian's rpm and systemd, and
# overlayfs. Debian's rpm knows no installed packages, so the dependencies are not tested. Neither is SELinux.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

release="$(cd "$1" && pwd)"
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
operate() { run env XDG_CONFIG_HOME=/root/settings heliograph "$@"; }
service_pid() { run systemctl show --property MainPID --value heliograph; }
has_master() { [ "$(operate kv get mysql/master/orders)" = 127.0.0.1:3306 ]; }
is_edited() { run grep -q '^# edited' "$1"; }

# rpm only warns of a scriptlet that fails after the files are in place.
run_rpm() {
  run rpm --nodeps "$@" >"$work/rpm.log" 2>&1 || fail "rpm $* failed"
  ! grep -q 'scriptlet failed' "$work/rpm.log" || fail "a scriptlet of rpm $* failed"
}

# Prints the modes, link targets and checksums of the files in the directory $1. Debian has the unit in /lib.
list_files() {
  (cd "$1" && find . ! -type d -printf '%m %p %l\n' && find . -type f -exec sha256sum {} +) |
    sed 's: \./lib/: ./usr/lib/:' | sort
}

trap cleanup EXIT
trap 'exit 130' INT TERM

prepare_machines
cp "$release"/heliograph-*.rpm "$work/base/root/new.rpm"
dpkg-deb -x "$release"/heliograph_*.deb "$work/deb"
mkdir "$work/rpm"
rpm2archive - <"$work/base/root/new.rpm" | tar -xz -C "$work/rpm"
diff <(list_files "$work/deb") <(list_files "$work/rpm") || fail "the files differ from those of the Debian package"

# The old version has a jar that the upgrade removes. Its configuration file differs, or rpm would never replace it.
mv "$work"/deb/usr/lib/heliograph/lib/{heliograph-app-*,heliograph-app-old}.jar
echo '# old' >>"$work/deb/etc/default/heliograph"
"$root/deploy/packaging/rpm/build.sh" "$work/deb" 0.0.1~before "$work/base/root/old.rpm"
boot node --private-network
! run id heliograph >/dev/null 2>&1 || run userdel heliograph # a purged package leaves its account on this machine

echo "    installation"
run_rpm --install /root/old.rpm
[ "$(run systemctl is-active heliograph)" = inactive ] || fail "the installation started a node without a configuration"
[[ "$(run getent passwd heliograph)" == *:/var/lib/heliograph:/usr/sbin/nologin ]] || fail "the account is wrong"
[ "$(run stat -c '%U:%G %a' /etc/heliograph /var/lib/heliograph | uniq)" = 'heliograph:heliograph 700' ] ||
  fail "the directories are not private to the service"
run sh -ec 'cd /root && heliograph init --group test dc1=127.0.0.1
  install -o heliograph -g heliograph -m 0600 test/dc1/* /etc/heliograph/
  mkdir settings && ln -s ../test/cli settings/heliograph
  echo "# edited" | tee -a /etc/default/heliograph /etc/heliograph/heliograph.yaml
  setpriv --reuid heliograph --regid heliograph --init-groups heliograph bootstrap' >/dev/null
run systemctl enable --now --quiet heliograph || fail "the service does not start"
await operate cluster add orders 127.0.0.1:3306

echo "    upgrade"
old="$(service_pid)"
run_rpm --upgrade /root/new.rpm
run systemctl is-enabled --quiet heliograph || fail "the upgrade disabled the service"
run systemctl is-active --quiet heliograph || fail "the upgrade stopped the node"
[ "$(service_pid)" != "$old" ] || fail "the upgrade did not restart the node"
class_path="$(run grep -z ^CLASSPATH= "/proc/$(service_pid)/environ" | tr -d '\0')"
[[ "$class_path" != *heliograph-app-old.jar* ]] || fail "the node restarted with a jar of the old version"
run test -s /usr/lib/heliograph/cache/server.jsa || fail "there is no class archive"
is_edited /etc/default/heliograph || fail "the upgrade replaced the edited /etc/default/heliograph"
await has_master

echo "    removal"
run_rpm --erase heliograph
! run systemctl is-active --quiet heliograph || fail "the node runs after the removal"
run test ! -L /etc/systemd/system/multi-user.target.wants/heliograph.service || fail "the service is still enabled"
run test ! -e /usr/lib/heliograph || fail "files remain in /usr/lib/heliograph"
is_edited /etc/default/heliograph.rpmsave || fail "the removal deleted the edited /etc/default/heliograph"

echo "    installation over the data and configuration that remained"
run mv /etc/default/heliograph{.rpmsave,}
run_rpm --install /root/new.rpm
for file in /etc/default/heliograph /etc/heliograph/heliograph.yaml; do
  is_edited "$file" || fail "the edited $file is lost"
done
run systemctl start heliograph || fail "the service does not start again"
await has_master
