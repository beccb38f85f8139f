#!/usr/bin/env bash
# Builds the documentation site into target/site, which any web server can serve.
#
#   deploy/packaging/build-docs.sh [--serve]
#
#   --serve  show the site at http://127.0.0.1:8000 instead, and rebuild it when a file in docs changes
#
# The build fails if a link or an anchor is broken, or if a page is not listed in docs/README.md. On Debian, the script
# installs MkDocs and its Material theme if they are missing, which needs root, or sudo without a password.
set -euo pipefail

case "$*" in
  "") arguments=(build --strict) ;;
  --serve) arguments=(serve) ;;
  -h | --help)
    sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit 0
    ;;
  *)
    echo "usage: deploy/packaging/build-docs.sh [--serve]" >&2
    exit 2
    ;;
esac

cd "$(dirname "${BASH_SOURCE[0]}")/../.."
./integration-tests/install-servers.sh mkdocs
if ! command -v mkdocs >/dev/null; then
  echo "build-docs: cannot find mkdocs; install MkDocs 1.4 or newer, and mkdocs-material" >&2
  exit 1
fi
PYTHONDONTWRITEBYTECODE=1 exec mkdocs "${arguments[@]}"
