#!/usr/bin/env bash
# Follows master-discovery.md and then automatic-failover.md of docs/tutorial, and checks the results. It runs the code
# blocks of their numbered steps as they are, on six copies of this machine with systemd, sshd and sudo.
#
#   integration-tests/deploy/test-tutorial.sh PACKAGE [MYSQL]
#
#   PACKAGE  the Debian package, which the reader builds before the first step
#   MYSQL    a directory with bin/mysqld, such as integration-tests/.servers/mysql-8.4; without it, this machine's MariaDB
#
# Needs root, Debian's systemd and mariadb-server, ip, nft and overlayfs. Downloads Consul if it is missing. The copies
# reach only each other.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

package="$(readlink -f "$1")"
mysql="${2:+$(readlink -f "$2")}"
machines=(node1 node2 node3 db1 db2 db3)
prefix="tutorial-$$"
work="$(mktemp -d)"
. "$root/integration-tests/namespaces.sh"
. "$root/integration-tests/deploy/machines.sh"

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

# Prints the code blocks of those steps of $page whose numbers match $1.
blocks() {
  awk -v heading="^## ($1)[.] " \
    '/^## / { wanted = $0 ~ heading } /^```$/ { inside = 0 } inside && wanted; /^```sh$/ { inside = 1 }' \
    "$root/docs/tutorial/$page"
}

# Runs the steps whose numbers match $1 in one shell of the operator. Their output is then in $work/step.log.
follow() {
  step="$1"
  blocks "$step" | install -m 0644 /dev/stdin "$work/node1/opt/step.sh"
  [ -s "$work/node1/opt/step.sh" ] || fail "$page has no commands in step $step"
  cat "$work/node1/opt/step.sh" >>"$work/followed.sh"
  printf '\n[%d s] %s, step %s\n' $((SECONDS - started)) "$page" "$step" >>"$work/tutorial.log"
  as_operator 'cd clone; timeout 600 bash -euo pipefail /opt/step.sh' 2>&1 |
    tee -a "$work/tutorial.log" >"$work/step.log" || fail "step $step of $page failed"
}

assert_printed() { grep -Eq "$1" "$work/step.log" || fail "step $step of $page did not print '$1'"; }

assert_page_followed() {
  blocks '[0-9]+' | diff - "$work/followed.sh" || fail "the test did not run the steps of $page in their order"
  rm "$work/followed.sh"
}

# Whether the stores and the proxies of dc1, dc2 and dc3 lead to the servers $1, $2 and $3.
has_masters() {
  diff <(as_operator 'sh clone/show-masters') \
    <(printf 'dc%s: Consul has %s:3306, HAProxy leads to %s\n' 1 "$1" "$1" 2 "$2" "$2" 3 "$3" "$3")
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

PATH="$PATH:$root/integration-tests/.servers/bin"
type -P consul >/dev/null || "$root/integration-tests/install-servers.sh" consul
consul="$(type -P consul)" || fail "needs consul"

prepare_machines
prepare_base haproxy nftables
# The copies cannot download, so apt must not know of newer versions of the installed packages.
rm -rf "$work/base/var/lib/apt/lists"
mkdir -p "$work/base/var/lib/apt/lists/partial"
clone="$work/base/home/operator1/clone"
install -D -m 0644 "$package" "$clone/target/release/heliograph_0.1.0_all.deb"
install "$consul" "$clone/consul"
chown -R --reference="$clone/.." "$clone"
make_namespaces "${#machines[@]}"
for i in "${!machines[@]}"; do
  boot "${machines[i]}" --network-namespace-path="/run/netns/$prefix-dc$((i + 1))" --capability=CAP_NET_ADMIN \
    ${mysql:+"--bind-ro=$mysql:/opt/mysql"}
done
start_cluster

started=$SECONDS
page='master-discovery.md'
follow '[1-3]'
follow 4
assert_printed '^mysql/master/orders:db1:3306$'
follow 5
await has_masters db1 db1 db1
follow 6
assert_printed '^dc[123] https://node[123]:3000'
assert_printed '^OK: All is well'
for n in 1 2 3; do assert_printed "^dc$n +consul +consul +up"; done
follow 7
assert_printed 'dc3 names an old master'
await has_masters db2 db2 db1
follow 8
await has_masters db2 db2 db2
follow 9
await has_masters db1 db1 db1
assert_page_followed

page='automatic-failover.md'
follow '[12]'
follow 3
assert_printed 'failover readiness: ready'
# The application runs in the background of the operator's shell, so these steps share that shell.
follow '[45]'
master="$(as_operator 'heliograph kv get mysql/master/orders/hostname')"
[[ "$master" == db[23] ]] || fail "the published master is '$master'"
await has_masters "$master" "$master" "$master"
acknowledged="$(as_operator 'cat clone/acknowledged.log')"
[ "$(cut -f 2 <<<"$acknowledged" | uniq | wc -l)" = 2 ] || fail "the application did not write to two masters in turn"
[ "$(tail -n 1 <<<"$acknowledged" | cut -f 1)" = 300 ] || fail "the application's last write failed"
lost="$(comm -23 <(cut -f 1 <<<"$acknowledged" | sort) <(sql "$master" 'select id from tutorial.writes' | sort))"
[ -z "$lost" ] || fail "the new master $master lacks acknowledged rows: $lost"

follow 6
assert_printed 'db1:3306@dc1 +replicating'
assert_printed '^OK: .* 1 ready for automatic failover'
assert_page_followed
sql "$master" 'insert into shop.orders values (2)'
for db in db1 db2 db3; do await has_rows "$db" 2; done
await as_operator 'heliograph doctor orders && heliograph status --check'

sed -E '/^(Reading|Building|Selecting|Preparing|Unpacking|Setting|Get:|\(Reading|debconf)/d' "$work/tutorial.log"
echo "tutorial: followed both pages in $((SECONDS - started)) s on $(sql "$master" 'select version()');" \
  "$(wc -l <<<"$acknowledged") of 300 writes acknowledged"
