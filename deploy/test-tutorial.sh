#!/usr/bin/env bash
# Follows docs/tutorial/automatic-failover.md on six copies of this machine, with systemd, sshd and sudo, and checks the result.
#
#   deploy/test-tutorial.sh PACKAGE [MYSQL]
#
#   PACKAGE  the result of the tutorial's first code block, which builds it; all other blocks are run as they are
#   MYSQL    a directory with bin/mysqld, such as integration-tests/.servers/mysql-8.4; without it, this machine's MariaDB
#
# Needs root, Debian's systemd and mariadb-server, ip, nft and overlayfs. The copies reach only each other.
set -euo pipefail

root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
package="$(readlink -f "$1")"
mysql="${2:+$(readlink -f "$2")}"
page="$root/docs/tutorial/automatic-failover.md"
machines=(node1 node2 node3 db1 db2 db3)
prefix="tutorial-$$"
work="$(mktemp -d)"
# shellcheck source=integration-tests/namespaces.sh
. "$root/integration-tests/namespaces.sh"
# shellcheck source=deploy/machines.sh
. "$root/deploy/machines.sh"

fail() {
  printf 'tutorial test: %s\n' "$*" >&2
  exit 1
}

finish() {
  local status=$?
  trap - EXIT
  if [ "$status" -ne 0 ]; then
    tail -n 10 "$work"/{base,await,db?}.log >&2 || true
    tail -n 100 "$work/tutorial.log" >&2 || true
    [ -z "${init_pid[node1]:-}" ] || on node1 journalctl --no-pager -o cat -n 30 -u heliograph >&2 || true
  fi
  remove_machines
  remove_namespaces || true
  exit "$status"
}
trap finish EXIT

# Prints the code blocks of the sections whose headings match $1.
blocks() { awk -v heading="^## ($1)" '/^## / { wanted = $0 ~ heading } /^```$/ { inside = 0 } inside && wanted; /^```sh$/ { inside = 1 }' "$page"; }
follow() {
  local command
  while IFS= read -r command; do
    printf '\n[%d s] $ %s\n' $((SECONDS - started)) "$command" >>"$work/tutorial.log"
    as_operator "$command" >>"$work/tutorial.log" 2>&1 || fail "this command failed: $command"
  done
}
sql() { on "$1" mysql --batch --skip-column-names -e "$2"; }
has_rows() { [ "$(sql "$1" 'select count(*) from shop.orders')" = "$2" ]; }

# Replaces MariaDB by MySQL on the machine $1, with the service name and option files of Debian's packages.
install_mysql() {
  rm -rf "$work/$1"/var/lib/mysql/* "$work/$1/etc/mysql/my.cnf"
  printf '[client]\nsocket = /run/mysqld/mysqld.sock\n[mysqld]\nsocket = /run/mysqld/mysqld.sock\nmysqlx = OFF\n%s\n' \
    'datadir = /var/lib/mysql
!includedir /etc/mysql/conf.d/' >"$work/$1/etc/mysql/my.cnf"
  cat >"$work/$1/etc/systemd/system/mysql.service" <<'UNIT'
[Service]
User=mysql
RuntimeDirectory=mysqld
ExecStart=/opt/mysql/bin/mysqld --defaults-file=/etc/mysql/my.cnf
ExecStartPost=/bin/sh -c 'until mysqladmin ping 2>/dev/null; do sleep 0.2; done'
UNIT
  on "$1" /opt/mysql/bin/mysqld --defaults-file=/etc/mysql/my.cnf --initialize-insecure --user=mysql
  on "$1" systemctl daemon-reload
}

# Starts db$1 with GTIDs and a binary log, and otherwise the defaults.
start_database() {
  local db="db$1" settings='log_bin = binlog'
  if [ -n "$mysql" ]; then
    install_mysql "$db"
    settings=$'gtid_mode = ON\nenforce_gtid_consistency = ON'
  else
    sed -i '/^bind-address/d' "$work/$db"/etc/mysql/mariadb.conf.d/*.cnf
  fi
  printf '[mysqld]\nserver_id = %s\n%s\n' "$1" "$settings" >"$work/$db/etc/mysql/conf.d/cluster.cnf"
  on "$db" systemctl start mysql
}

start_cluster() {
  local n starts=()
  for n in 1 2 3; do
    start_database "$n" >"$work/db$n.log" 2>&1 &
    starts+=($!)
  done
  for n in "${starts[@]}"; do wait "$n"; done
  sql db1 "create user repl identified by 'secret'; grant replication slave on *.* to repl;
    create database shop; create table shop.orders (id int primary key); insert into shop.orders values (1)"
  for n in 2 3; do
    if [ -n "$mysql" ]; then
      sql "db$n" "change replication source to source_host = 'db1', source_user = 'repl', source_password = 'secret',
        source_auto_position = 1, get_source_public_key = 1; start replica"
    else
      sql "db$n" "change master to master_host = 'db1', master_user = 'repl', master_password = 'secret',
        master_use_gtid = slave_pos; start slave"
    fi
    await has_rows "db$n" 1
  done
}

# The commands until automatic failover is on. One that is repeated on each host counts once.
# shellcheck disable=SC2016 # matches the text $n
commands="$(blocks '[1-5]' | sed -E 's/^for n in [0-9 ]+; do (.*); done$/\1/; s/db(\$n|[0-9])/db/' | sort -u | wc -l)"
[ "$commands" -le 15 ] || fail "the tutorial has $commands commands, more than 15"
grep -q "^In $commands commands" "$page" || fail "the tutorial has $commands commands, but names another number"

prepare_machines
prepare_base haproxy
install -D -m 0644 "$package" "$work/base/home/operator1/target/release/heliograph_0.1.0_all.deb"
make_namespaces "${#machines[@]}"
for i in "${!machines[@]}"; do
  boot "${machines[i]}" --network-namespace-path="/run/netns/$prefix-dc$((i + 1))" ${mysql:+"--bind-ro=$mysql:/opt/mysql"}
done
start_cluster

started=$SECONDS
blocks '[1-5]' | tail -n +2 | follow
seconds=$((SECONDS - started))

# The application runs in the background of the operator's shell, so these steps share one.
as_operator "$(blocks '[67]')" >>"$work/tutorial.log" 2>&1 || fail "a command of step 6 or 7 failed"
master="$(as_operator 'heliograph kv get mysql/master/orders/hostname')"
[[ "$master" == db[23] ]] || fail "the published master is '$master'"
acknowledged="$(as_operator 'cat acknowledged.log')"
[ "$(cut -f 2 <<<"$acknowledged" | uniq | wc -l)" = 2 ] || fail "the application did not write to two masters in turn"
[ "$(tail -n 1 <<<"$acknowledged" | cut -f 1)" = 300 ] || fail "the application's last write failed"
lost="$(comm -23 <(cut -f 1 <<<"$acknowledged" | sort) <(sql "$master" 'select id from tutorial.writes' | sort))"
[ -z "$lost" ] || fail "the new master $master lacks acknowledged rows: $lost"

blocks 8 | follow
sql "$master" 'insert into shop.orders values (2)'
for db in db1 db2 db3; do await has_rows "$db" 2; done
await as_operator 'heliograph doctor orders && heliograph status --check'

sed -E '/^(Reading|Building|Selecting|Preparing|Unpacking|Setting|Get:|\(Reading|debconf)/d' "$work/tutorial.log"
echo "tutorial: $commands commands; $seconds s from the package to automatic failover on $(sql "$master" 'select version()');" \
  "$(wc -l <<<"$acknowledged") of 300 writes acknowledged"
