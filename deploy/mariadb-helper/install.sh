#!/usr/bin/env bash
# Installs or upgrades heliograph-mariadb-helper on this database host. Does not restart MariaDB.
#
#   sudo ./install.sh PUBLIC_KEYS
#
#   PUBLIC_KEYS  a file with the public ssh key of every node; it replaces the keys of an earlier run
#
# Gives the user mysql the shell /bin/sh, which sshd needs to run the helper, and installs:
#
#   /usr/local/lib/heliograph-mariadb-helper                  the helper
#   /etc/heliograph-mariadb-helper/authorized_keys            the nodes' keys
#   /etc/ssh/sshd_config.d/heliograph-mariadb-helper.conf     forces the helper on every ssh login of mysql, without
#                                                             forwarding or a terminal
#   /etc/sudoers.d/heliograph-mariadb-helper                  lets mysql stop and start the service mariadb
#   /etc/systemd/system/mariadb.service.d/00-heliograph.conf  drops the unit's environment files, which mysql can write
#                                                             and only Galera needs
set -euo pipefail

here="$(dirname "$(realpath "$0")")"
programs=/usr/local/lib/heliograph-mariadb-helper

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

[[ $# -eq 1 && "$1" != -* && "$EUID" = 0 ]] || fail "usage: sudo ./install.sh PUBLIC_KEYS"
for program in sshd sudo systemctl perl mariadbd mariadb-backup; do
  command -v "$program" >/dev/null || fail "cannot find $program: install it"
done
if grep -qs 'PRIVATE KEY' "$1" || ! ssh-keygen -l -f "$1" >/dev/null 2>&1; then
  fail "$1 is not a file of public ssh keys"
fi

install -D -m 0755 -t "$programs" "$here/heliograph-mariadb-helper"
install -m 0644 -t "$programs" "$here"/{session,donor,recipient,preflight,restore}.sh "$here/filter-stream.pl"
install -D -m 0644 "$here/sshd.conf" /etc/ssh/sshd_config.d/heliograph-mariadb-helper.conf

# mysql gets a login only if every restriction is in effect. sshd uses the first value that it finds.
effective="$(sshd -T -C user=mysql)"
while read -r setting; do
  grep -qixF "$setting" <<<"$effective" ||
    fail "sshd does not apply '$setting' to mysql: begin sshd_config with 'Include /etc/ssh/sshd_config.d/*.conf'"
done < <(grep '^ \+[A-Z]' "$here/sshd.conf")
systemctl try-reload-or-restart ssh 2>/dev/null || systemctl try-reload-or-restart sshd

install -D -m 0644 "$here/mariadb.service.conf" /etc/systemd/system/mariadb.service.d/00-heliograph.conf
systemctl daemon-reload
install -m 0440 "$here/sudoers" /etc/sudoers.d/heliograph-mariadb-helper
install -D -m 0644 "$1" /etc/heliograph-mariadb-helper/authorized_keys
usermod --shell /bin/sh mysql >/dev/null # sshd runs a forced command with the user's shell
echo "Installed heliograph-mariadb-helper on $HOSTNAME."
