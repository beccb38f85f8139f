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
. integration-tests/bare-root.sh
export GNUPGHOME="$work/keys"
trap 'gpgconf --kill gpg-agent; rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
mkdir -m 0700 "$GNUPGHOME"

maintainer='Release rehearsal <root@localhost>'
gpg --batch --quiet --passphrase '' --quick-generate-key "$maintainer" ed25519 sign 1w
key="$(gpg --batch --armor --export-secret-keys)"
version="$(sed -n 's:^  <version>\([0-9.]*\).*:\1:p' pom.xml)"

create_bare_root --include=ca-certificates,git --skip=cleanup/apt/lists
git -c advice.detachedHead=false clone --quiet --depth 1 "file://$PWD" "$bare/source"
mkdir -p "$HOME/.m2" "$bare/root/.m2"

maven_directory="$HOME/.m2" in_bare_root "RELEASE_MAINTAINER=$maintainer" "RELEASE_SIGNING_KEY=$key" \
  /source/.ci/release "v$version" --offline ||
  { tail -n 5 "$bare/source/integration-tests/.servers/install.log" >&2 || true; exit 1; }

rm -rf target/release
mkdir -p target
mv "$bare/source/target/release" target
