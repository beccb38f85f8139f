#!/usr/bin/env bash
# Runs the build step of the release workflow on the last commit, in a bare Debian root. Copies the result to
# target/release. Needs root on Debian.
#
#   integration-tests/rehearse-release.sh
#
# Like the workflow's container, the root has only git and certificate authorities beyond Debian's minimum, so a package
# that the scripts forget is missing. It uses this machine's apt sources, and its Maven settings and cache. The result
# is signed with a test key and lacks the vulnerability scan, so .ci/upload refuses it.
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/.."
CI=true integration-tests/install-servers.sh build packaging mmdebstrap

work="$(mktemp -d)"
bare="$work/root"
export GNUPGHOME="$work/keys"
trap 'gpgconf --kill gpg-agent; rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
chmod go+x "$work" # apt drops its privileges to download
mkdir -m 0700 "$GNUPGHOME"

maintainer='Release rehearsal <root@localhost>'
gpg --batch --quiet --passphrase '' --quick-generate-key "$maintainer" ed25519 sign 1w
key="$(gpg --batch --armor --export-secret-keys)"
version="$(sed -n 's:^  <version>\([0-9.]*\).*:\1:p' pom.xml)"

echo "creating a bare Debian root"
sources=()
for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
  ! grep -qsE '^(deb|Types:)' "$file" || sources+=("$file")
done
apt-config dump Acquire::http Acquire::https Acquire::Retries >"$work/apt.conf"
# shellcheck disable=SC1091,SC2016 # mmdebstrap expands the hook
mmdebstrap --variant=minbase --include=ca-certificates,git --aptopt="$work/apt.conf" --dpkgopt=force-unsafe-io \
  --skip=cleanup/apt/lists --setup-hook='cp -rL --parents /etc/hosts /usr/local/share/ca-certificates "$1"' \
  "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$bare" "${sources[@]}" >"$work/log" 2>&1 ||
  { tail -n 20 "$work/log" >&2 && exit 1; }
git -c advice.detachedHead=false clone --quiet --depth 1 "file://$PWD" "$bare/source"
mkdir -p "$HOME/.m2" "$bare/root/.m2"

# The mounts and the processes end with these namespaces.
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount --pid --kill-child sh -euc '
  mount --bind "$1" "$1"
  mount -t proc proc "$1/proc"
  mount --rbind /dev "$1/dev"
  mount --bind "$HOME/.m2" "$1/root/.m2"
  chroot "$@"' sh "$bare" \
  env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "RELEASE_MAINTAINER=$maintainer" "RELEASE_SIGNING_KEY=$key" \
  /source/.ci/release "v$version" --offline ||
  { tail -n 5 "$bare/source/integration-tests/.servers/install.log" >&2 || true; exit 1; }

rm -rf target/release
mkdir -p target
mv "$bare/source/target/release" target
