#!/usr/bin/env bash
# Runs the README's commands on a source archive of the last commit, in a fresh Debian root that has only a JDK and
# Maven 3.6.3. Needs root on Debian.
#
#   integration-tests/fresh-machine-tests.sh [STEP...]
#
#   STEP             one of the following; all of them by default
#
#   user-quickstart  the quickstart, as an ordinary user
#   user-tarball     mvn package, and the program in its tarball, as that user
#   quickstart       the quickstart, as root
#   tests            run-tests.sh, as root; no test may be skipped
#   user-package     release.sh --package, as the ordinary user, and the installation of that package
#
# Each account starts with this machine's Maven settings, but with an empty cache. Stops at the first failure, and
# keeps the logs of run-tests.sh in target/fresh-machine.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

oldest_maven=3.6.3

# Runs the shell commands $2 as the account $1, in its copy of the source.
as() { in_bare_root runuser --login "$1" --command "set -eu; cd heliograph; $2" </dev/null; }

step_user-quickstart() { as reader './deploy/quickstart.sh --check'; }

# The tarball must be usable by every account, whichever user and umask the build had.
step_user-tarball() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  as reader 'umask 077; "$(deploy/find-maven.sh)" -B -q -Dmaven.test.skip package'
  as root 'mkdir /opt/heliograph
    tar -xzf ~reader/heliograph/daemon/target/heliograph-*.tar.gz -C /opt/heliograph --strip-components=1'
  local wrong
  wrong="$(find "$bare/opt/heliograph" ! -uid 0 -o ! -perm -o=r -o -perm /go=w)"
  [ -z "$wrong" ] || fail "these files of the tarball have a wrong owner or mode: $wrong"
  as reader 'diff -r daemon/target/heliograph /opt/heliograph; /opt/heliograph/bin/heliograph --version'
}

step_quickstart() { as root './deploy/quickstart.sh --check'; }

step_tests() {
  local status=0
  as root ./integration-tests/run-tests.sh | tee "$work/output" || status=$?
  rm -rf target/fresh-machine
  mkdir -p target/fresh-machine
  cp -r "$bare"/root/heliograph/integration-tests/{target/logs,.servers/install.log} target/fresh-machine
  [ "$status" -eq 0 ] || fail "the tests failed; the logs are in target/fresh-machine"
  [[ "$(tail -n 1 "$work/output")" == *' 0 skipped' ]] || fail "tests were skipped"
}

# This step comes last, because it installs git and Heliograph.
step_user-package() {
  as root 'apt-get -qq update; apt-get -qq install git >/dev/null'
  git -c advice.detachedHead=false clone --quiet --depth 1 "file://$PWD" "$bare/home/reader/clone"
  in_bare_root chown -R reader: /home/reader/clone
  as reader 'cd ../clone; deploy/release.sh --package 0.1.0'
  as root 'apt-get -qq install ~reader/clone/target/release/heliograph_0.1.0_all.deb >/dev/null'
  local version
  version="$(as reader 'heliograph --version')"
  [ "$version" = 'heliograph 0.1.0' ] || fail "the installed package reports '$version'"
}

[ $# -gt 0 ] || set -- user-quickstart user-tarball quickstart tests user-package
for step in "$@"; do
  [[ ! "$step" =~ ^(-h|--help)$ ]] || show_help
  declare -F "step_$step" >/dev/null || fail "unknown step '$step'; see --help"
done
[ "$(id -u)" -eq 0 ] || fail "needs root"

cd "$root"
CI=true integration-tests/install-servers.sh build mmdebstrap
work="$(mktemp -d)"
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
. integration-tests/bare-root.sh

create_bare_root --include=ca-certificates
mvn -B -q --non-recursive dependency:copy "-Dartifact=org.apache.maven:apache-maven:$oldest_maven:tar.gz:bin" \
  "-DoutputDirectory=$work"
tar -xzf "$work"/apache-maven-*.tar.gz -C "$bare/opt"
ln -s "/opt/apache-maven-$oldest_maven/bin/mvn" "$bare/usr/bin"
in_bare_root useradd --create-home --shell /bin/bash reader
for home in "$bare/root" "$bare/home/reader"; do
  git archive --prefix=heliograph/ HEAD | tar -x -C "$home"
  [ ! -e "$HOME/.m2/settings.xml" ] || install -D -m 0600 "$HOME/.m2/settings.xml" "$home/.m2/settings.xml"
done
in_bare_root chown -R reader: /home/reader

for step in "$@"; do
  started=$SECONDS
  echo "fresh machine: $step"
  "step_$step"
  echo "fresh machine: $step passed in $((SECONDS - started)) s"
done
