#!/usr/bin/env bash
# Tests a release, with images of the servers that are installed on this machine. Installs what it needs, as root on
# Debian.
#
#   integration-tests/with-docker.sh integration-tests/release-tests.sh [DIRECTORY]
#
# DIRECTORY has the files that .ci/release created. Without it, rehearse-release.sh first builds the last commit,
# and fresh-machine-tests.sh runs the README's commands at the end.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
release="${1:-$here/../target/release}"

CI=true "$here/install-servers.sh" build packaging consul mariadb haproxy namespaces gh skopeo docker-registry
[ $# -gt 0 ] || "$here/rehearse-release.sh"

echo "uploading to a registry on loopback"
"$here/deploy/test-upload.sh" "$release"

if docker info >/dev/null 2>&1; then
  "$here/server-images.sh" consul haproxy mariadb
  export CONSUL_IMAGE=heliograph-test-consul HAPROXY_IMAGE=heliograph-test-haproxy MARIADB_IMAGE=heliograph-test-mariadb
fi
"$here/deploy/test-release.sh" "$release"
[ $# -gt 0 ] || "$here/fresh-machine-tests.sh"
