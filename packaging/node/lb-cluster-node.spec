# For Enterprise Linux 8, 9 and 10 on x86-64. `npm run package` defines `node_version`, and `tree`,
# the folder that holds what is installed.
# A higher level takes three times as long for a tenth.
%global _binary_payload w0.xzdio
%global source_date_epoch_from_changelog 0
%global clamp_mtime_to_source_date_epoch 1
%global use_source_date_epoch_as_buildtime 1
%global _buildhost reproducible
# The programs stay as they were built, and their libraries are for them alone.
%global __provides_exclude_from ^/usr/libexec/%{name}/.*$
%global __requires_exclude_from ^/usr/libexec/%{name}/.*$
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none

Name:           lb-cluster-node
Version:        %{node_version}
Release:        1
Summary:        Node.js for lb-cluster on hosts whose own is too old
# Node.js itself; LICENSE has those of its libraries too.
License:        MIT
Enhances:       lb-cluster
Requires:       libc.so.6(GLIBC_2.28)(64bit)

%description
The programs of lb-cluster run with this Node.js wherever it is installed. No
other program finds it: a Node.js of the host stays as it is.

%prep

%build

%install
cp -a %{tree}/. %{buildroot}/

%postun
# A running agent goes on with the Node.js of the host.
if [ "$1" -eq 0 ] && [ -x /usr/lib/lb-cluster/restart-agent ]; then
  /usr/lib/lb-cluster/restart-agent || :
fi

%posttrans
# A running agent goes on with this Node.js; what it runs stays as it is.
if [ -x /usr/lib/lb-cluster/restart-agent ]; then /usr/lib/lb-cluster/restart-agent || :; fi

%files
%license /usr/share/licenses/%{name}
%dir /usr/libexec/%{name}
/usr/libexec/%{name}/node
/usr/libexec/%{name}/lib

%changelog
* Wed Dec 23 2026 lb-cluster <lb-cluster@localhost> - %{node_version}-1
- The Node.js of this version.
