#!/usr/bin/env bash
# Tests which inputs the scripts of the release workflow refuse, and uploads a release to a registry on loopback.
#
#   integration-tests/deploy/test-upload.sh DIRECTORY
#
# DIRECTORY has the files that .ci/release created. GitHub is not contacted: a script takes the place of gh, and records
# its arguments. Needs gh, skopeo and docker-registry.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

version="$(dpkg-deb --field "$1"/heliograph_*.deb Version)"
address="127.0.0.1:$((20000 + RANDOM % 5000))"
work="$(mktemp -d)"
release="$work/release"
registry=
trap '[ -z "$registry" ] || kill "$registry" || true; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# $1: a part of the error; the other arguments are the command.
refuses() {
  local output
  ! output="$("${@:2}" 2>&1)" || fail "'${*:2}' succeeded"
  [[ "$output" == *"$1"* ]] || fail "'${*:2}' did not say '$1', but: $output"
}

cp -r "$1" "$release"
mkdir "$work/bin"
# With --help, the real gh only checks the options.
install /dev/stdin "$work/bin/gh" <<GH
#!/bin/sh
printf '%s\n' "\$@" >"$work/arguments"
cat >"$work/notes"
GH_NO_UPDATE_NOTIFIER=1 exec "$(command -v gh)" "\$@" --help >/dev/null
GH
cat >"$work/registry.yaml" <<YAML
version: 0.1
storage: { filesystem: { rootdirectory: "$work/registry" } }
http: { addr: "$address" }
YAML
PATH="$root/integration-tests/.servers/bin:$PATH" docker-registry serve "$work/registry.yaml" >"$work/registry.log" 2>&1 &
registry=$!
mkdir -p "$work/.config/containers"
printf '[[registry]]\nlocation = "%s"\ninsecure = true\n' "$address" >"$work/.config/containers/registries.conf"
export HOME="$work" PATH="$work/bin:$PATH" GH_TOKEN=test RELEASE_IMAGE="$address/test/heliograph" \
  RELEASE_REGISTRY_USER=test RELEASE_REGISTRY_PASSWORD=test \
  RELEASE_MAINTAINER='Test <root@localhost>' RELEASE_SIGNING_KEY=test

build=("$root/.ci/release" "v$version")
refuses "set RELEASE_MAINTAINER" env RELEASE_MAINTAINER= "${build[@]}"
refuses "set RELEASE_SIGNING_KEY" env RELEASE_SIGNING_KEY= "${build[@]}"
refuses "cannot import" "${build[@]}"
refuses "exactly one secret key" env "RELEASE_SIGNING_KEY=$(cat "$release/heliograph.asc")" "${build[@]}"
refuses "needs --maintainer" "$root/deploy/release.sh" --sign=test "$version"
refuses "receives mail" "$root/deploy/release.sh" '--maintainer=Test <test@test.invalid>' "$version"

upload=("$root/.ci/upload" "v$version" "$release")
refuses "RELEASE_IMAGE is not set" env RELEASE_IMAGE= "${upload[@]}"
refuses "REGISTRY/PATH" env RELEASE_IMAGE=test/heliograph "${upload[@]}"
rm -f "$release"/{vulnerability-scan.txt,SHA256SUMS.asc}
refuses "not signed" "${upload[@]}"
cp "$1/SHA256SUMS.asc" "$release"
refuses "without the vulnerability scan" "${upload[@]}"
touch "$release/vulnerability-scan.txt"
echo >>"$release/heliograph.asc"
refuses "has changed" "${upload[@]}"
cp "$1"/* "$release"

mkdir "$release/stray-directory"
curl --silent --fail --retry 5 --retry-connrefused "http://$address/v2/" >/dev/null ||
  fail "the registry did not start: $(tail -n 3 "$work/registry.log")"
"${upload[@]}" >/dev/null
[[ "$(skopeo inspect "docker://$RELEASE_IMAGE:$version")" == *"image.version\": \"$version\""* ]] ||
  fail "the registry lacks the image"
diff <(find "$1" -type f -printf '%f\n' | sort) <(sed -n "s:^$release/::p" "$work/arguments" | sort) ||
  fail "gh did not get exactly the files of the release"
grep -q '[a-z]' "$work/notes" || fail "gh got no release notes"
