#!/usr/bin/env bash
# Installs the servers and tools that the integration tests need.
#
#   integration-tests/install-servers.sh [NAME...]
#
#   NAME  consul, zookeeper, etcd, mariadb, mariadb-11.8, postgresql, mysql-8.0, mysql-8.4, mysql-9, kubernetes, kube-proxy, coredns, chromium, haproxy,
#         pgbouncer, prometheus, promtool, mariadb-backup, mysqlbinlog, sshd, sysbench, openssl, curl, jq, cc, shellcheck, namespaces (ip and nft),
#         actionlint, npm, gh, skopeo, docker-registry, mmdebstrap, build (Maven and basic tools, but no JDK),
#         consul-template (or else Vault from conda-forge, whose agent embeds it),
#         patroni, repmgr, etcd-3.5, haproxy-newest, mkdocs (with its theme), or packaging (what a release needs); all of them by default
#
# Keeps what is installed already, so a second run is quick. Unpacks Consul, MariaDB 11.8, MySQL 9, promtool and
# docker-registry from Debian into integration-tests/.servers, as well as etcd 3.5 and the newest HAProxy. MySQL 8,
# etcd 3.4, CoreDNS, Kubernetes and actionlint go there too, from conda-forge, and need micromamba. So
# does Consul, if the mirror no longer has Debian 11. The others are Debian packages and need root, or sudo without a
# password. If a server cannot be installed, its tests print "skipped: needs ..."; with CI=true the exit code is 1.
# Starts no services. Removes no package.
#
# On Ubuntu, it takes Ubuntu's packages. It leaves out Chromium, ZooKeeper, and the servers from other suites of Debian.
set -uo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
servers="$here/.servers"
log="$servers/install.log"
policy=/usr/sbin/policy-rc.d
policy_mark="written by Heliograph's install-servers.sh"
os_release="${OS_RELEASE:-/etc/os-release}"
consul_suite=bullseye
component=main
mariadb_suite=trixie
mysql_suite=sid
etcd_suite=trixie
haproxy_suite=sid
kubernetes_release=1.34

say() { printf '%s\n' "$*"; }

has() { PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin" command -v "$1" >/dev/null 2>&1; }

may_be_root() { [ "$(id -u)" -eq 0 ] || { has sudo && sudo -n true 2>/dev/null; }; }

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo -n "$@"; fi; }

is_system() { has apt-get && has dpkg && [ -r "$os_release" ] && (. "$os_release" && [ "${ID:-}" = "$1" ]); }

is_debian() { is_system debian; }

is_debian_or_ubuntu() { is_debian || is_system ubuntu; }

! is_system ubuntu || consul_suite=jammy component=universe

# --- installed servers; the tests search the same places in the same order -----------------------------------------

# $1: the environment variable that can name the program; $2: its name.
have_program() { [ -x "${!1:-}" ] || [ -x "$servers/bin/$2" ] || has "$2"; }

have_postgresql() {
  local bin
  [ "$(id -u)" -ne 0 ] || { has setpriv && getent passwd postgres >/dev/null; } || return 1
  for bin in "${POSTGRES_BIN:-}" /usr/lib/postgresql/*/bin "$(dirname "$(command -v postgres || echo /none/postgres)")"; do
    if [ -x "$bin/postgres" ] && [ -x "$bin/initdb" ]; then return 0; fi
  done
  return 1
}

have_kubernetes() {
  local server
  server="${KUBE_APISERVER:-$(PATH="$servers/bin:$PATH" command -v kube-apiserver)}"
  [ -x "$server" ] && [ -x "${server%/*}/etcd" ] && [ -x "${server%/*}/kubectl" ]
}

is_installed() {
  case "$1" in
    zookeeper) [ -n "${ZOOKEEPER_CLASSPATH:-}" ] || [ -r /usr/share/java/zookeeper.jar ] ;;
    mariadb) have_program MARIADBD mariadbd && have_program MARIADB_INSTALL_DB mariadb-install-db ;;
    mariadb-11.8) have_program MARIADBD_V11_8 mariadbd-11.8 && have_program MARIADB_INSTALL_DB_V11_8 mariadb-install-db-11.8 ;;
    postgresql) have_postgresql ;;
    mysql-8.0) have_program MYSQLD_V8_0 mysqld-8.0 ;;
    mysql-8.4) have_program MYSQLD_V8_4 mysqld-8.4 ;;
    mysql-9) have_program MYSQLD mysqld-9 ;;
    etcd-3.5) have_program ETCD_V3_5 "$1" ;;
    haproxy-newest) have_program HAPROXY_NEWEST "$1" ;;
    mariadb-backup) has mariadb-backup && has mbstream ;;
    mysqlbinlog) [ -x "$servers/bin/mysqlbinlog" ] ;; # the one on the PATH may be MariaDB's
    consul-template) have_program CONSUL_TEMPLATE consul-template || have_program VAULT vault ;;
    sshd) has sshd && has ssh ;;
    kubernetes) have_kubernetes ;;
    chromium) have_program CHROMIUM chromium && have_program CHROMEDRIVER chromedriver ;;
    mkdocs) has mkdocs && [[ "$(mkdocs build --help)" == *material* ]] ;; # the help lists the installed themes
    namespaces) has ip && has nft ;;
    build) has javac && has mvn && has git && has curl && has bzip2 && has pgrep ;;
    packaging) has gpg && has gpg-agent && has dpkg-scanpackages && has objcopy && has systemctl && has pgrep &&
      has rpmbuild ;;
    *) have_program "$(tr '[:lower:]-' '[:upper:]_' <<<"$1")" "$1" ;;
  esac
}

# --- Debian packages ----------------------------------------------------------------------------------------------

# Debian starts a service when its package is installed, unless this policy file denies it. An existing policy file is
# moved away and restored later.
deny_services() {
  allow_services
  if [ -x "$policy" ]; then
    "$policy" mariadb start >/dev/null 2>&1
    [ $? -eq 101 ] && return
    as_root mv "$policy" "$policy.kept"
  fi
  printf '#!/bin/sh\n# %s\nexit 101\n' "$policy_mark" | as_root tee "$policy" >/dev/null
  as_root chmod 755 "$policy"
}

allow_services() {
  if [ -e "$policy" ] && grep -q "$policy_mark" "$policy" 2>/dev/null; then
    as_root rm -f "$policy"
  fi
  if [ ! -e "$policy" ] && [ -e "$policy.kept" ]; then
    as_root mv "$policy.kept" "$policy"
  fi
}

apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -y -q --no-remove --no-install-recommends install "$@" \
    >>"$log" 2>&1
}

install_packages() {
  local package
  say "installing $*"
  trap allow_services EXIT
  trap 'exit 130' INT TERM
  deny_services
  if ! apt_install "$@"; then
    say "refreshing the package lists"
    as_root apt-get -q update >>"$log" 2>&1
    if ! apt_install "$@"; then
      for package in "$@"; do
        apt_install "$package" || say "cannot install $package: see $log"
      done
    fi
  fi
  allow_services
  trap - EXIT INT TERM
}

# --- other suites of Debian -------------------------------------------------------------------------------------------------------

# Writes a copy of this machine's Debian sources with another suite. $1: name of the copy, without suffix; $2: suite.
sources_of_other_suite() {
  local own
  own="$(. "$os_release" && echo "${VERSION_CODENAME:-}")"
  : >"$1.sources"
  : >"$1.list"
  cat /etc/apt/sources.list.d/*.sources 2>/dev/null |
    awk -v own="$own" -v other="$2" -v component="$component" '
      function flush() {
        if (stanza != "" && deb && main && suite && enabled) print stanza "\n"
        stanza = ""; deb = main = suite = 0; enabled = 1; field = ""
      }
      function has_word(line, word,   n, i, words) {
        n = split(line, words, /[ \t]+/)
        for (i = 1; i <= n; i++) if (words[i] == word) return 1
        return 0
      }
      BEGIN { enabled = 1 }
      /^[ \t]*$/ { flush(); next }
      /^#/ { next }
      /^[^ \t]/ { field = tolower($0); sub(/:.*/, "", field) }
      field == "types" { if (has_word($0, "deb")) deb = 1; if (!/^[ \t]/) add("Types: deb"); next }
      field == "suites" { if (has_word($0, own)) suite = 1; if (!/^[ \t]/) add("Suites: " other); next }
      field == "components" { if (has_word($0, "main")) main = 1; if (!/^[ \t]/) add("Components: " component); next }
      field == "enabled" { if (tolower($0) ~ /no|false/) enabled = 0; next }
      { add($0) }
      function add(line) { stanza = stanza (stanza == "" ? "" : "\n") line }
      END { flush() }' >"$1.sources"
  cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list 2>/dev/null |
    awk -v own="$own" -v other="$2" -v component="$component" '
      $1 != "deb" { next }
      {
        options = ""; rest = $0
        sub(/^[ \t]*deb[ \t]+/, "", rest)
        if (rest ~ /^\[/) { options = rest; sub(/\].*/, "] ", options); sub(/^\[[^]]*\][ \t]*/, "", rest) }
        n = split(rest, words, /[ \t]+/)
        for (i = 3; i <= n; i++) if (words[2] == own && words[i] == "main") { print "deb " options words[1], other, component; break }
      }' >"$1.list"
  if [ -s "$1.sources" ]; then
    echo "$1.sources"
  elif [ -s "$1.list" ]; then
    echo "$1.list"
  fi
}

# Downloads and unpacks one package. $1: package; the other arguments are options of apt-get.
unpack_package() {
  local package="$1"
  shift
  rm -rf "$servers/download" "${servers:?}/$package"
  mkdir -p "$servers/download"
  (cd "$servers/download" && apt-get -q "$@" download "$package") >>"$log" 2>&1 || return 1
  dpkg -x "$servers"/download/"$package"_*.deb "$servers/$package" >>"$log" 2>&1 || return 1
  rm -rf "$servers/download"
}

# Debian 12 has no Consul package, but Debian 11 has one, and its binary only needs libc. The package lists of Debian 11
# stay in a directory of their own, which is removed afterwards. Ubuntu gets the package of 22.04 in the same way.
fetch_consul_package() {
  local apt="$servers/apt" sources
  say "downloading consul"
  if ! unpack_package consul; then
    mkdir -p "$apt/lists/partial" "$apt/cache/archives/partial"
    sources="$(sources_of_other_suite "$apt/other" "$consul_suite")"
    if [ -z "$sources" ]; then
      say "cannot download consul: this machine has no package source of its distribution"
      return 1
    fi
    local options=(
      -o "Dir::Etc::sourcelist=$sources" -o Dir::Etc::sourceparts=-
      -o "Dir::State::lists=$apt/lists" -o "Dir::Cache=$apt/cache" -o Acquire::Languages=none
    )
    # the update fails for sources without that suite; one source that has it is enough
    apt-get -q "${options[@]}" update >>"$log" 2>&1
    unpack_package consul "${options[@]}" || {
      say "cannot download consul: see $log"
      return 1
    }
    rm -rf "$apt"
  fi
  mkdir -p "$servers/bin"
  ln -sfn ../consul/usr/bin/consul "$servers/bin/consul"
  "$servers/bin/consul" version >>"$log" 2>&1 || {
    say "cannot run the downloaded consul: see $log"
    rm -f "$servers/bin/consul"
    return 1
  }
}

# The support of Debian 11 has ended, so a mirror may have dropped it. conda-forge has an older Consul.
fetch_consul() {
  { is_debian_or_ubuntu && fetch_consul_package; } || fetch_programs consul consul consul
}

# Takes one program from a package, whose service is not wanted. $1: the program; $2: the package.
unpack_program() {
  say "downloading $1"
  unpack_package "$2" || { may_be_root && as_root apt-get -q update >>"$log" 2>&1 && unpack_package "$2"; } || {
    say "cannot download $1: see $log"
    return 1
  }
  mkdir -p "$servers/bin"
  mv "$servers/$2/usr/bin/$1" "$servers/bin"
  rm -rf "${servers:?}/$2"
}

# Unpacks packages of another suite with all their libraries, libc included. $1: the directory; $2: the suite; the other arguments are
# the packages.
unpack_with_libraries() {
  local apt="$servers/apt" root="$1" suite="$2" sources package
  shift 2
  rm -rf "$root"
  mkdir -p "$apt/lists/partial" "$apt/cache/archives/partial" "$root"
  : >"$apt/status"
  sources="$(sources_of_other_suite "$apt/other" "$suite")"
  local options=(
    -o "Dir::Etc::sourcelist=$sources" -o Dir::Etc::sourceparts=- -o "Dir::State::status=$apt/status"
    -o "Dir::State::lists=$apt/lists" -o "Dir::Cache=$apt/cache" -o Acquire::Languages=none -o Debug::NoLocking=1
    -o Acquire::Retries=5
  )
  apt-get -q "${options[@]}" update >>"$log" 2>&1
  apt-get -q -y "${options[@]}" --no-install-recommends --download-only install "$@" >>"$log" 2>&1
  for package in "$apt"/cache/archives/*.deb; do
    dpkg -x "$package" "$root" >>"$log" 2>&1
  done
  rm -rf "$apt"
  mkdir -p "$servers/bin"
}

# Debian 13 has MariaDB 11.8. Its mariadb-install-db runs other programs by their paths, so scripts take their places.
fetch_mariadb() {
  local root="$servers/mariadb-11.8" program
  say "downloading mariadb 11.8"
  unpack_with_libraries "$root" "$mariadb_suite" mariadb-server-core mariadb-client-core
  for program in "$root"/usr/{sbin/mariadbd,bin/my_print_defaults,bin/resolveip}; do
    mv "$program" "$program.real" 2>>"$log" || continue
    cat >"$program" <<'END'
#!/bin/sh
# Runs a program of MariaDB with the libraries that belong to it
libraries="$(dirname "$0")/../lib/$(uname -m)-linux-gnu"
exec "$libraries"/ld-linux-*.so.* --library-path "$libraries" "$0.real" "$@"
END
    chmod +x "$program"
  done
  for program in sbin/mariadbd bin/mariadb-install-db; do
    cat >"$servers/bin/${program#*/}-11.8" <<END
#!/bin/sh
usr="\$(dirname "\$(dirname "\$(readlink -f "\$0")")")/mariadb-11.8/usr"
exec "\$usr/$program" "\$@" --basedir="\$usr"
END
    chmod +x "$servers/bin/${program#*/}-11.8"
  done
  "$servers/bin/mariadbd-11.8" --no-defaults --version >>"$log" 2>&1 || {
    say "cannot run mariadb 11.8: see $log"
    rm -rf "$servers"/bin/{mariadbd,mariadb-install-db}-11.8 "$root"
  }
}

# No release of Debian has MySQL, but the development suite has.
fetch_mysql() {
  local root="$servers/mysql"
  say "downloading mysql"
  unpack_with_libraries "$root" "$mysql_suite" mysql-server-core
  cat >"$servers/bin/mysqld-9" <<'END'
#!/bin/sh
# Runs MySQL with the libraries that belong to it
usr="$(dirname "$(dirname "$(readlink -f "$0")")")/mysql/usr"
libraries="$usr/lib/$(uname -m)-linux-gnu"
exec "$libraries"/ld-linux-*.so.* --library-path "$libraries:$usr/lib/mysql/private" "$usr/sbin/mysqld" --no-defaults \
  --lc-messages-dir="$usr/share/mysql" --character-sets-dir="$usr/share/mysql/charsets" \
  --plugin-dir="$usr/lib/mysql/plugin" --secure-file-priv= "$@"
END
  chmod +x "$servers/bin/mysqld-9"
  "$servers/bin/mysqld-9" --version >>"$log" 2>&1 || {
    say "cannot run mysql: see $log"
    rm -rf "$servers/bin/mysqld-9" "$root"
  }
}

# Takes a newer version of a program from another suite. $1: its name, as PROGRAM-SERIES or PROGRAM-newest; $2: the suite;
# $3: the package; $4: the program's directory in /usr; $5: the option that prints its version.
fetch_series() {
  local name="$1" suite="$2" series="${1##*-}"
  [ "$series" != newest ] || series='[0-9]+'
  say "downloading $name"
  unpack_with_libraries "$servers/$name" "$suite" "$3"
  cat >"$servers/bin/$name" <<END
#!/bin/sh
# Runs the program with the libraries that belong to it. HAProxy executes argv[0] again when it reloads.
usr="\$(dirname "\$(dirname "\$(readlink -f "\$0")")")/$name/usr"
libraries="\$usr/lib/\$(uname -m)-linux-gnu"
exec "\$libraries"/ld-linux-*.so.* --library-path "\$libraries" --argv0 "\$0" "\$usr/$4/${name%-*}" "\$@"
END
  chmod +x "$servers/bin/$name"
  [[ "$("$servers/bin/$name" "$5" 2>&1 | tee -a "$log")" =~ \ $series\. ]] || {
    say "cannot run $name, or Debian's suite $suite has another version: see $log"
    rm -rf "${servers:?}/bin/$name" "${servers:?}/$name"
  }
}

has_micromamba() { has micromamba || { say "cannot download $1: needs micromamba" && return 1; }; }

# Debian has no older MySQL, but conda-forge has. $1: the release series.
fetch_mysql_release() {
  say "downloading mysql $1"
  mkdir -p "$servers/bin"
  rm -rf "$servers/mysql-$1"
  if micromamba create -q -y -p "$servers/mysql-$1" -c conda-forge "mysql-server=$1" >>"$log" 2>&1; then
    printf '#!/bin/sh\nexec "$(dirname "$0")/../mysql-%s/bin/mysqld" --no-defaults "$@"\n' "$1" >"$servers/bin/mysqld-$1"
    chmod +x "$servers/bin/mysqld-$1"
  else
    say "cannot download mysql $1: see $log"
  fi
}

# MySQL's own mysqlbinlog and mysql. In Debian, these names are links to MariaDB's programs, which do not know MySQL's GTIDs.
fetch_mysqlbinlog() {
  say "downloading mysqlbinlog"
  mkdir -p "$servers/bin"
  rm -rf "$servers/mysql-client"
  micromamba create -q -y -p "$servers/mysql-client" -c conda-forge mysql-client=8.4 >>"$log" 2>&1 &&
    ln -sf ../mysql-client/bin/{mysql,mysqlbinlog} "$servers/bin" || say "cannot download mysqlbinlog: see $log"
}

# Takes programs that need no other package from conda-forge, and keeps no copy in the package cache.
# $1: the name of the server; $2: its programs, separated by spaces; the other arguments are their packages.
fetch_programs() {
  local name="$1" root="$servers/$1" programs="$2"
  shift 2
  has_micromamba "$name" || return
  say "downloading $name"
  mkdir -p "$servers/bin"
  rm -rf "$root"
  # shellcheck disable=SC2086
  CONDA_PKGS_DIRS="$root/packages" micromamba create -q -y --no-deps -p "$root/programs" -c conda-forge "$@" >>"$log" 2>&1 &&
    (cd "$root/programs/bin" && mv $programs "$servers/bin") || say "cannot download $name: see $log"
  rm -rf "$root"
}

# --- main ---------------------------------------------------------------------------------------------------------

all=(consul zookeeper etcd mariadb mariadb-11.8 postgresql mysql-8.0 mysql-8.4 mysql-9 kubernetes kube-proxy coredns chromium haproxy pgbouncer prometheus promtool
  openssl curl jq cc shellcheck mariadb-backup mysqlbinlog sshd sysbench namespaces mkdocs packaging
  consul-template actionlint npm gh skopeo docker-registry mmdebstrap build patroni repmgr etcd-3.5 haproxy-newest)
[ $# -gt 0 ] || set -- "${all[@]}"
for name in "$@"; do
  if [ "$name" = -h ] || [ "$name" = --help ]; then
    sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit 0
  elif [[ " ${all[*]} " != *" $name "* ]]; then
    say "install-servers: unknown server '$name'; see --help" >&2
    exit 2
  fi
done

mkdir -p "$servers"
packages=()
for name in "$@"; do
  ! is_installed "$name" || continue
  case "$name" in
    consul) fetch_consul ;;
    promtool | prometheus) is_debian_or_ubuntu && unpack_program "$name" prometheus ;;
    docker-registry) is_debian_or_ubuntu && unpack_program "$name" "$name" ;;
    mariadb-11.8) is_debian && fetch_mariadb ;;
    mysql-9) is_debian && fetch_mysql ;;
    etcd-3.5) is_debian && fetch_series "$name" "$etcd_suite" etcd-server bin --version ;;
    haproxy-newest) is_debian && fetch_series "$name" "$haproxy_suite" haproxy sbin -v ;;
    mysql-8.*) has_micromamba "$name" && fetch_mysql_release "${name#mysql-}" ;;
    kubernetes) fetch_programs "$name" 'etcd kubectl kube-apiserver' etcd kubernetes-{server,client}="$kubernetes_release" ;;
    kube-proxy) fetch_programs "$name" kube-proxy "kubernetes-node=$kubernetes_release" ;;
    consul-template) fetch_programs "$name" vault vault ;; # neither Debian nor conda-forge has the program itself
    etcd | coredns | actionlint) fetch_programs "$name" "$name" "$name" ;;
    mysqlbinlog) has_micromamba "$name" && fetch_mysqlbinlog ;;
    mariadb-backup) packages+=(mariadb-backup) ;;
    sshd) packages+=(openssh-server openssh-client) ;;
    patroni) packages+=(patroni python3-etcd) ;;
    mariadb) packages+=(mariadb-server) ;;
    chromium) is_debian && packages+=(chromium chromium-driver) ;; # Ubuntu has only a snap
    zookeeper) is_debian && packages+=(zookeeper) ;; # that of Ubuntu 22.04 is too old for the client
    mkdocs) packages+=(mkdocs mkdocs-material) ;;
    cc) packages+=(gcc libc6-dev) ;;
    namespaces) packages+=(iproute2 nftables) ;;
    build) packages+=(maven git ca-certificates curl bzip2 procps) ;;
    packaging) packages+=(gnupg dpkg-dev binutils systemd procps rpm) ;;
    *) packages+=("$name") ;;
  esac
done
if [ "${#packages[@]}" -gt 0 ] && is_debian_or_ubuntu; then
  if may_be_root; then
    install_packages "${packages[@]}"
  else
    say "cannot install ${packages[*]}: needs root, or sudo without a password"
  fi
fi

missing=()
for name in "$@"; do
  if is_installed "$name"; then
    continue
  elif [ "$name" = zookeeper ]; then
    say "zookeeper: not installed; the tests use the server in their own libraries"
  elif [[ "$name" =~ ^(consul|mariadb|postgresql)$ ]] && docker info >/dev/null 2>&1; then
    say "$name: not installed; the tests run it in a container"
  else
    say "$name: missing; its tests are skipped"
    missing+=("$name")
  fi
done
if [ "${#missing[@]}" -gt 0 ] && [ "${CI:-}" = true ]; then
  say "CI=true does not allow skipped tests: install ${missing[*]}"
  exit 1
fi
