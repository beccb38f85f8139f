#!/usr/bin/env bash
# Prints the path of a Maven that can build Heliograph. The build needs Maven 3.10 or newer.
#
#   deploy/find-maven.sh
#
# If the mvn on the PATH is older, it downloads a newer Maven into target/maven, once. That needs Maven 3.6.3.
# Exits with 1 after an error.
set -euo pipefail

root="$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
release=3.10.3
home="$root/target/maven/apache-maven-$release"

fail() {
  printf 'find-maven: %s\n' "$*" >&2
  exit 1
}

installed="$(type -P mvn)" || fail "mvn is not on the PATH; install Maven 3.6.3 or newer"
about="$(mvn -B --version 2>&1)" || fail "$installed does not start: $about"
pattern='Apache Maven (([0-9]+)\.([0-9]+)\.([0-9]+))'
[[ "$about" =~ $pattern ]] || fail "$installed does not print its version: $about"
version="${BASH_REMATCH[1]}"
number=$((BASH_REMATCH[2] * 10000 + BASH_REMATCH[3] * 100 + BASH_REMATCH[4]))
[ "$number" -ge 30603 ] || fail "$installed is Maven $version; install Maven 3.6.3 or newer"
if [ "$number" -ge 31000 ]; then
  echo "$installed"
  exit
fi

if [ ! -d "$home" ]; then
  echo "Maven $version is too old for the build, so it downloads Maven $release into target/maven" >&2
  mkdir -p "${home%/*}"
  # An interrupted download must not look like an installation.
  work="$(mktemp -d "$home.XXXXXX")"
  trap 'rm -rf "$work"' EXIT
  (cd "$root" && mvn -B -q --non-recursive --strict-checksums -P '!lint' dependency:copy \
    "-Dartifact=org.apache.maven:apache-maven:$release:tar.gz:bin" "-DoutputDirectory=$work") >"$work/log" 2>&1 ||
    fail "cannot download Maven $release: $(grep -m 1 ERROR "$work/log" || tail "$work/log")"
  tar -xzf "$work"/*.tar.gz -C "$work"
  # The installed Maven's settings may name a mirror or a proxy.
  settings="$(sed -n 's/^Maven home: //p' <<<"$about")/conf/settings.xml"
  [ ! -r "$settings" ] || ln -sf "$settings" "$work/${home##*/}/conf/settings.xml"
  [ -d "$home" ] || mv "$work/${home##*/}" "$home"
fi
echo "$home/bin/mvn"
