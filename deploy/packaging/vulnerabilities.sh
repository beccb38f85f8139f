#!/usr/bin/env bash
# Looks up the libraries of a distribution in the database of known vulnerabilities at osv.dev.
#
#   deploy/packaging/vulnerabilities.sh [BOM]
#
# BOM is a bom.json; default: that of the last build. Needs curl. Exit codes: 0 none known, 1 some found, 3 not checked.
# OSV_URL is the address of the database.
set -euo pipefail

case "${1:-}" in
  -h | --help)
    sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit 0
    ;;
esac

bom="${1:-$(dirname "${BASH_SOURCE[0]}")/../../daemon/target/heliograph/share/doc/heliograph/bom.json}"
url="${OSV_URL:-https://api.osv.dev}/v1/query"

not_checked() {
  printf 'vulnerabilities: not checked: %s\n' "$*" >&2
  exit 3
}

command -v curl >/dev/null || not_checked "curl is missing"
[ -r "$bom" ] || not_checked "cannot read $bom; build first"
# the first one is heliograph itself
libraries="$(sed -n 's/.*"purl" *: *"\(pkg:maven[^"?]*\).*/\1/p' "$bom" | { grep -v '/io.heliograph/' || true; } | sort -u)"
[ -n "$libraries" ] || not_checked "$bom lists no libraries"

count=0
found=0
while read -r library; do
  response="$(curl -sS --fail --max-time 20 --data "{\"package\":{\"purl\":\"$library\"}}" "$url" 2>&1)" ||
    not_checked "$library: $response"
  ids="$(grep -oE '"id" *: *"[A-Z]+-[^"]+"' <<<"$response" | cut -d'"' -f4 | sort -u | paste -sd' ' -)" || true
  count=$((count + 1))
  if [ -n "$ids" ]; then
    found=$((found + 1))
    printf '%s: %s\n' "$library" "$ids"
  fi
done <<<"$libraries"
printf 'vulnerabilities: %s of %s libraries have known ones\n' "$found" "$count"
[ "$found" -eq 0 ]
