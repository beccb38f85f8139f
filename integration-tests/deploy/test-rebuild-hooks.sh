#!/usr/bin/env bash
# Follows docs/how-to/rebuild.md on three copies of this machine, with systemd, sshd and sudo. Rebuilds a replica
# with both hooks under the shipped unit, and attacks the database hosts with the node's key.
#
#   integration-tests/deploy/test-rebuild-hooks.sh DISTRIBUTION
#
#   DISTRIBUTION  the result of a build, daemon/target/heliograph
#
# Needs root, Debian's systemd, mariadb-server and mariadb-backup, ip, nft and overlayfs. The copies reach only each
# other.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

[ -x "${1:-}/bin/heliograph" ] || fail "usage: integration-tests/deploy/test-rebuild-hooks.sh DISTRIBUTION"
distribution="$1" machines=(node1 db1 db2) prefix="hooks-$$" data=/var/lib/mysql
work="$(mktemp -d)"
. "$root/integration-tests/namespaces.sh"
. "$root/integration-tests/deploy/machines.sh"

finish() {
  local status=$? machine
  trap - EXIT
  if [ "$status" -ne 0 ]; then
    tail -n 10 "$work"/{base,await}.log >&2 || true
    for machine in "${!init_pid[@]}"; do on "$machine" journalctl --no-pager -n 20 >&2 || true; done
  fi
  remove_machines
  remove_namespaces || true
  exit "$status"
}
trap finish EXIT

step() { printf '[%d s] %s\n' "$SECONDS" "$*"; }
sql() { on "$1" mariadb --batch --skip-column-names -e "$2"; }
has_notes() { [ "$(sql db2 'select group_concat(note order by note) from shop.orders')" = "$1" ]; }
node_ssh() { on node1 timeout 60 sudo -u heliograph ssh -n -F /etc/heliograph/ssh_config "$@"; }
rebuild() { as_operator 'timeout 600 heliograph rebuild orders db2:3306 --yes'; }
is_errant() { [[ "$(as_operator 'heliograph cluster show orders')" = *errant-transactions* ]]; }

# HOST STATE: requests and confirms a rebuild without the hook.
request() {
  echo | on node1 sudo -u heliograph ssh -F /etc/heliograph/ssh_config "$1" "rebuild 3306 $2 9 $series 1 none"
}

# NAME: prints the guide's code block with that title, without the machines that this test lacks.
block() {
  sed -n "/^\`\`\`[a-z]* title=\"$1\"\$/,/^\`\`\`\$/{/^\`/d; s/ node2 node3\| db3//; p}" \
    "$root/docs/how-to/rebuild.md" | grep . || fail "the guide has no code block named '$1'"
}

# TEXT COMMAND...: the command must fail, and print the text.
expect_refusal() {
  local output
  if output="$("${@:2}" 2>&1)" || [[ "$output" != *"$1"* ]]; then fail "'${*:2}' did not fail with '$1': $output"; fi
}

# Starts db$1. Its data directory is a mount point, with a lost+found that only root can read.
start_database() {
  printf '[mysqld]\nbind_address = 0.0.0.0\nserver_id = %s\n' "$1" |
    cat "$root/deploy/demo/mariadb.cnf" - >"$work/db$1/etc/mysql/mariadb.conf.d/90-cluster.cnf"
  on "db$1" sh -ec "rm -f /usr/bin/java; mount --bind $data $data; mkdir -m 700 $data/lost+found"
  on "db$1" systemctl start mariadb
}

# Installs the files where the package has them, and runs its script.
install_node() {
  cp -r "$distribution" "$work/node1/usr/lib/heliograph"
  cp "$root/deploy/systemd/heliograph.service" "$work/node1/usr/lib/systemd/system"
  on node1 sh -ec 'chmod -R a+rX /usr/lib/heliograph; ln -s /usr/lib/heliograph/bin/* /usr/bin'
  on node1 sh -c "$(cat "$root/deploy/packaging/debian/postinst")" postinst configure
  as_operator 'heliograph init --group test --configure-cli --database-tls optional dc1=node1
    tar -C test/dc1 -c . | sudo -u heliograph tar -C /etc/heliograph -x
    sudo -u heliograph heliograph bootstrap' >/dev/null
}

step "booting a node, a master and a replica"
prepare_machines
prepare_base mariadb-backup
# Without a systemd instance for each user: in a copy, a login can wait two minutes for it.
sed -i /pam_systemd/d "$work"/base/etc/pam.d/*
make_namespaces 3
for i in 0 1 2; do boot "${machines[i]}" --network-namespace-path="/run/netns/$prefix-dc$((i + 1))"; done
start_database 1
start_database 2
sql db1 "set global read_only = 0; grant replication slave on *.* to repl identified by 'secret';
  create database shop; create table shop.orders (note char(20) primary key); insert into shop.orders values ('first')"
sql db2 "change master to master_host = 'db1', master_user = 'repl', master_password = 'secret',
  master_use_gtid = slave_pos; start slave"
install_node

step "following the guide"
{ echo && block heliograph.yaml; } >>"$work/node1/etc/heliograph/heliograph.yaml"
on node1 systemctl start heliograph
await as_operator 'heliograph cluster add orders db1:3306 --server db2:3306'
as_operator 'heliograph generate sql orders --rebuild | ssh db1 sudo mariadb --binary-mode'
for name in 'Create the ssh keys' 'Install the helper' 'Test the connection'; do
  commands="$(block "$name")"
  as_operator "$commands"
done

step "a hostile node gets no shell, terminal, file transfer or tunnel"
expect_refusal 'invalid request' node_ssh db1
expect_refusal 'invalid request' node_ssh db1 'check-donor 3306; id'
expect_refusal 'Exit status 69' node_ssh -v -s db1 sftp # sshd discards the error messages of a subsystem
expect_refusal 'PTY allocation request failed' node_ssh -tt db1 check-donor 3306
expect_refusal 'administratively prohibited' node_ssh -W 127.0.0.1:3306 db1
for listener in 4000 /tmp/socket; do
  expect_refusal 'forwarding failed' node_ssh -o ExitOnForwardFailure=yes -R "$listener:node1:22" db1 check-donor 3306
done
expect_refusal 'Permission denied' node_ssh -o BatchMode=yes root@db1 true
series="$(sql db1 "select substring_index(@@version, '.', 2)")"
expect_refusal 'is writable' request db1 running

step "the helper runs only as mysql, and mysql can only stop and start its service"
expect_refusal 'must run as mysql' on db2 env SSH_ORIGINAL_COMMAND='check-donor 3306' \
  /usr/local/lib/heliograph-mariadb-helper/heliograph-mariadb-helper
expect_refusal 'password is required' on db2 sudo -u mysql sudo -n systemctl stop mariadb ssh
[ -z "$(on db2 systemctl show --property EnvironmentFiles --value mariadb)" ] || fail "mysql can set root's environment"

step "what the rebuild must not or cannot erase is refused"
await has_notes first
sql db2 "insert into shop.orders values ('wrong server')"
await is_errant
backups="$data/shop/backups" # one level higher, the leader would refuse it as a schema that the donor lacks
on db2 sh -ec "mkdir $backups; touch $backups/monday"
expect_refusal "cannot erase $backups" request db2 running
on db2 sh -ec "chown -R mysql $backups; mount --bind $backups $backups"
expect_refusal "mount point $backups" rebuild
on db2 sh -ec "rm $backups/monday; umount $backups"
has_notes 'first,wrong server' || fail "the refused rebuild has changed db2"

step "rebuilding the replica"
rebuild
on node1 grep -qr 'wrong server' /var/lib/heliograph/errant || fail "the errant transaction was not saved"
sql db1 "insert into shop.orders values ('second')"
await has_notes first,second
step "passed"
