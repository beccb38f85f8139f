# The request rebuild: stops the server unless it has changed, replaces its data, and starts it.
# shellcheck shell=bash disable=SC2154,SC2034 # the files that session.sh sources share their variables

# Also true for a server that hangs, starts or stops.
is_running() {
  local process name pid=
  { read -r pid <"$pid_file"; } 2>/dev/null || true
  for process in /proc/[0-9]*; do
    # the working directory of a server with capabilities is hidden, even from its own user
    if [[ "$process/cwd" -ef "$data" || ("$process" = "/proc/$pid" && ! -e "$process/cwd") ]]; then
      { read -r name <"$process/stat"; } 2>/dev/null || continue
      [[ ! "$name" =~ \((mariadbd|mysqld)\)\ [^Z] ]] || return 0
    fi
  done
  # During crash recovery, there is no pid file yet, but the server has locked this file.
  perl -MFcntl -e 'open F, "<", shift and fcntl F, F_GETLK, $lock = pack "s x62", F_WRLCK or exit 1;
    exit(F_UNLCK == unpack "s", $lock)' "$data/aria_log_control"
}

fail_as_changed() {
  exit_code=75
  fail "the server $*; nothing was erased"
}

# Prints the first of the GTIDs on standard input that the leader does not expect.
unexpected_gtid() {
  tr , '\n' | awk -F - -v set="$expected_gtids" '
    NF == 3 && !found {
      for (i = split(set, origins, ","); i > 0; i--)
        for (j = split(origins[i], ranges, ":"); j > 1; j--) {
          n = split(ranges[j], ends, "-")
          if (ranges[1] == $1 "-" $2 && ends[1] + 0 <= $3 + 0 && $3 + 0 <= ends[n] + 0) next
        }
      print
      found = 1
    }'
}

# LOG POSITION: prints at least the last GTID of each origin that the stopped server has logged since then.
final_gtids() {
  local log start="$2"
  # only a clean shutdown leaves this file
  if [ -s "$binary_log.state" ]; then cat "$binary_log.state" && return; fi
  [ -e "$binary_log.${1##*.}" ] || return
  for log in "$binary_log".*[0-9]; do
    [ "${log##*.}" -ge "${1##*.}" ] || continue
    mariadb-binlog --no-defaults --loose-skip-gtid-strict-mode --start-position="$start" "$log" |
      sed -nE 's/^#[0-9].*\tGTID ([0-9-]+).*/\1/p' || return
    start=4
  done
}

stop_and_wait() {
  attempt "stop the server" stop_server "$port" </dev/null
  SECONDS=0
  while is_running; do
    [ "$SECONDS" -lt "$wait_seconds" ] || fail "the server did not stop in $wait_seconds s"
    sleep 0.1
  done
}

start_and_wait() {
  local output
  output="$(mktemp)"
  exec 8>>"$output"
  rm "$output"
  # the server must inherit neither the lock nor the connection to the leader
  (exec 9<&- </dev/null >&8 2>&1 8>&- && start_server "$port") || fail "cannot start the server: $(tail -n 1 /dev/fd/8)"
  SECONDS=0
  until output="$(sql 'do 0' 2>&1)"; do
    [[ "$SECONDS" -lt "$wait_seconds" && "$output" != *'Access denied'* ]] ||
      fail "cannot log in to the server after its start: $output"
    [ "$SECONDS" -lt 60 ] || is_running || fail "the server did not start: see its error log"
    sleep 0.1
  done
}

stop_if_unchanged() {
  local gtid end log position
  if [ "$expected_state" = stopped ]; then
    if is_running || sql 'do 0' 2>/dev/null; then fail_as_changed "is running"; fi
    stop_and_wait
    return
  fi
  is_running || fail_as_changed "is stopped"
  check_connection
  end="$(sql 'show master status')"
  read -r log position _ <<<"$end"
  [[ -z "$end" || "${log##*.} $position" =~ ^[0-9]+\ [0-9]+$ ]] ||
    fail "the server reports an invalid binary log position"
  [[ "$(sql 'select @@global.read_only')" =~ ^(1|ON|NO_LOCK.*)$ ]] || fail_as_changed "is writable"
  gtid="$(gtid_history | unexpected_gtid)"
  [ -z "$gtid" ] || fail_as_changed "has the new transaction $gtid"
  stop_and_wait
  # Privileged clients write in spite of read_only, and a shutdown releases any lock that could hold them back.
  # So look again.
  if ! gtid="$(final_gtids "$log" "$position" | unexpected_gtid)"; then
    start_and_wait
    fail "cannot read the last transactions in $binary_log.*; the server was restarted, and nothing was erased"
  elif [ -n "$gtid" ]; then
    start_and_wait
    fail_as_changed "committed $gtid while it was stopping, and was restarted"
  fi
}

sorted() { tr , '\n' <<<"$1" | sort; }

# STATE DONOR_ID DONOR_SERIES BYTES GTIDS
rebuild() {
  local actual reply
  expected_state="$1" expected_gtids="$5" staging="$data/.heliograph-rebuild"
  require_programs mariadb mariadb-backup mariadb-binlog mbstream flock findmnt perl
  # Every child inherits the lock, so it is free only when the last of them has ended.
  exec 9<"$data"
  flock -n 9 || { echo "waiting for another rebuild of the server" && flock 9; }
  check_configuration "$2" "$3"
  pid_file="$(path_option pid-file)" binary_log="$(log_option log-bin)" relay_log="$(log_option relay-log)"
  check_configured_files
  check_data_directory "$4"
  # only a hook that is still alive replies
  echo @ready
  if ! read -r -n 1 -t 60 reply || [ -n "$reply" ]; then fail "the leader has not confirmed the rebuild"; fi
  stop_if_unchanged

  echo "progress: 0 $4"
  exit_code=1
  # MariaDB does not start without the schema mysql, which therefore goes first and comes back last, each in one rename.
  rm -rf "$staging"
  [ ! -e "$data/mysql" ] || mv -T "$data/mysql" "$staging"
  sync "$data"
  rm -rf "$staging"
  erase
  mkdir -m 700 "$staging"
  echo @send
  receive_backup "$4"
  prepare_backup
  ! is_running || fail "the server was started during its rebuild: stop_server must also stop its supervisor"
  install_backup

  start_and_wait
  actual="$(sql 'select @@global.gtid_slave_pos')"
  [ "$(sorted "$actual")" = "$(sorted "$position")" ] ||
    fail "the server started with gtid_slave_pos '$actual' instead of '$position'"
  actual="$(sql 'select @@global.gtid_binlog_state')"
  [ "$(sorted "$actual")" = "$(sorted "$state")" ] ||
    fail "the server started with gtid_binlog_state '$actual' instead of '$state'"
  if [[ "$(sql 'select @@global.read_only')" =~ ^(0|OFF)$ ]]; then
    stop_and_wait
    fail "the server started writable: start_server must use the options of server_program"
  fi
  echo "rebuilt the server at position '$position'"
}
