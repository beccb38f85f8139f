# Variables and functions for the test scripts. No script that is shipped may source this file.
# shellcheck shell=bash disable=SC2034

here="$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)" # integration-tests
root="$(dirname "$here")"
fail_status=1

# Prints an error after the script's name, and exits with fail_status.
fail() {
  printf '%s: %s\n' "$(basename "$0" .sh)" "$*" >&2
  exit "$fail_status"
}

# Prints the comment at the top of the script, and exits.
show_help() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0"
  exit 0
}
