# build.sh defines the macros that begin with "heliograph". The scriptlets include the scripts of the Debian package,
# and give them the arguments that dpkg would.

# The files are final: do not repack the jars, or rewrite the scripts' interpreters.
%global __os_install_post %{nil}
%global _binary_payload w6.gzdio
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1

Name: heliograph
Version: %{heliograph_version}
Release: 1
Summary: Master discovery and failover for replicated databases
License: Apache-2.0
BuildArch: noarch
# The helper for database hosts needs Perl, but a node does not.
AutoReqProv: no
Recommends: java-25-headless
# curl for the hooks, and kill for "systemctl reload"
Requires: bash /usr/bin/curl /usr/bin/kill
Requires(pre): /usr/sbin/groupadd /usr/sbin/useradd

%description
Publishes the master of each database cluster to Consul, ZooKeeper, etcd,
Kubernetes or a SQL table in every data centre. For MySQL and MariaDB, it also
runs switchovers and manual or automatic failovers.

%install
cp -a "%{heliograph_files}"/etc "%{heliograph_files}"/usr "%{buildroot}"
cp -a "%{heliograph_files}"/lib "%{buildroot}/usr"

%files
%defattr(-,root,root,-)
%config(noreplace) /etc/default/heliograph
/usr/bin/*
/usr/lib/heliograph
/usr/lib/systemd/system/heliograph.service
/usr/share/bash-completion/completions/heliograph
/usr/share/doc/heliograph
/usr/share/man/man1/*

%pre
set -e
getent group heliograph >/dev/null || groupadd --system heliograph
getent passwd heliograph >/dev/null ||
  useradd --system --gid heliograph --home-dir /var/lib/heliograph --shell /usr/sbin/nologin heliograph

%post
# The argument of posttrans does not tell an upgrade from an installation in every version of rpm.
[ "$1" -eq 1 ] || touch /run/heliograph.upgraded

%posttrans
# Until now, the jars of the old version were still there, and a restarted node would have loaded them.
set -- configure ""
if rm /run/heliograph.upgraded 2>/dev/null; then set -- configure upgraded; fi
%include debian/postinst

%preun
# The argument counts the versions that remain, so it is not 0 in an upgrade.
[ "$1" -eq 0 ] || exit 0
set -- remove
%include debian/prerm

%postun
[ "$1" -eq 0 ] || exit 0
set -- purge
%include debian/postrm
