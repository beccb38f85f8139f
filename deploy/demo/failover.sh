# The story of quickstart.sh --with-mariadb.
# shellcheck shell=bash disable=SC2154 # quickstart.sh sets the variables

# Prints the path of a MariaDB program. The server is usually outside a user's PATH.
find_mariadb() {
  PATH="$PATH:/usr/sbin:/usr/libexec:/usr/local/sbin:/usr/local/mysql/bin" command -v "$1" ||
    fail "--with-mariadb needs $1: install the package mariadb-server, for example with: sudo apt-get install mariadb-server"
}
mariadbd="$(find_mariadb mariadbd)"
mariadb="$(find_mariadb mariadb)"
install_db="$(find_mariadb mariadb-install-db)"
[[ "$("$mariadbd" --no-defaults --version)" =~ Ver\ ([0-9]+)\.([0-9]+) ]] || fail "$mariadbd does not print its version"
[ $((BASH_REMATCH[1] * 100 + BASH_REMATCH[2])) -ge 1010 ] ||
  fail "--with-mariadb needs MariaDB 10.10 or newer, but $mariadbd is ${BASH_REMATCH[1]}.${BASH_REMATCH[2]}"

declare -a address=()

can_rebuild() { type -P mariadb-backup mariadb-binlog mbstream flock setsid findmnt perl >/dev/null; }

# Starts three empty servers. Only this user can administer them, through sockets in the private directory.
prepare() {
  local i user
  user="$(id -un)"
  for i in 1 2 3; do
    choose_port $((3310 + i))
    address[i]="127.0.0.1:$port"
    mkdir "$work/db$i"
    cp "$here/demo/mariadb.cnf" "$work/db$i"
    # Relative paths, because mariadb-install-db fails on spaces, and the path of a socket is limited to about 100 bytes.
    # Only the option file has an absolute path: INSTALL SONAME reads it again, from the data directory.
    cat >"$work/db$i/run" <<RUN
export TMPDIR=.
[ -d data ] || $(quoted "$install_db" --no-defaults --datadir=./data --auth-root-socket-user="$user" --skip-test-db \
      --skip-name-resolve --innodb-log-file-size=8M) || exit
exec $(quoted "$mariadbd") --defaults-file="\$PWD/mariadb.cnf" $(quoted --datadir=./data --socket=socket --user="$user" \
      --bind-address=127.0.0.1 --port="$port" --server-id="$i") "\$@"
RUN
    quoted exec env -u MYSQL_PWD "$mariadb" --no-defaults --host=localhost --protocol=socket --socket=data/socket \
      --user="$user" >"$work/db$i/client"
    echo '"$@"' >>"$work/db$i/client"
    demo start "db$i"
  done
  ! can_rebuild || install_hooks
}

# Links to the shipped hooks, and the settings of the backup hook. A local shell takes the place of ssh, and demo that of systemctl.
install_hooks() {
  local directory="$work/hooks"
  mkdir "$directory"
  hook_password="$(new_password)"
  printf '[client]\nuser = rebuild\npassword = %s\n' "$hook_password" >"$directory/client.cnf"
  ln -s "$(program_home)/bin"/heliograph-{save-errant,mariadb-backup} "$directory"
  configure_helper "$directory"
  cat >"$work/hooks.yaml" <<YAML

hooks:
  pre-rebuild: ../hooks/heliograph-save-errant
  rebuild: ../hooks/heliograph-mariadb-backup
YAML
}

# Writes the settings of heliograph-mariadb-backup and of its helper into the directory $1.
configure_helper() {
  local helper
  helper="$(program_home)/mariadb-helper/heliograph-mariadb-helper"
  echo "remote() { SSH_ORIGINAL_COMMAND=\$3 $(quoted "$helper" "$1/helper.conf"); }" >"$1/heliograph-mariadb-backup.conf"
  {
    printf 'PATH=%q site_work=%q site_demo=%q\n' "$PATH:${mariadb%/*}" "$work" "$here/demo/demo"
    echo "site_names=([${address[1]#*:}]=db1 [${address[2]#*:}]=db2 [${address[3]#*:}]=db3)"
    cat <<'SETTINGS'
site_demo() { DEMO_DIRECTORY="$site_work" bash "$site_demo" "$1" "${site_names[$2]}"; }
client_options() { printf '%s\n' "--defaults-file=$site_work/hooks/client.cnf" --host=127.0.0.1 "--port=$1"; }
stop_server() { ! site_demo is-running "$1" || site_demo kill "$1"; }
start_server() { site_demo start "$1"; }
data_directory() { echo "$site_work/${site_names[$1]}/data"; }
server_program() (cd "$site_work/${site_names[$1]}" && bash run --datadir="$PWD/data" "${@:2}")
SETTINGS
  } >"$1/helper.conf"
}

new_password() { od -An -N12 -tx1 /dev/urandom | tr -d ' \n'; }

# A plain asynchronous cluster, as it would exist before Heliograph.
start_replication() {
  local i password
  for i in 1 2 3; do await "db$i" demo sql "db$i" -e 'select 1'; done
  password="$(new_password)"
  new_password >"$work/application/password"
  demo sql db1 <<SQL
set global read_only = 0;
grant replication slave on *.* to replication@'127.0.0.1' identified by '$password';
create database shop;
create table shop.orders (id bigint primary key);
grant select, insert on shop.* to application@'127.0.0.1' identified by '$(cat "$work/application/password")';
SQL
  ! can_rebuild || demo sql db1 <<SQL
grant reload, process, binlog monitor on *.* to rebuild@'127.0.0.1' identified by '$hook_password';
SQL
  for i in 2 3; do
    demo sql "db$i" <<SQL
change master to master_host = '127.0.0.1', master_port = ${address[1]#*:}, master_user = 'replication',
  master_password = '$password', master_use_gtid = slave_pos;
start slave;
SQL
  done
}

is_ready() { heliograph cluster show orders | grep 'failover readiness: ready'; }
# A crashed master can have a row that no replica has received. It then returns only by a rebuild.
has_settled() { heliograph status --check || { ! can_rebuild && heliograph cluster show orders | grep errant-transactions; }; }
writes_to() { grep "go to $1\$" "$work/application/log" | tail -n 1; }
has_written() { [ "$(wc -l <"$work/application/acknowledged")" -ge "$1" ]; }

# Waits until the application writes to the server $1, and prints what it has measured.
show_application() {
  await "the application to write to $1" writes_to "$1"
  say "    application: $(cat "$work/output")"
  await "more writes" has_written $(($(wc -l <"$work/application/acknowledged") + 25))
}

has_failed_over() {
  master="$(demo store dc1)"
  [ -n "$master" ] && [ "$master" != "${address[2]}" ]
}

tell() {
  step "Three MariaDB servers: db1 is the master, db2 and db3 replicate from it"
  start_replication
  lines=1 run heliograph cluster add orders "${address[1]}@dc1" --server "${address[2]}@dc2" --server "${address[3]}@dc3"
  local generate=(heliograph generate sql orders)
  ! can_rebuild || generate+=(--rebuild)
  say "\$ ${generate[*]} | demo sql db1 --binary-mode"
  "${generate[@]}" | demo sql db1 --binary-mode
  say '$ heliograph cluster configure orders --auto-failover'
  await "automatic failover" heliograph cluster configure orders --auto-failover
  ! can_rebuild || lines=1 run heliograph cluster configure orders --auto-rebuild

  step "An application reads the master from the key mysql/master/orders in dc1's store, and inserts rows"
  echo 'exec bash java ../dc1/data/heliograph.db write .' >"$work/application/run"
  demo start application
  show_application "${address[1]}"

  step "A planned switchover to db2"
  await "a switchover without blockers" heliograph switchover orders --candidate "${address[2]}" --dry-run
  run heliograph switchover orders --candidate "${address[2]}"
  show_application "${address[2]}"

  step "The master crashes: kill -9"
  await "failover readiness" is_ready
  say "    $(cat "$work/output")"
  run demo kill db2
  await "the failover" has_failed_over
  show_application "$master"

  step "Is every acknowledged row on the new master?"
  run demo verify
}

suggest() {
  local name=db1 fate="it cannot rejoin"
  ! can_rebuild || fate="it is rebuilt automatically"
  [ "$master" = "${address[1]}" ] || name=db3
  cat <<TEXT
    heliograph history orders --timeline   # the timeline of the failover
    demo start db2                        # the old master rejoins; with an unreplicated last row, $fate
    heliograph acknowledge orders         # end the cooldown, which blocks the next automatic failover for five minutes
    heliograph cluster show orders        # repeat until the failover readiness is "ready"
    demo freeze $name                       # the master hangs; this terminal shows when writes continue
    demo thaw $name                         # it is fenced; with an unreplicated last row, $fate
    demo kill dc3                         # a node crashes; demo start dc3 brings it back
    heliograph status                     # what is wrong, and what to do
    demo verify                           # count the missing rows again
TEXT
  if ! can_rebuild; then
    printf '\nTo try a rebuild, install mariadb-backup, and start the quickstart again.\n'
    return
  fi
  # the steps above freeze this server, so it is a replica afterwards
  cat <<TEXT

A failure that needs a rebuild, once $name is a replica:

    demo sql $name -e 'delete from shop.orders'   # an administrator is on the wrong server
    heliograph rebuild orders $master    # saves that errant transaction, and replaces $name's data with a copy
TEXT
}

check_rebuild() {
  local first
  first="$(head -n 1 "$work/application/acknowledged")"
  step "A failure that needs a rebuild"
  run demo sql db2 -e 'delete from shop.orders'
  run heliograph rebuild orders "${address[2]}" --yes
  grep -qr 'delete from shop.orders' "$work"/dc?/data/errant || fail "the errant transaction of db2 was not saved"
  [ "$(demo sql db2 -Ne "select id from shop.orders where id = $first")" = "$first" ] || fail "db2 lacks a row after its rebuild"
  await "failover readiness after the rebuild of db2" is_ready
}

# Follows the first suggestions and the rebuild, and proves that the check for missing rows can fail.
check_more() {
  local i
  run demo start db2
  lines=1 run heliograph acknowledge orders
  await "the rejoin or rebuild of db2" has_settled
  await "failover readiness after the return of db2" is_ready
  ! can_rebuild || check_rebuild
  for i in 1 3; do
    [ "$master" != "${address[i]}" ] ||
      demo sql "db$i" -e "delete from shop.orders where id = $(head -n 1 "$work/application/acknowledged")"
  done
  if demo verify >"$work/output" || ! grep -q ' 1 missing' "$work/output"; then
    fail "demo verify has missed a deleted row: $(cat "$work/output")"
  fi
}
