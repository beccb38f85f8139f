# What the recipient checks before it stops its server.
# shellcheck shell=bash disable=SC2154 # session.sh sources this file, and sets the variables

# Prints the value that the server's option $1 has at its next start.
option() { sed -n "/(No default value)/d; s/^$1  *//p" <<<"$configuration"; }

# The same as an absolute path; nothing if the option has no value.
path_option() {
  local value
  value="$(option "$1")"
  [ -z "$value" ] || (cd "$data" && realpath -m -s -- "$value")
}

# The same without an extension, which MariaDB drops from the name of a log.
log_option() { path_option "$1" | sed 's,\.[^/.]*$,,'; }

# DONOR_ID DONOR_SERIES
check_configuration() {
  local name path
  attempt "run mariadbd" server_program "$port" --version
  [ "$(server_program "$port" --version | series) $(mariadb-backup --version 2>&1 | series)" = "$2 $2" ] ||
    fail "mariadbd and mariadb-backup must be MariaDB $2, like the donor"
  # --help omits the options of a plugin that only the table mysql.plugin names
  configuration="$(server_program "$port" --plugin-load-add=file_key_management --help --verbose 2>/dev/null |
    sed '1,/^-----/d')" || fail "cannot read the server's options: run mariadbd --help --verbose as $(id -un)"
  [ "$(option port)" = "$port" ] || fail "server_program has the options of the server with port $(option port)"
  [ "$(option datadir)" -ef "$data" ] || fail "the data directory is $(option datadir), not $data: check data_directory"
  [ "$(option server-id)" != "$1" ] || fail "the server is the donor, or has the same server_id, $1"
  [[ ! "$(option read-only)" =~ ^(FALSE|OFF|)$ ]] ||
    fail "the server would start writable: set read_only = 1 in its option file"
  [ -n "$(log_option log-bin)" ] || fail "the server has no binary log: set log_bin in its option file"
  for name in innodb-data-home-dir innodb-log-group-home-dir innodb-undo-directory aria-log-dir-path; do
    path="$(path_option "$name")"
    [ "${path:-$data}" -ef "$data" ] || fail "$name is $path, but this hook restores only into the data directory"
  done
  is_plain_tablespace "$(option innodb-data-file-path)" || fail "innodb-data-file-path must name files such as ibdata1"
  for name in {aws,hashicorp}-key-management; do
    [[ "$(option "$name")" =~ ^(OFF|)$ ]] || fail "the server uses $name, but this hook knows only file-key-management"
  done
}

# DIRECTORY PATH: whether the path, or a symbolic link on its way, uses an entry of the data directory. A relative path
# starts in DIRECTORY.
passes_through_data() {
  local at="$1" name names
  [[ "$2" != /* ]] || at=/
  IFS=/ read -r -a names <<<"$2"
  for name in "${names[@]}"; do
    if [[ "$at" -ef "$data" && ! "$name" =~ ^\.{0,2}$ ]]; then return 0; fi
    # -e is false for a loop of links
    if [[ -L "$at/$name" && -e "$at/$name" ]] && passes_through_data "$at" "$(readlink "$at/$name")"; then return 0; fi
    at+="/$name"
  done
  # a bind mount leads there without a link
  [ -n "$(first_path -samefile "$(realpath -m "$at")")" ]
}

# The rebuild would erase these files, and the donor could supply their successors.
check_configured_files() {
  local name path
  for name in file-key-management-{filename,filekey} des-key-file ssl-{key,cert,ca,capath,crl,crlpath} \
    gssapi-keytab-path init-file plugin-dir; do
    path="$(option "$name")"
    if [ "$name" = file-key-management-filekey ]; then
      [[ "$path" = FILE:* ]] || continue # the password itself
      path="${path#FILE:}"
    fi
    if [ -n "$path" ] && passes_through_data "$data" "$path"; then
      fail "the rebuild would erase $path, the server's $name: move it out of $data"
    fi
    # the copy is prepared in another directory
    [[ "$name" != file-key-* || "${path:-/}" = /* ]] || fail "$name must be an absolute path, not $path"
  done
}

# BYTES: checks that the data directory holds only this server, can be emptied, and has room for the copy.
check_data_directory() {
  local mounts path
  # device numbers would miss a bind mount of the same file system
  mounts="$(findmnt --raw --noheadings --output TARGET)" || fail "cannot list the mount points"
  while read -r path; do
    printf -v path %b "$path"
    [[ "$path" != "$data"/* ]] || fail "the rebuild would erase the mount point $path: mount it outside $data"
  done <<<"$mounts"
  path="$(first_path -type d ! \( -readable -writable -executable \))"
  [ -z "$path" ] || fail "cannot erase $path as $(id -un): move it out of $data"
  path="$(find "$data" -mindepth 2 -name ibdata1 ! -path "*/${staging##*/}/*" -print -quit 2>/dev/null || true)"
  [ -z "$path" ] || fail "the rebuild would erase $path of another server or a backup: move it out of $data"
  for path in "${binary_log%/*}" "${relay_log%/*}"; do
    [[ -z "$path" || -w "$path" || "$path" = "$data"/* ]] || fail "cannot replace the logs in $path as $(id -un)"
  done
  [ $(($(df -B1 --output=avail "$data" | tail -n 1) + $(bytes))) -gt "$1" ] || fail "$data has no room for $1 bytes"
}
