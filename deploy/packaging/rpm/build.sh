#!/usr/bin/env bash
# Packs the files of the Debian package as an RPM. Needs rpmbuild.
#
#   deploy/packaging/rpm/build.sh FILES VERSION RPM
#
#   FILES  the unpacked Debian package
#   RPM    the file to create
set -euo pipefail

files="$(cd "$1" && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

(cd "$(dirname "${BASH_SOURCE[0]}")/.." && rpmbuild -bb --define "_topdir $work" --define "_dbpath $work/database" \
  --define "heliograph_files $files" --define "heliograph_version $2" rpm/heliograph.spec) >"$work/log" 2>&1 ||
  { tail -n 20 "$work/log" >&2 && exit 1; }
mv "$work"/RPMS/noarch/*.rpm "$3"
