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
    cat >"$work/db$i/run" <<RUN
export TMPDIR=.
[ -d data ] || $(quoted "$install_db" --no-defaults --datadir=./data --auth-root-socket-user="$user" --skip-test-db \
      --skip-name-resolve --innodb-log-file-size=8M) || exit
exec $(quoted "$mariadbd" --defaults-file=./mariadb.cnf --datadir=./data --socket=socket --user="$user" \
      --bind-address=127.0.0.1 --port="$port" --server-id="$i")
RUN
    quoted exec env -u MYSQL_PWD "$mariadb" --no-defaults --host=localhost --protocol=socket --socket=data/socket \
      --user="$user" >"$work/db$i/client"
    echo '"$@"' >>"$work/db$i/client"
    demo start "db$i"
  done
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
  for i in 2 3; do
    demo sql "db$i" <<SQL
change master to master_host = '127.0.0.1', master_port = ${address[1]#*:}, master_user = 'replication',
  master_password = '$password', master_use_gtid = slave_pos;
start slave;
SQL
  done
}

is_ready() { heliograph cluster show orders | grep 'failover readiness: ready'; }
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
  say '$ heliograph doctor orders --sql | demo sql db1 --binary-mode'
  heliograph doctor orders --sql | demo sql db1 --binary-mode
  say '$ heliograph cluster configure orders --auto-failover'
  await "automatic failover" heliograph cluster configure orders --auto-failover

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
  local name=db1
  [ "$master" = "${address[1]}" ] || name=db3
  cat <<TEXT
    heliograph history orders --verbose   # the timeline of the failover
    demo start db2                        # the old master rejoins as a replica
    heliograph acknowledge orders         # end the cooldown, which blocks the next automatic failover for an hour
    heliograph cluster show orders        # repeat until the failover readiness is "ready"
    demo freeze $name                       # the master hangs; this terminal shows when writes continue
    demo thaw $name                         # it is fenced; with an unacknowledged last row, it cannot rejoin
    demo kill dc3                         # a node crashes; demo start dc3 brings it back
    heliograph status                     # what is wrong, and what to do
    demo verify                           # count the missing rows again
TEXT
}

# Follows the first suggestions, and proves that the check for missing rows can fail.
check_more() {
  local i
  run demo start db2
  lines=1 run heliograph acknowledge orders
  await "failover readiness after the rejoin of db2" is_ready
  for i in 1 3; do
    [ "$master" != "${address[i]}" ] ||
      demo sql "db$i" -e "delete from shop.orders where id = $(head -n 1 "$work/application/acknowledged")"
  done
  if demo verify >"$work/output" || ! grep -q ' 1 missing' "$work/output"; then
    fail "demo verify has missed a deleted row: $(cat "$work/output")"
  fi
}
