#!/usr/bin/env bash
# Runs a visitor's "mvn install" in a fresh clone of the last commit, with an empty local repository of its own.
#
#   integration-tests/fresh-clone-tests.sh
#
# Maven installs nothing until the last module has passed, so the run also tests "mvn package" and "mvn verify".
# Installs no servers: a test whose server is missing is skipped, even with CI=true.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

[[ ! "$*" =~ ^(-h|--help)$ ]] || show_help
[ $# -eq 0 ] || fail "unknown argument $1; see --help"

mvn="$("$root/deploy/find-maven.sh")"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

git -c advice.detachedHead=false clone --quiet --depth 1 "file://$root" "$work/clone"
cd "$work/clone"
env -u CI "$mvn" -B -ntp "-Dmaven.repo.local=$work/repository" -DinstallAtEnd install
