# Functions for the scripts that work in a bare Debian root. They need work, a temporary directory. Needs root on
# Debian, and mmdebstrap.
# shellcheck shell=bash disable=SC2154

bare="$work/root"

# Creates $bare with Debian's minimum, and with this machine's apt sources, certificate authorities and JDK.
# The arguments are options of mmdebstrap.
create_bare_root() {
  local file sources=()
  echo "creating a bare Debian root"
  chmod go+x "$work" # apt drops its privileges to download
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
    ! grep -qsE '^(deb|Types:)' "$file" || sources+=("$file")
  done
  apt-config dump Acquire::http Acquire::https Acquire::Retries >"$work/apt.conf"
  # shellcheck disable=SC1091,SC2016 # mmdebstrap expands the hook
  mmdebstrap --variant=minbase "$@" --aptopt="$work/apt.conf" --dpkgopt=force-unsafe-io \
    --setup-hook='cp -rL --parents /etc/hosts /usr/local/share/ca-certificates "$1"' \
    "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$bare" "${sources[@]}" >"$work/log" 2>&1 ||
    { tail -n 20 "$work/log" >&2 && exit 1; }
  # Debian 12 has no Java 25
  local jdk="${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")}"
  mkdir -p "$bare/usr/lib/jvm"
  cp -rL "$jdk" "$bare/usr/lib/jvm/jdk"
  ln -s /usr/lib/jvm/jdk/bin/{java,javac,jlink} "$bare/usr/local/bin"
}

# Runs a command as root in $bare. The arguments are those of env. If maven_directory is set, that directory of this
# machine is root's ~/.m2. The mounts and the processes end with the command.
in_bare_root() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  maven_directory="${maven_directory:-}" unshare --mount --pid --kill-child sh -euc '
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount --rbind /dev "$1/dev"
    [ -z "$maven_directory" ] || mount --bind "$maven_directory" "$1/root/.m2"
    chroot "$@"' sh "$bare" env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}
