# The requests check-donor and send-backup.
# shellcheck shell=bash disable=SC2154 # session.sh sources this file, and sets the variables

check_donor() {
  local path size
  require_programs mariadb mariadb-backup mbstream
  check_connection
  [ "$(mariadb-backup --version 2>&1 | series)" = "$(series <<<"$version")" ] ||
    fail "mariadb-backup does not match $version"
  # this waits for another backup, such as that of the previous leader
  attempt "back up the server, which needs RELOAD, PROCESS, BINLOG MONITOR and a binary log" sql '
    set lock_wait_timeout = 86400; backup stage start; backup stage end; show engine innodb mutex; show binary logs'
  path="$(first_path \( -type d -o -name db.frm \) ! -readable)"
  [ -z "$path" ] || fail "cannot read $path as $(id -un)"
  [ -z "$(first_path -name '*.isl')" ] || fail "it has tables with a DATA DIRECTORY, which this hook cannot restore"
  size="$(bytes ! -name '*.[0-9][0-9][0-9][0-9][0-9][0-9]*' ! -name 'ib_logfile*' ! -name 'ibtmp*')"
  echo "donor: $server_id $(series <<<"$version") $size"
}

# POSITIONS BEFORE AFTER: prints the backup's gtid_slave_pos and gtid_binlog_state, from the donor's history before
# and after the backup.
gtids_of_backup() {
  awk -v positions="$1" -v before="$2" -v after="$3" '
    function add(list, is_bounded,   gtids, i, p) {
      for (i = split(list, gtids, ","); i > 0; i--)
        if (split(gtids[i], p, "-") == 3 && p[1] in last && (!is_bounded || p[3] + 0 <= last[p[1]]) &&
            p[3] + 0 > highest[p[1], p[2]] + 0) {
          highest[p[1], p[2]] = p[3]
          state[p[1], p[2]] = gtids[i]
        }
    }
    BEGIN {
      for (i = split(positions, all, ","); i > 0; i--)
        if (split(all[i], p, "-") == 3 && p[3] + 0 >= last[p[1]] + 0) {
          last[p[1]] = p[3] + 0
          at[p[1]] = all[i]
          by[p[1]] = p[2]
        }
      add(before, 0)
      add(after, 1)
      for (domain in at) { position = position "," at[domain]; delete state[domain, by[domain]] }
      for (origin in state) earlier = earlier "," state[origin]
      # the last GTID of a domain in the state is its gtid_binlog_pos
      print substr(position, 2) "\n" substr(earlier position, 2)
    }'
}

# Copies its input through a deleted file, and fails if the reader stalls: the backup may be blocking commits.
forward() {
  exec 7>chunk && rm chunk || return
  while head -c 8M >/dev/fd/7; do
    [ -s /dev/fd/7 ] || return 0
    timeout --foreground 30 cat /dev/fd/7 || fail "error: the leader or the recipient has stopped reading the backup"
  done
  return 1
}

stream_backup() {
  mariadb-backup "${options[@]}" --backup --stream=xbstream --databases-exclude=lost+found --datadir="$data" \
    --target-dir="$PWD" --extra-lsndir="$PWD" | forward >&3
}

# Writes the backup to standard output. Its last file, heliograph-gtids, also proves that it is complete.
send_backup() (
  check_connection
  scratch="$(mktemp -d)"
  trap 'rm -rf "$scratch"' EXIT
  cd "$scratch" || exit
  before="$(gtid_history)"
  attempt "back up the server" stream_backup 3>&1
  after="$(gtid_history)"
  pattern="binlog_pos = filename '([A-Za-z0-9_./-]+)', position '([0-9]+)'(, GTID of the last change '([^']*)')?"
  [[ "$(cat ./*backup_info)" =~ $pattern ]] || fail "the backup has no binary log position with a plain file name"
  # The backup has gtid_current_pos, which a replica updates only after a commit. The binary log is exact, if it
  # has replicated transactions.
  logged="$(sql "select binlog_gtid_pos('${BASH_REMATCH[1]}', ${BASH_REMATCH[2]})")"
  [ "$logged" != NULL ] || fail "the server has purged ${BASH_REMATCH[1]}, which has the backup's position"
  gtids_of_backup "$logged,${BASH_REMATCH[4]}" "$before" "$after" >heliograph-gtids
  mbstream -c heliograph-gtids
)
