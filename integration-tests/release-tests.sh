#!/usr/bin/env bash
# Builds a release from the last commit and tests it, with images of the servers that are installed on this machine.
#
#   integration-tests/with-docker.sh integration-tests/release-tests.sh
#
# Runs deploy/release.sh --offline, which needs no registry and skips the vulnerability scan. Never publish the result.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"

if docker info >/dev/null 2>&1; then
  "$here/server-images.sh" consul haproxy mariadb
  export CONSUL_IMAGE=heliograph-test-consul HAPROXY_IMAGE=heliograph-test-haproxy MARIADB_IMAGE=heliograph-test-mariadb
fi
exec "$here/../deploy/release.sh" --offline 0.1.0
