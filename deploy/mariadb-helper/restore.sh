# Turns the donor's stream into the recipient's data directory. The donor, or the node between them, may be hostile.
# shellcheck shell=bash disable=SC2154 # session.sh sources this file, and sets the variables

# Removes the server's files, except for the staging directory and what the operator or the package has put there.
erase() {
  local name path
  for path in "$binary_log" "$relay_log"; do
    [ -z "$path" ] || printf '%s\0' "$path".[0-9][0-9][0-9][0-9][0-9][0-9]* "$path".{index,state} | xargs -0 rm -f
  done
  for name in log-bin-index relay-log-index master-info-file relay-log-info-file; do
    path="$(path_option "$name")"
    [ -z "$path" ] || rm -f "$path" "$path.index"
  done
  find "$data" -mindepth 1 -maxdepth 1 ! -name "${staging##*/}" ! -name lost+found ! -name '*.pem' ! -name '*.err' \
    ! -name 'server_audit.log*' ! -name my.cnf ! -name 'debian-*.flag' ! \( -type f -name '*_upgrade_info' \) \
    -exec rm -rf --one-file-system {} +
}

unpack() { perl "$here/filter-stream.pl" "$1" | mbstream -x -C "$staging"; }

# BYTES: unpacks standard input, and sets position and state.
receive_backup() {
  local path
  attempt "unpack the backup" unpack "$1" 3>&1
  [ -s "$staging/heliograph-gtids" ] || fail "the backup is incomplete"
  if ! { read -r position && read -r state; } < <(head -c 64K "$staging/heliograph-gtids") ||
    [[ ! "$position,$state," =~ ^(([0-9]+-[0-9]+-[0-9]+)?,)+$ ]]; then
    fail "the backup has invalid GTIDs"
  fi
  # Not on the list: *.isl, which links to a tablespace elsewhere. The last three record DDL during the backup.
  path="$(find "$staging" -mindepth 2 -regextype posix-extended ! -path '*/#rocksdb/*' \
    ! -regex '.*\.(opt|frm|par|TR[GN]|ibd|M[AY][DI]|MRG|AR[MZ]|CS[MV]|new|del|ren)' -printf %P -quit)"
  [ -z "$path" ] || fail "the backup has $path, which is not the file of a table"
  # --prepare moves a tablespace to the path in such a file
  path="$(find "$staging" -name '*.ren' \( -size +1 -o -exec grep -qaE '^[/~]|\.\.' {} \; \) -printf %P -quit)"
  [ -z "$path" ] || fail "the backup has an invalid path in $path"
}

# Whether a value of innodb_data_file_path has only plain names. install_backup relies on their prefix.
is_plain_tablespace() { [[ "$1;" =~ ^(ibdata[A-Za-z0-9_]*(:[A-Za-z0-9]+)+\;)+$ ]]; }

# Prints the InnoDB settings that --prepare needs from the donor's option file, which is on standard input.
donor_options() {
  local name value
  while IFS='=' read -r name value; do
    case "$name" in
      innodb_page_size | innodb_log_file_size | innodb_undo_tablespaces) [[ "$value" =~ ^[0-9]{1,18}$ ]] ;;
      innodb_checksum_algorithm) [[ "$value" =~ ^(strict_)?(full_)?crc32$ ]] ;;
      innodb_data_file_path) is_plain_tablespace "$value" ;;
      *) continue ;;
    esac || fail "the backup has an invalid $name"
    echo "$name=$value"
  done
}

# Prints the options that load the recipient's own plugins for compression and encryption.
plugin_options() {
  local name value plugins
  plugins="$(sed -nE 's/^provider-([a-z0-9]+) +(ON|FORCE.*)$/provider_\1/p' <<<"$configuration" | tr '\n' ';')"
  if [ -n "$(option file-key-management-filename)" ]; then
    plugins+=file_key_management
    sed -n '/(No default value)/d; /^file-key-management-/p' <<<"$configuration" | while read -r name value; do
      value="${value//\\/\\\\}"
      [ -z "$value" ] || echo "$name=\"${value//\"/\\\"}\""
    done
  fi
  [ -z "$plugins" ] || printf '%s\n' "plugin_dir=$(option plugin-dir)" "plugin_load=${plugins%;}"
}

# Makes a replica of the copy. With --bootstrap, the server accepts no connections and runs no events.
prepare_backup() {
  local gtid innodb row=0 file="$staging/backup-my.cnf"
  # --prepare reads this file even with --no-defaults, and loads the libraries that it names
  innodb="$(head -c 64K "$file" | donor_options)"
  printf '%s\n' '[mysqld]' "$innodb" "$(plugin_options)" >"$file"
  attempt "prepare the backup" mariadb-backup --prepare --target-dir="$staging"
  {
    echo "update mysql.event set status = 'SLAVESIDE_DISABLED', created = created where status = 'ENABLED';"
    echo "delete from mysql.gtid_slave_pos;"
    for gtid in ${position//,/ }; do
      echo "insert into mysql.gtid_slave_pos (sub_id, domain_id, server_id, seq_no) values ($((++row)), ${gtid//-/,});"
    done
    echo "commit;"
  } | attempt "set the GTID position" server_program "$port" --bootstrap --secure-file-priv="$staging" \
    --{datadir,innodb-data-home-dir,innodb-log-group-home-dir,innodb-undo-directory,aria-log-dir-path}="$staging" \
    --skip-{log-bin,log-error,ssl,read-only,innodb-buffer-pool-load-at-startup} --innodb-buffer-pool-size=64M
}

install_backup() {
  erase # again: an attempt to start the server leaves files
  find "$staging" -type d -exec sync {} +
  # Only schemas and the engines' files: my.cnf, master.info or .ssh would configure the server or its user.
  find "$staging" -mindepth 1 -maxdepth 1 -regextype posix-extended \( \
    -type d ! -name '*.*' ! -name mysql ! -name lost+found -o \
    -type f -regex '.*/(ibdata\w*|ib_logfile0|undo[0-9]+|aria_log_control|aria_log\.[0-9]+)' \
    \) -exec mv -t "$data" {} +
  mkdir -p "${binary_log%/*}" ${relay_log:+"${relay_log%/*}"}
  # a server without binary logs takes its gtid_binlog_state from this file
  printf %s "${state:+$state,}" | tr , '\n' >"$binary_log.state"
  sync "$binary_log.state" "${binary_log%/*}" "$data"
  mv -T "$staging/mysql" "$data/mysql"
  rm -rf "$staging"
  sync "$data"
}
