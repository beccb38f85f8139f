#!/usr/bin/env bash
# Builds a release from the last commit, and tests it; or only a package, to install it.
#
#   deploy/release.sh --package VERSION
#   deploy/release.sh [--offline] [--no-test] [--maintainer=CONTACT [--sign=KEY]] VERSION [PREVIOUS]
#
#   VERSION       for example 0.1.0
#   PREVIOUS      the .deb file of the previous version, to test the upgrade; without it, the new files with a lower
#                 version. It stays in the apt repository, so that operators can return to it.
#   --package     build only the Debian package, and the RPM if rpmbuild is installed: once, and without tests
#   --offline     skip the vulnerability scan; the result cannot be uploaded
#   --no-test     do not run test-release.sh at the end
#   --maintainer  the package's maintainer, as "Name <address>"; by default, the package says that it is a local build
#   --sign        sign the checksums with this GnuPG key, and create a signed apt repository
#
# Creates in target/release: a tarball, a Debian package and an RPM that use the machine's Java, a container image with
# a copy of that Java, the bill of materials, and SHA256SUMS. Fails if two builds of the commit
# differ. Needs Debian, a JDK 25, Maven, git and rpmbuild; --package needs only dpkg-deb of Debian. The test installs
# the package on this machine, as root, and purges it; it runs the image if there is a Docker engine.
# See docs/design/development.md#publish-a-release.
set -euo pipefail

root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
release="$root/target/release"
work="$root/target/release-work"
modules=java.base,java.desktop,java.naming,java.net.http,java.security.jgss,java.security.sasl,java.sql,jdk.management
modules=$modules,jdk.net,jdk.unsupported,jdk.jfr

say() { printf '%s\n' "$*"; }
fail() {
  printf 'release: %s\n' "$*" >&2
  exit 1
}

package_only=
offline=
test=yes
key=
maintainer=
declare -a arguments=()
for argument in "$@"; do
  case "$argument" in
    --package) package_only=yes ;;
    --offline) offline=yes ;;
    --no-test) test= ;;
    --sign=?*) key="${argument#*=}" ;;
    --maintainer=?*) maintainer="${argument#*=}" ;;
    -h | --help)
      sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    -*) fail "unknown option $argument; see --help" ;;
    *) arguments+=("$argument") ;;
  esac
done
version="${arguments[0]:-}"
previous="${arguments[1]:-}"
[[ "$version" =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "the version must be like 0.1.0, not '$version'"
[ -z "$previous" ] || [ -r "$previous" ] || fail "cannot read $previous"
contact='^[^<>[:cntrl:]]+ <[^<>@[:space:]]+@[^<>@[:space:]]+>$'
[[ -z "$maintainer" || "$maintainer" =~ $contact ]] ||
  fail "the maintainer must be like 'Name <address>', not '$maintainer'"
[[ "$maintainer" != *'.invalid>' ]] || fail "the maintainer needs an address that receives mail, not '$maintainer'"
[ -z "$key" ] || [ -z "$package_only" ] || fail "--package excludes --sign"
[ -z "$key" ] || [ -n "$maintainer" ] || fail "--sign needs --maintainer"
tools=(mvn java git dpkg-deb)
[ -n "$package_only" ] || tools+=(apt-get rpmbuild)
[ -n "$package_only$offline" ] || tools+=(curl)
[ -z "$key" ] || tools+=(dpkg-scanpackages gpg)
for tool in "${tools[@]}"; do
  command -v "$tool" >/dev/null ||
    fail "needs $tool; on Debian, run integration-tests/install-servers.sh build packaging"
done

sign() { gpg --batch --quiet --armor --local-user "$key" "$@"; }
[ -z "$key" ] || sign --detach-sign </dev/null >/dev/null ||
  fail "cannot sign with the key $key: it is unknown, has expired, or needs a passphrase"

architecture="$(dpkg --print-architecture)"
SOURCE_DATE_EPOCH="$(git -c "safe.directory=$root" -C "$root" log -1 --format=%ct)"
export SOURCE_DATE_EPOCH
package="heliograph_${version}_all.deb"
rpm="heliograph-$version-1.noarch.rpm"
tarball="heliograph-$version.tar.gz"
mvn="$("$root/deploy/find-maven.sh")"

# Creates a reproducible tar file.
pack() { tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" "$@"; }

# Builds the last commit in the directory $1.
build() {
  mkdir -p "$1"
  git -c "safe.directory=$root" -C "$root" archive HEAD | tar -x -C "$1"
  local old
  old="$(sed -n 's:^  <version>\(.*\)</version>.*:\1:p' "$1/pom.xml" | head -n 1)"
  find "$1" -name pom.xml -exec sed -i "s:<version>$old</version>:<version>$version</version>:" {} +
  (cd "$1" && "$mvn" -B -ntp -q -P '!lint,man' -Dmaven.test.skip=true ${package_only:+-Dtarball.skip} \
    -pl daemon -am package)
}

# The files of the package and the image, in the directory $1.
install_files() {
  local lib="$1/usr/lib/heliograph" share="$1/usr/share"
  mkdir -p "$lib" "$1/usr/bin" "$share"
  cp -r "$work/one/daemon/target/heliograph"/{bin,lib,mariadb-helper} "$lib"
  cp -r "$work/one/daemon/target/heliograph/share/." "$share"
  local command
  for command in "$lib"/bin/*; do
    ln -s "../lib/heliograph/bin/${command##*/}" "$1/usr/bin"
  done
  gzip -9n "$share"/man/man1/*.1
  chmod -R u=rwX,go=rX "$1"
}

build_package() {
  local files="$work/package" deploy="$work/one/deploy"
  local examples="$files/usr/share/doc/heliograph/examples"
  cp -a "$work/files" "$files"
  mkdir -p "$files/DEBIAN" "$files/lib/systemd/system" "$files/etc/default" "$examples"
  cp "$deploy/systemd/heliograph.service" "$files/lib/systemd/system"
  cp "$deploy/packaging/debian/default" "$files/etc/default/heliograph"
  cp -r "$deploy/quickstart.sh" "$deploy/demo" "$deploy/prometheus" "$deploy/grafana" "$examples"
  cat "$files/usr/share/doc/heliograph/NOTICE" "$files/usr/share/doc/heliograph/LICENSE" \
    >"$files/usr/share/doc/heliograph/copyright"
  install -m 0755 "$deploy"/packaging/debian/{postinst,prerm,postrm} "$files/DEBIAN"
  install -m 0644 "$deploy/packaging/debian/triggers" "$files/DEBIAN"
  echo /etc/default/heliograph >"$files/DEBIAN/conffiles"
  write_control "$version" "$files"
  find "$files" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group -Zzstd -z6 --build "$files" "$release/$package" >/dev/null
}

build_rpm() { "$work/one/deploy/packaging/rpm/build.sh" "$work/package" "$version" "$release/$rpm"; }

# $1: version, $2: the files of the package
write_control() {
  cat >"$2/DEBIAN/control" <<CONTROL
Package: heliograph
Version: $1
Architecture: all
Maintainer: ${maintainer:-Local build <root@localhost>}
Installed-Size: $(du -sk --exclude=DEBIAN "$2" | cut -f1)
Depends: adduser, curl, procps
Recommends: openjdk-25-jre-headless | java25-runtime-headless
Section: database
Priority: optional
Description: master discovery and failover for replicated databases
 Publishes the master of each database cluster to Consul, ZooKeeper, etcd,
 Kubernetes or a SQL table in every data centre. For MySQL and MariaDB, it also
 runs switchovers and manual or automatic failovers.
CONTROL
}

# Downloads and unpacks the newest Debian packages into the directory $1.
unpack_debian() {
  local target="$1" file download
  shift
  download="$(mktemp -d "$work/download.XXXXXX")"
  (cd "$download" && apt-get -q -o APT::Sandbox::User=root download "$@" >/dev/null)
  for file in "$download"/*.deb; do
    dpkg-deb -x "$file" "$target"
  done
}

build_java() {
  "${JAVA_HOME:+$JAVA_HOME/bin/}jlink" --add-modules "$modules" --strip-java-debug-attributes --no-header-files --no-man-pages \
    --output "$1"
  "$1/bin/java" -Xshare:dump >/dev/null
  say "image: $("$1/bin/java" --version | sed -n 2p)"
}

# A class archive is valid for one path: this mounts $1 there, in a private mount namespace.
make_archive() {
  mkdir /usr/lib/heliograph 2>/dev/null || return 1
  local status=0
  # shellcheck disable=SC2016 # expanded by the inner shell
  unshare --mount sh -c 'mount --bind "$1" /usr/lib/heliograph && exec /usr/lib/heliograph/bin/heliograph warm-up' \
    sh "$1" || status=$?
  rmdir /usr/lib/heliograph
  return "$status"
}

# A file for "docker load": one layer, its configuration and a manifest.
build_image() {
  local files="$work/image/files" image="$work/image" id command
  mkdir -p "$files"
  unpack_debian "$files" libc6 libstdc++6 libgcc-s1 zlib1g busybox-static
  cp -a "$work/files/." "$files"
  build_java "$files/usr/lib/heliograph/jre"
  chmod -R u=rwX,go=rX "$files/usr/lib/heliograph/jre"
  rm -rf "${files:?}"/usr/share/{man,bash-completion,lintian,locale}
  mkdir -p "$files"/{etc/heliograph,var/lib/heliograph,tmp}
  for command in sh cat readlink dirname sed id mkdir rm mv ls tail head; do
    [ -e "$files/bin/$command" ] || ln -s busybox "$files/bin/$command"
  done
  # the commands recognize root by its name
  printf '%s\n' root:x:0:0::/:/bin/sh heliograph:x:10008:10008::/var/lib/heliograph:/bin/sh >"$files/etc/passwd"
  echo 'heliograph:x:10008:' >"$files/etc/group"
  # Java compares the times of its files with those in the class archive
  find "$files" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  make_archive "$files/usr/lib/heliograph" || say "image: no class archive, so that a server starts slower"
  chmod 1777 "$files/tmp"
  pack -C "$files" --exclude=./var/lib/heliograph -cf "$image/layer.tar" .
  tar --owner=10008 --group=10008 --mtime="@$SOURCE_DATE_EPOCH" -C "$files" -rf "$image/layer.tar" ./var/lib/heliograph
  id="$(sha256sum "$image/layer.tar" | cut -d' ' -f1)"
  cat >"$image/config.json" <<JSON
{"architecture":"$architecture","os":"linux","created":"$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)",
"config":{"User":"10008:10008","Env":["PATH=/usr/bin:/bin","LANG=C.UTF-8","HOME=/var/lib/heliograph"],
"Entrypoint":["/usr/bin/heliograph"],"Cmd":["server","--config","/etc/heliograph/heliograph.yaml"],
"ExposedPorts":{"3000/tcp":{},"10008/tcp":{}},"Volumes":{"/var/lib/heliograph":{}},
"Labels":{"org.opencontainers.image.version":"$version","org.opencontainers.image.licenses":"Apache-2.0"}},
"rootfs":{"type":"layers","diff_ids":["sha256:$id"]}}
JSON
  echo "[{\"Config\":\"config.json\",\"RepoTags\":[\"heliograph:$version\"],\"Layers\":[\"layer.tar\"]}]" \
    >"$image/manifest.json"
  pack -C "$image" -cf - manifest.json config.json layer.tar | gzip -6n >"$release/heliograph-$version-image.tar.gz"
}

# A flat repository: the packages, their list, and its signature. It expires after half a year: an attacker who controls the web
# server could otherwise withhold updates indefinitely.
build_repository() {
  local apt="$work/apt" format='%a, %d %b %Y %T UTC'
  mkdir "$apt"
  cp "$release/$package" ${previous:+"$previous"} "$apt"
  (cd "$apt" && dpkg-scanpackages --multiversion . 2>/dev/null >Packages && gzip -9nk Packages)
  {
    printf 'Origin: Heliograph\nLabel: Heliograph\nDate: %s\nValid-Until: %s\nSHA256:\n' \
      "$(date -u -d "@$SOURCE_DATE_EPOCH" "+$format")" "$(date -u -d '+180 days' "+$format")"
    (cd "$apt" && for file in Packages Packages.gz; do
      printf ' %s %s %s\n' "$(sha256sum <"$file" | cut -d' ' -f1)" "$(stat -c %s "$file")" "$file"
    done)
  } | sign --clearsign >"$apt/InRelease"
  gpg --batch --armor --export "$key" >"$apt/heliograph.asc"
  cp "$apt/heliograph.asc" "$release"
  pack -C "$work" -cf - apt | gzip -1n >"$release/heliograph-$version-apt.tar.gz"
}

if [ -n "$previous" ]; then
  # it may be in the directory of the last release
  kept="$(mktemp -d)"
  trap 'rm -rf "$kept"' EXIT
  cp "$previous" "$kept"
  previous="$kept/$(basename "$previous")"
fi
rm -rf "$release" "$work"
mkdir -p "$release" "$work"
[ -z "$(git -c "safe.directory=$root" -C "$root" status --porcelain)" ] || say "changes that are not committed are not in the release"

if [ -n "$package_only" ]; then
  say "building heliograph $version"
  build "$work/one"
  install_files "$work/files"
  build_package
  ! command -v rpmbuild >/dev/null || build_rpm
  rm -rf "$work"
  (cd "$root" && printf '%s\n' target/release/*)
  exit
fi

say "building heliograph $version, twice"
build "$work/one"
build "$work/two"
diff -r "$work/one/daemon/target/heliograph" "$work/two/daemon/target/heliograph" ||
  fail "two builds of the same commit differ: see above"
cmp "$work"/{one,two}/daemon/target/"$tarball" || fail "two builds of the same commit made different tarballs"

say "packing"
cp "$work/one/daemon/target/$tarball" "$release"
cp "$work/one/daemon/target/heliograph/share/doc/heliograph/bom.json" "$release/heliograph-$version-bom.json"
install_files "$work/files"
build_package
build_rpm
build_image
[ -z "$key" ] || build_repository
if [ -z "$offline" ]; then
  status=0
  "$root/deploy/packaging/vulnerabilities.sh" "$release/heliograph-$version-bom.json" | tee "$work/scan" || status=$?
  [ "$status" -ne 1 ] || fail "a library has a known vulnerability: see above"
  [ "$status" -eq 0 ] || fail "the libraries were not checked: see above, or use --offline for a test"
  mv "$work/scan" "$release/vulnerability-scan.txt" # the upload requires it
fi
(cd "$release" && sha256sum -- * >SHA256SUMS)
[ -z "$key" ] || sign --detach-sign "$release/SHA256SUMS"
(cd "$release" && stat -c '%s %n' -- * | awk '{ printf "%8.1f MB  %s\n", $1 / 1000000, $2 }')

rm -rf "$work"
[ -z "$test" ] || "$root/integration-tests/deploy/test-release.sh" "$release" ${previous:+"$previous"}
