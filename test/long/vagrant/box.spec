# What the Vagrantfile's scripts install beyond test/long/systemd/el/stand-ins.spec. The tree has the
# files of firewalld, and make-box.sh adds those of npm.
Name: npm
Version: 1
Release: 1
Summary: Stand-in
License: Apache-2.0
BuildArch: noarch
Provides: firewalld
%description

%install
mkdir -p %{buildroot}/usr/bin
ln -s ../lib/node_modules/npm/bin/npm-cli.js %{buildroot}/usr/bin/npm

%files
/usr/bin/npm
