# Boots copies of this machine with systemd, for the script that sources this file. A copy has the files of this machine, and keeps its
# changes in memory. Needs root, Debian's systemd and overlayfs. That script sources common.sh, sets work, an empty directory, and
# calls remove_machines when it ends.
# shellcheck shell=bash disable=SC2154

declare -A init_pid=()
containers=()

# Unpacks systemd-nspawn without installing it, and mounts $work/base: the files that all copies start with.
prepare_machines() {
  local file base="$work/base"
  mkdir "$work"/{memory,tools}
  (cd "$work/tools" && apt-get -q -o APT::Sandbox::User=root download systemd-container libsystemd-shared) >"$work/download.log" 2>&1
  for file in "$work"/tools/*.deb; do
    dpkg-deb -x "$file" "$work/tools"
  done
  mount -t tmpfs -o size=6g tmpfs "$work/memory"
  mount_copy base /
  rm -rf "$base"/etc/systemd/system/*.wants "$base"/etc/{heliograph,machine-id} "$base/var/lib/heliograph" "$base/usr/sbin/policy-rc.d"
  touch "$base/etc/machine-id"
}

# $1: name of the directory in $work; $2: the layers below it
mount_copy() {
  mkdir -p "$work/$1" "$work/memory/$1"/{changes,internal}
  mount -t overlay -o "lowerdir=$2,upperdir=$work/memory/$1/changes,workdir=$work/memory/$1/internal" overlay "$work/$1"
}

nspawn() {
  LD_LIBRARY_PATH="$(echo "$work"/tools/usr/lib/*/systemd)" exec "$work/tools/usr/bin/systemd-nspawn" \
    --quiet --register=no --keep-unit --link-journal=no --console=pipe "$@" </dev/null
}

# Gives all copies the packages in the arguments, an operator with ssh and sudo, and the host names in the array
# machines. Their addresses are those of namespaces.sh.
prepare_base() {
  local base="$work/base" i
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$base/usr/sbin/policy-rc.d"
  # shellcheck disable=SC2016 # expanded by the inner shell
  (nspawn --directory="$base" --machine="$prefix" --setenv=DEBIAN_FRONTEND=noninteractive bash -euc '
    apt-get -y -q --no-install-recommends install openssh-server sudo "$@"
    systemctl enable ssh
    useradd --create-home --shell /bin/bash operator1
    echo "operator1 ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/operator1
    cd /home/operator1 && mkdir -p .ssh
    ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519
    cp .ssh/id_ed25519.pub .ssh/authorized_keys
    echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts
    chown -R operator1: .' bash "$@") >"$work/base.log" 2>&1
  rm "$base/usr/sbin/policy-rc.d"
  rm -f "$base/etc/hosts"
  {
    echo "127.0.0.1 localhost"
    for i in "${!machines[@]}"; do echo "10.77.$((i + 1)).2 ${machines[i]}"; done
  } >"$base/etc/hosts"
}

# Boots a copy, whose files are then in $work/$1. $1: its host name; the other arguments are options of systemd-nspawn.
boot() {
  local name="$1"
  shift
  ! mountpoint -q "$work/base" || umount "$work/base"
  mount_copy "$name" "$work/memory/base/changes:/"
  echo "$name" >"$work/$name/etc/hostname"
  nspawn --boot --directory="$work/$name" --machine="$name-$$" "$@" >"$work/boot-$name.log" 2>&1 &
  containers+=($!)
  await pgrep -P $! -x systemd # not the process that starts it
  init_pid[$name]="$(pgrep -P $! -x systemd)"
  await on "$name" test -S /run/systemd/private
  on "$name" systemctl is-system-running --wait >/dev/null 2>&1 || true # "degraded" without the services of a real machine
}

# Runs a command as root in the copy $1.
on() { nsenter --all --target "${init_pid[$1]}" env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"; }

# Runs shell commands as the operator on node1.
as_operator() { on node1 runuser --login operator1 --command "set -euo pipefail; $1" </dev/null; }

await() {
  local deadline=$((SECONDS + 60))
  until "$@" >"$work/await.log" 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "'$*' did not succeed in 60 s"
    sleep 0.25
  done
}

remove_machines() {
  local directory
  # the kernel kills all processes of a copy together with its init
  kill -9 "${init_pid[@]}" 2>/dev/null || true
  kill "${containers[@]}" 2>/dev/null || true
  [ "${#containers[@]}" -eq 0 ] || wait "${containers[@]}" 2>/dev/null || true
  for directory in "$work"/*/; do
    umount --lazy "$directory" 2>/dev/null || true
  done
  rm -rf --one-file-system "$work"
}
