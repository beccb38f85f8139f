#!/usr/bin/env bash
# Tests a release on this machine: installs the previous package, starts a node, upgrades, and purges. Runs the image, too.
#
#   integration-tests/deploy/test-release.sh DIRECTORY [PREVIOUS]
#
#   DIRECTORY  the files that release.sh created
#   PREVIOUS   the .deb file of the previous version; without it, the new files with a lower version
#
# Needs root on Debian or Ubuntu, and a machine without Heliograph. Without a Docker engine, the image and the Compose file are
# not tested. CONSUL_IMAGE, HAPROXY_IMAGE and MARIADB_IMAGE replace the official images.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

release="$(cd "$1" && pwd)"
previous="${2:+$(readlink -f "$2")}"
work="$(mktemp -d)"
http=$((20000 + RANDOM % 5000))
raft=$((http + 5000))
server=
container=

say() { printf '%s\n' "$*"; }

package="$(ls "$release"/heliograph_*.deb)"
version="$(dpkg-deb --field "$package" Version)"
repository="$release/heliograph-$version-apt.tar.gz" # only in a signed release
[ "$(id -u)" -eq 0 ] || fail "needs root"
for path in /usr/lib/heliograph /etc/heliograph /var/lib/heliograph; do
  [ ! -e "$path" ] || fail "$path exists: use a machine without Heliograph"
done

stop_server() {
  [ -n "$server" ] || return 0
  kill "$server"
  wait "$server" || [ $? -eq 143 ] || fail "the server ended with another exit code than 143"
  server=
}

cleanup() {
  local status=$?
  trap - EXIT
  [ "$status" -eq 0 ] || tail -n 20 "$work"/*.log >&2 || true
  [ -z "$server" ] || kill -9 "$server" 2>/dev/null || true
  [ -z "$container" ] || docker rm -f "$container" >/dev/null || true
  apt-get -y -q purge heliograph >/dev/null 2>&1 || true
  rm -rf "$work" /etc/heliograph /var/lib/heliograph
  exit "$status"
}
trap cleanup EXIT
trap 'exit 130' INT TERM

install_package() { DEBIAN_FRONTEND=noninteractive apt-get -y -q install --allow-downgrades "$1" >>"$work/apt.log" 2>&1; }
# apt drops its privileges to read the repository, and uses no other source.
install_from_repository() {
  local apt="$work/apt"
  mkdir -p "$apt/lists/partial"
  tar -xzf "$repository" -C "$apt" --one-top-level=repository --strip-components=1
  chmod go+x "$work"
  echo "deb [signed-by=$apt/repository/heliograph.asc] file:$apt/repository ./" >"$apt/sources.list"
  local options=(-y -q -o "Dir::Etc::sourcelist=$apt/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$apt/lists"
    -o APT::Update::Error-Mode=any)
  apt-get "${options[@]}" update >>"$work/apt.log" 2>&1 || fail "apt rejects the repository"
  DEBIAN_FRONTEND=noninteractive apt-get "${options[@]}" install heliograph >>"$work/apt.log" 2>&1 || fail "apt cannot upgrade"
}
as_user() { setpriv --reuid heliograph --regid heliograph --init-groups --reset-env "$@"; }
start_server() {
  # as the unit does
  (umask 0077 && exec setpriv --reuid heliograph --regid heliograph --init-groups --reset-env \
    /usr/bin/heliograph server --config /etc/heliograph/heliograph.yaml) >>"$work/server.log" 2>&1 &
  server=$!
}
await() {
  for _ in $(seq 120); do
    ! "$@" >"$work/await.log" 2>&1 || return 0
    [ -z "$server" ] || kill -0 "$server" 2>/dev/null || fail "the server ended"
    sleep 0.25
  done
  fail "'$*' did not succeed in 30 s"
}
master() { heliograph kv get mysql/master/orders; }
# Reads the pages from the package: on minimal systems, dpkg does not install them.
check_manual_pages() {
  local pages="$work/unpacked/usr/share/man/man1" command text
  dpkg-deb -x "$package" "$work/unpacked"
  for command in $(heliograph --help | sed -n '1,/^Examples:/s/^  \([a-z][a-z-]*\).*/\1/p') cluster-list; do
    [ -s "$pages/heliograph-$command.1.gz" ] || fail "there is no manual page heliograph-$command"
  done
  gzip -dc "$pages/heliograph.1.gz" >"$work/heliograph.1"
  for text in '.TH "HELIOGRAPH" "1"' 'outcome unknown' HELIOGRAPH_TOKEN cli.yaml; do
    grep -qF "$text" "$work/heliograph.1" || fail "the manual page heliograph(1) lacks '$text'"
  done
}

(cd "$release" && sha256sum --check --quiet SHA256SUMS)
if [ -e "$repository" ]; then
  gpg --homedir "$work" --dearmor <"$release/heliograph.asc" >"$work/key.gpg"
  gpgv --keyring "$work/key.gpg" "$release"/SHA256SUMS{.asc,} 2>"$work/signature.log" || fail "the signature is not valid"
fi

if [ -z "$previous" ]; then
  previous="$work/heliograph_before.deb"
  dpkg-deb --raw-extract "$package" "$work/before"
  sed -i 's/^Version: .*/Version: 0.0.1~before/' "$work/before/DEBIAN/control"
  dpkg-deb --root-owner-group -Zzstd -z1 --build "$work/before" "$previous" >/dev/null
fi

say "installing the previous version"
install_package "$previous"
echo '# edited' >>/etc/default/heliograph
heliograph init --group release --directory "$work/release" "dc1=127.0.0.1:$http,$raft" >/dev/null
install -o heliograph -g heliograph -m 0600 "$work"/release/dc1/* /etc/heliograph/
as_user heliograph bootstrap >/dev/null
start_server
mkdir "$work/settings"
ln -s ../release/cli "$work/settings/heliograph"
export XDG_CONFIG_HOME="$work/settings"
await heliograph cluster add orders 127.0.0.1:3306

say "upgrading to $(basename "$package")"
if [ -e "$repository" ]; then install_from_repository; else install_package "$package"; fi
await heliograph publish orders 127.0.0.2:3306 # the old server still runs
stop_server
start=$(date +%s%N)
start_server
await master
say "    the new version had its data after $((($(date +%s%N) - start) / 1000000)) ms"
[ "$(master)" = 127.0.0.2:3306 ] || fail "the master is $(master) after the upgrade"
HELIOGRAPH_CLI="$work/release/cli" /usr/bin/heliograph-publish orders 127.0.0.3:3306
[ "$(master)" = 127.0.0.3:3306 ] || fail "the master is $(master) after heliograph-publish"
[ -s /usr/lib/heliograph/cache/server.jsa ] || fail "there is no class archive"
[ -x /usr/lib/heliograph/mariadb-helper/install.sh ] || fail "the package lacks the helper for database hosts"
check_manual_pages
grep -q edited /etc/default/heliograph || fail "the edited /etc/default/heliograph was replaced"
"$work/unpacked/usr/share/doc/heliograph/examples/quickstart.sh" --check >"$work/quickstart.log" ||
  fail "the quickstart of the package failed"
stop_server

say "purging"
apt-get -y -q purge heliograph >>"$work/apt.log" 2>&1
[ ! -e /usr/lib/heliograph ] || fail "files remain: $(find /usr/lib/heliograph | head -n 3)"
[ -d /var/lib/heliograph/log ] || [ -n "$(ls -A /var/lib/heliograph)" ] || fail "the data was deleted"

say "running the service with systemd"
"$here/deploy/test-systemd.sh" "$package"

say "installing, upgrading and removing the RPM"
"$here/deploy/test-rpm.sh" "$release"

say "installing the tarball as install.md says"
"$here/deploy/test-systemd.sh" "$release/heliograph-$version.tar.gz"

say "following the tutorial"
"$here/deploy/test-tutorial.sh" "$package" | tail -n 1

if ! docker info >/dev/null 2>&1; then
  say "image: skipped: needs docker"
  exit 0
fi
say "running the image"
docker load -i "$release"/heliograph-*-image.tar.gz >"$work/load.log"
image="heliograph:$version"
mkdir "$work/image"
cat >"$work/image/heliograph.yaml" <<YAML
group: image
node: { id: dc1, data-dir: /var/lib/heliograph }
raft: { listen: "127.0.0.1:10008", members: { dc1: { raft: "127.0.0.1:10008", http: "http://127.0.0.1:3000" } } }
http: { listen: "127.0.0.1:3000" }
YAML
chmod -R go+rX "$work/image" && chmod go+x "$work"
docker create --name "heliograph-data-$$" -v /var/lib/heliograph "$image" >/dev/null
docker run --rm --volumes-from "heliograph-data-$$" -v "$work/image:/etc/heliograph:ro" "$image" bootstrap >/dev/null
container="$(docker run -d --volumes-from "heliograph-data-$$" -v "$work/image:/etc/heliograph:ro" "$image")"
docker rm "heliograph-data-$$" >/dev/null
await docker exec "$container" heliograph cluster add orders 127.0.0.1:3306
docker stop "$container" >/dev/null
[ "$(docker inspect -f '{{.State.ExitCode}}' "$container")" = 143 ] || fail "the container ended with another exit code than 143"
docker logs "$container" >"$work/image.log" 2>&1

say "running the Compose file"
HELIOGRAPH_IMAGE="$image" "$here/deploy/test-compose.sh"
