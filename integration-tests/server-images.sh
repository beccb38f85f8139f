#!/usr/bin/env bash
# Builds images of servers that are installed on this machine, without a registry: heliograph-test-NAME for each NAME.
#
#   integration-tests/server-images.sh consul|zookeeper|mariadb|mysql|postgresql|haproxy...
#
# They understand the variables of the official images that the tests use. Needs a Docker engine.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

# Copies the libraries that the program $2 needs into the image directory $1.
copy_libraries() { { ldd "$2" 2>/dev/null || true; } | grep -oE '/[^ ]+' | sort -u | xargs -r cp --parents -L -t "$1"; }

# Copies files and directories, with their libraries, into the image directory $1.
copy() {
  local to="$1" file
  shift
  for file in "$@"; do
    cp --parents -rL "$file" "$to"
    [ -d "$file" ] || copy_libraries "$to" "$file"
  done
}

# Builds the image $1 from the files in its directory. The arguments are changes, such as the entry point.
import() {
  local name="$1"
  shift
  mkdir -p "$work/$name"/{tmp,data} && chmod 1777 "$work/$name"/{tmp,data}
  tar -C "$work/$name" -c . | docker import "$@" - "heliograph-test-$name" >/dev/null
}

shell() {
  mkdir -p "$work/$1"/{bin,etc}
  copy "$work/$1" /bin/dash
  ln -s dash "$work/$1/bin/sh"
  printf 'root:x:0:0::/:/bin/sh\nserver:x:999:999::/data:/bin/sh\n' >"$work/$1/etc/passwd"
}

consul_image() {
  shell consul
  local program
  program="$(PATH="$here/.servers/bin:$PATH" command -v consul)"
  cp "$program" "$work/consul/bin/consul"
  copy_libraries "$work/consul" "$program"
  import consul -c 'ENTRYPOINT ["/bin/sh","-c","exec consul \"$@\" -data-dir=/data","consul"]' -c 'ENV PATH=/bin'
}

zookeeper_image() {
  shell zookeeper
  jlink --add-modules java.base,java.management,java.naming,java.security.sasl,java.xml,jdk.management,jdk.unsupported \
    --output "$work/zookeeper/java"
  copy_libraries "$work/zookeeper" "$work/zookeeper/java/lib/server/libjvm.so"
  copy_libraries "$work/zookeeper" "$work/zookeeper/java/lib/libjli.so"
  copy "$work/zookeeper" /usr/share/java
  cat >"$work/zookeeper/bin/serve" <<'SERVE'
#!/bin/sh
printf 'dataDir=/data\nclientPort=2181\ntickTime=%s\nmaxClientCnxns=%s\nadmin.enableServer=%s\n4lw.commands.whitelist=%s\n' \
  "$ZOO_TICK_TIME" "$ZOO_MAX_CLIENT_CNXNS" "$ZOO_ADMINSERVER_ENABLED" "$ZOO_4LW_COMMANDS_WHITELIST" >/tmp/zoo.cfg
for line in $ZOO_CFG_EXTRA; do echo "$line" >>/tmp/zoo.cfg; done
exec /java/bin/java -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
  org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
SERVE
  chmod +x "$work/zookeeper/bin/serve"
  import zookeeper -c 'ENTRYPOINT ["/bin/serve"]'
}

mariadb_image() {
  shell mariadb
  copy "$work/mariadb" /usr/sbin/mariadbd /usr/share/mysql /usr/lib/mysql/plugin
  mariadb-install-db --no-defaults --user=root --datadir="$work/mariadb/installed" --auth-root-authentication-method=normal \
    --skip-test-db >/dev/null
  copy "$work/mariadb" /bin/cp
  cat >"$work/mariadb/bin/serve" <<'SERVE'
#!/bin/sh
[ -e /data/mysql ] || cp -r /installed/. /data
cat >/tmp/init.sql <<SQL
create database if not exists $MARIADB_DATABASE;
create user if not exists '$MARIADB_USER'@'%' identified by '$MARIADB_PASSWORD';
grant all on $MARIADB_DATABASE.* to '$MARIADB_USER'@'%';
create user if not exists 'root'@'%' identified by '$MARIADB_ROOT_PASSWORD';
grant all on *.* to 'root'@'%' with grant option;
SQL
exec mariadbd --no-defaults --skip-name-resolve --user=root --datadir=/data --init-file=/tmp/init.sql --socket=/tmp/s --pid-file=/tmp/pid
SERVE
  copy "$work/mariadb" /bin/cat
  # what the Compose file uses of the official image
  copy "$work/mariadb" /usr/bin/{mariadb,my_print_defaults,resolveip,dirname} /bin/{sed,mkdir,chmod,uname}
  cp --parents /usr/bin/mariadb-install-db "$work/mariadb"
  echo 'mysql:x:998:998::/nonexistent:/bin/sh' >>"$work/mariadb/etc/passwd"
  install -d -m 1777 "$work/mariadb"/{var/lib/mysql,run/mysqld}
  chmod +x "$work/mariadb/bin/serve"
  import mariadb -c 'ENTRYPOINT ["/bin/serve"]' -c 'ENV PATH=/bin:/usr/bin:/usr/sbin'
}

mysql_image() {
  shell mysql
  local home="$here/.servers/mysql-8.4"
  copy "$work/mysql" "$home/bin/mysqld" "$home/lib/plugin" "$home/share/mysql"
  import mysql -c "ENV PATH=/bin:$home/bin"
}

postgresql_image() {
  shell postgresql
  local home
  home="$(ls -d /usr/lib/postgresql/* | sort -V | tail -n 1)"
  copy "$work/postgresql" "$home" "/usr/share/postgresql/${home##*/}" "$home/bin/postgres" "$home/bin/initdb" /bin/rm
  cp -r --parents /usr/share/zoneinfo "$work/postgresql"
  cat >"$work/postgresql/bin/serve" <<SERVE
#!/bin/sh
cd $home/bin
if [ ! -e /data/db/PG_VERSION ]; then
  echo "\$POSTGRES_PASSWORD" >/tmp/password
  ./initdb --pgdata=/data/db --username="\$POSTGRES_USER" --pwfile=/tmp/password --auth=scram-sha-256 --encoding=UTF8 \\
    --no-locale --no-sync
  echo 'host all all all scram-sha-256' >>/data/db/pg_hba.conf
fi
rm -f /data/db/postmaster.pid
exec ./postgres -D /data/db -c listen_addresses='*' -c unix_socket_directories=/tmp
SERVE
  chmod +x "$work/postgresql/bin/serve"
  import postgresql -c 'ENTRYPOINT ["/bin/serve"]' -c 'USER 999' -c 'ENV PATH=/bin:/usr/bin'
}

haproxy_image() {
  shell haproxy
  copy "$work/haproxy" /usr/sbin/haproxy
  import haproxy -c 'ENTRYPOINT ["/usr/sbin/haproxy","-W","-f","/usr/local/etc/haproxy/haproxy.cfg"]'
}

for name in "$@"; do
  "${name}_image"
done
