#!/usr/bin/env bash
# Runs the tests of the store adapters, and the operation contract on MySQL, against servers in containers.
#
#   integration-tests/with-docker.sh integration-tests/container-tests.sh [--pull] [arguments for Maven]
#
#   --pull  use the official images, of these versions; default: images of the servers that are installed on this machine
#
# For another version, add for example -Dheliograph.image.mariadb=mariadb:10.11.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"

if ! docker info >/dev/null 2>&1; then
  echo "container tests: skipped: needs docker"
  exit 0
fi

declare -a images=()
if [ "${1:-}" = --pull ]; then
  shift
else
  "$here/server-images.sh" consul zookeeper mariadb mysql postgresql
  images+=(-Dheliograph.image.mysql-8.4=heliograph-test-mysql)
  for name in consul zookeeper mariadb postgresql; do
    images+=("-Dheliograph.image.$name=heliograph-test-$name")
  done
fi
cd "$here/.."
# These tests start no daemon, so the distribution is not built. Of MySQL, only 8.4 is tested.
# Kubernetes and SQLite never run in a container; the suites "stores" and "quick" have their tests.
mvn="$(deploy/find-maven.sh)"
"$mvn" -B -ntp -q -P '!lint' test-compile failsafe:integration-test failsafe:verify -pl integration-tests -am \
  -Dheliograph.servers=containers ${images[@]+"${images[@]}"} \
  -Dit.test='stores/*StoreIT,!MySqlStoreIT,!KubernetesStoreIT,!SqliteStoreIT,ServersIT,MySql84OperationsIT' \
  -DforkCount=2 -Dmaven.test.redirectTestOutputToFile -Dfailsafe.failIfNoSpecifiedTests=false "$@"
echo "container tests: passed"
