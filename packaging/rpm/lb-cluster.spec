# For Enterprise Linux 8, 9 and 10. Source0 holds the tree as it is installed; `npm run package`
# makes it. Paths and scriptlets are written out: rpm's macros for systemd are not on every build host.
%{!?_unitdir: %global _unitdir /usr/lib/systemd/system}
%{!?_sysusersdir: %global _sysusersdir /usr/lib/sysusers.d}
%{!?_tmpfilesdir: %global _tmpfilesdir /usr/lib/tmpfiles.d}
%global programs /usr/lib/lb-cluster
# Read by rpm of every release, as zstd is not; higher levels take five times as long for a fifth.
%global _binary_payload w2.xzdio
%global source_date_epoch_from_changelog 0
%global clamp_mtime_to_source_date_epoch 1
%global use_source_date_epoch_as_buildtime 1
%global _buildhost reproducible

Name:           lb-cluster
Version:        0.10.0
# No dist tag: one file serves all these releases, wherever it was built.
Release:        %{?package_release}%{!?package_release:1}
Summary:        Two-node failover manager for HTTP load balancers
# The second half are packages in the bundles; THIRD-PARTY names them.
License:        Apache-2.0 AND BSD-3-Clause AND ISC AND MIT
Source0:        %{name}-%{version}.tar.gz
BuildArch:      noarch

# A module stream on EL 8 and 9; a plain or a parallel package on EL 10; or the one that we bring.
Requires:       (nodejs >= 1:20.19 or nodejs20 >= 1:20.19 or nodejs22 or nodejs24 or nodejs26 or lb-cluster-node)
Requires:       (/usr/bin/node or nodejs24 or nodejs26 or lb-cluster-node)
Requires:       findutils
Requires:       iproute
Requires:       iputils
Requires:       nftables
Requires:       procps-ng
Requires:       systemd
Requires:       tar
Requires:       util-linux
# Advertises IPv6 addresses.
Recommends:     libndp

%description
Runs a virtual address and a web server (Apache httpd, nginx, HAProxy) on one
of two hosts, and moves both to the other host when something breaks. lb-agent
supervises resources through resource agents; lbctl controls it with the
commands of pcs.

%package cockpit
Summary:        Page in Cockpit for lb-cluster
Requires:       %{name} = %{version}
Requires:       cockpit-bridge

%description cockpit
Shows the pair in Cockpit as it changes: both hosts, what runs where, what
happened and how long clients waited. Moves services and tries failovers.

%package pacemaker-tools
Summary:        Names of Pacemaker's tools for lb-cluster
Requires:       %{name} = %{version}
# The old guide types both, and a minimal installation of EL 9 or 10 has neither.
Recommends:     (initscripts-service or initscripts)
Recommends:     chkconfig
Conflicts:      corosync
Conflicts:      pacemaker
Conflicts:      pacemaker-cli
Conflicts:      pcs

%description pacemaker-tools
crm_mon, pcs, cibadmin, crm_resource, corosync-quorumtool and others by their
names, for scripts, exporters and checks that call them. lbctl answers.

%prep
%setup -q

%build

%install
cp -a . %{buildroot}/

# Each package refuses for itself, because rpm goes on with the others.
%pre -f %{before_upgrade}

%pre cockpit -f %{before_upgrade}

%pre pacemaker-tools -f %{before_upgrade}

%post
%{programs}/selinux-module install || :
systemd-sysusers lb-cluster.conf >/dev/null 2>&1 || :
systemd-tmpfiles --create lb-cluster.conf >/dev/null 2>&1 || :
if [ "$1" -eq 1 ]; then
  systemctl --no-reload preset lb-agent.service >/dev/null 2>&1 || :
  %{programs}/firewall-service install || :
fi

%preun
# A removal, not an upgrade: addresses move to the other node, and systemd gets the servers back.
if [ "$1" -eq 0 ]; then
  %{programs}/firewall-service remove || :
  if [ -e /etc/lb-cluster/cluster.yaml ] && [ -d /run/systemd/system ]; then
    lbctl cluster leave </dev/null || :
  fi
  systemctl --no-reload disable --now lb-agent.service lb-watchdog.service >/dev/null 2>&1 || :
  # An agent that was killed may have left its counters.
  if [ -e /run/lb-cluster/watch-table ]; then nft delete table inet lb_cluster_watch 2>/dev/null || :; fi
  if [ -e /run/lb-cluster/ports-table ]; then nft delete table inet lb_cluster_ports 2>/dev/null || :; fi
  %{programs}/selinux-module remove || :
fi

%postun
if [ "$1" -eq 0 ]; then systemctl daemon-reload >/dev/null 2>&1 || :; fi

%posttrans
# After an upgrade the new agent takes over from the old one, and resources stay as they are.
%{programs}/restart-agent || :

%files
%license /usr/share/licenses/%{name}
%doc /usr/share/doc/%{name}
/usr/bin/lbctl
/usr/bin/lb-agent
%{programs}
%dir /usr/libexec/lb-cluster
/usr/libexec/lb-cluster/lb-backoff
/usr/libexec/lb-cluster/lb-handover
/usr/libexec/lb-cluster/lb-watchdog
/usr/libexec/lb-cluster/node
%{_unitdir}/lb-agent.service
%{_unitdir}/lb-handover@.service
%{_unitdir}/lb-watchdog.service
%{_unitdir}/lbcluster.slice
%{_sysusersdir}/lb-cluster.conf
%{_tmpfilesdir}/lb-cluster.conf
%config(noreplace) /etc/sysconfig/lb-agent
%dir /etc/lb-cluster
%dir %attr(0750, root, root) /var/lib/lb-cluster
%dir %attr(0750, root, root) /var/log/lb-cluster
%dir /usr/lib/firewalld
%dir /usr/lib/firewalld/services
/usr/lib/firewalld/services/lb-cluster.xml
%dir /usr/lib/ocf
%dir /usr/lib/ocf/resource.d
/usr/lib/ocf/resource.d/lb
%dir /usr/share/bash-completion
%dir /usr/share/bash-completion/completions
/usr/share/bash-completion/completions/lbctl
%dir /usr/share/zsh
%dir /usr/share/zsh/site-functions
/usr/share/zsh/site-functions/_lbctl
%dir /usr/share/fish
%dir /usr/share/fish/vendor_completions.d
/usr/share/fish/vendor_completions.d/lbctl.fish
%{_mandir}/man5/lb-*.5.gz
%{_mandir}/man7/lb-*.7.gz
%{_mandir}/man8/lb*.8.gz

%files cockpit
/usr/share/cockpit/lb-cluster

%files pacemaker-tools
/usr/sbin/*
%{_unitdir}/cman.service
%{_unitdir}/corosync.service
%{_unitdir}/pacemaker.service
%{_unitdir}/lb-agent.service.d
%{_unitdir}/lb-cluster-conf.service

%changelog
* Sat Jan 09 2027 lb-cluster <lb-cluster@localhost> - 0.10.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Mon Jan 04 2027 lb-cluster <lb-cluster@localhost> - 0.9.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Mon Jan 04 2027 lb-cluster <lb-cluster@localhost> - 0.8.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Sun Jan 03 2027 lb-cluster <lb-cluster@localhost> - 0.7.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Sat Jan 02 2027 lb-cluster <lb-cluster@localhost> - 0.6.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Thu Dec 31 2026 lb-cluster <lb-cluster@localhost> - 0.5.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Wed Dec 30 2026 lb-cluster <lb-cluster@localhost> - 0.4.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Mon Dec 28 2026 lb-cluster <lb-cluster@localhost> - 0.3.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Sat Dec 26 2026 lb-cluster <lb-cluster@localhost> - 0.2.0-1
- Before you upgrade, read /usr/share/doc/lb-cluster/docs/migrate/upgrade-notes.md.

* Sat Nov 21 2026 lb-cluster <lb-cluster@localhost> - 0.1.0-1
- First package; /usr/share/doc/lb-cluster/CHANGELOG.md says what changes for operators.
