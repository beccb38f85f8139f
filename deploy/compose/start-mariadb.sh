#!/bin/sh
# Starts the server with the id $1. At their first start, db1 becomes the master, and the others its replicas.
set -eu

: >/tmp/start.sql
if [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --no-defaults --datadir=/var/lib/mysql --auth-root-socket-user=mysql --skip-test-db --skip-name-resolve \
    --innodb-log-file-size=8M >/dev/null
  if [ "$1" = 1 ]; then
    cat >/tmp/start.sql <<SQL
create user heliograph identified by 'heliograph', replication identified by 'heliograph', shop identified by 'shop';
grant slave monitor, replication slave admin, replication master admin, read only admin on *.* to heliograph;
grant connection admin, process, reload, binlog monitor, references on *.* to heliograph;
grant select on mysql.* to heliograph;
grant replication slave on *.* to replication;
create database shop;
grant all on shop.* to shop;
set global read_only = 0;
SQL
  else
    cat >/tmp/start.sql <<SQL
change master to master_host = 'db1', master_user = 'replication', master_password = 'heliograph',
  master_use_gtid = slave_pos, master_connect_retry = 1;
start slave;
SQL
  fi
fi
exec mariadbd --defaults-file=/mariadb.cnf --datadir=/var/lib/mysql --socket=/run/mysqld/mysqld.sock --server-id="$1" \
  --init-file=/tmp/start.sql
