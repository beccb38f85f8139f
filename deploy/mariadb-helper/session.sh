# Serves one request that heliograph-mariadb-helper has validated. This shell leads its own process group.
#
#   bash session.sh SETTINGS_FILE VERB PORT [ARGUMENT...]
# shellcheck shell=bash
set -euo pipefail
umask 027
cd /
here="${0%/*}" settings="$1" verb="$2" port="$3"

# --- settings: override them in the settings file. Each function gets the server's port first. ------------------------
#
# The file is /etc/heliograph-mariadb-helper/settings.conf, and only root should be able to write it. Begin the names of
# your own variables and functions with site_. The helper's user must own the data directory.
#
# This example is for several servers on one host. Give each unit its own sudo rule, without wildcards, and a copy of
# mariadb.service.d/00-heliograph.conf.
#
#   stop_server() { sudo -n systemctl stop "mariadb@$1"; }
#   start_server() { sudo -n systemctl start "mariadb@$1"; }
#   data_directory() { echo "/var/lib/mysql-$1"; }
#   client_options() { printf '%s\n' --user=mysql "--socket=/run/mysqld/$1.sock"; }
#   server_program() { mariadbd "--defaults-group-suffix=.$1" "${@:2}"; }

# Stops the server, and keeps its supervisor from starting it. Must succeed for a stopped server.
stop_server() { sudo -n /usr/bin/systemctl stop mariadb; }

# Starts the server. Need not wait for it.
start_server() { sudo -n /usr/bin/systemctl start mariadb; }

data_directory() { echo /var/lib/mysql; }

# Prints the first options of mariadb and mariadb-backup, one per line.
client_options() { echo --user=mysql; }

# Runs mariadbd with the server's own options, followed by the remaining arguments.
server_program() { mariadbd "${@:2}"; }

# How long a server may take to stop or start after stop_server or start_server has returned.
wait_seconds=900

# --- for the donor and the recipient ----------------------------------------------------------------------------------

fail() {
  echo "$*" >&2
  exit 1
}

# --binary-mode turns off client commands such as "system". With --local-infile, a server could request files.
sql() {
  mariadb "${options[@]}" --binary-mode --local-infile=0 --connect-timeout=10 --batch --skip-column-names -e "$1" \
    </dev/null
}

# WHAT COMMAND...: shows the end of the command's output only if it fails.
attempt() {
  local output
  output="$("${@:2}" 2>&1 | tail -c 4000 | tail -n 20)" && return
  echo "$output" >&2
  fail "cannot $1: $(grep -i -m 1 error <<<"$output" || tail -n 1 <<<"$output")"
}

require_programs() {
  local program
  for program; do command -v "$program" >/dev/null || fail "cannot find $program: install it"; done
}

# Prints the release series, such as 10.11, of the version on standard input.
series() { sed -nE 's/(^|.*[^0-9])([0-9]+\.[0-9]+)\.[0-9]+(-[0-9]+)?-MariaDB.*/\2/p'; }

check_connection() {
  local row actual_port actual_data
  attempt "log in to the server" sql 'do 0'
  row="$(sql 'select @@version, @@server_id, @@port, @@datadir')"
  IFS=$'\t' read -r version server_id actual_port actual_data <<<"$row"
  [[ "$version" = *MariaDB* ]] || fail "the server is not MariaDB, but $version"
  [ "$actual_port" = "$port" ] || fail "client_options lead to the server with port $actual_port"
  [ "$actual_data" -ef "$data" ] || fail "the data directory is $actual_data, not $data: check data_directory"
}

gtid_history() { sql "select concat_ws(',', @@global.gtid_binlog_state, @@global.gtid_slave_pos)"; }

# Prints the size of the files in the data directory that pass the given tests of find. Files may vanish meanwhile.
bytes() {
  { find "$data" -type f "$@" -printf '%s\n' 2>/dev/null || true; } | awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}

# Prints the first path in the data directory, outside lost+found, that passes the given tests of find.
first_path() { find "$data" -name lost+found -prune -o \( "$@" \) -print -quit 2>/dev/null || true; }

# --- main -------------------------------------------------------------------------------------------------------------

# sshd does not signal a command when the client is gone, but closes its output.
(
  trap '' PIPE
  while sleep 0.5 2>&- && kill -0 $$ && echo >&2; do :; done
  kill -KILL -- -$$
) >/dev/null &
watchdog=$!

# Whatever fails, the exit code is $exit_code.
# shellcheck disable=SC2034 # the trap reads them
exit_code=69 status=0
trap 'status=$?; kill "$watchdog" || true; exit $((status ? exit_code : 0))' EXIT
trap 'exit 1' HUP INT PIPE TERM

. "$here/donor.sh"
. "$here/preflight.sh"
. "$here/restore.sh"
. "$here/recipient.sh"
# shellcheck source=/dev/null
[ ! -e "$settings" ] || . "$settings"

ulimit -S -n hard # mariadb-backup keeps every tablespace open
mapfile -t options < <(client_options "$port")
data="$(data_directory "$port")"
[[ "$data" = /* && -d "$data" && -r "$data" ]] || fail "cannot read the data directory '$data': check data_directory"
data="$(realpath "$data")"
# The owner could redirect the writes of any other user, such as root, with symbolic links.
[ -O "$data" ] || fail "the helper must run as $(stat -c %U "$data"), the owner of $data, not as $(id -un)"

case "$verb" in
  check-donor) check_donor ;;
  send-backup) send_backup ;;
  rebuild) rebuild "${@:4}" ;;
esac
