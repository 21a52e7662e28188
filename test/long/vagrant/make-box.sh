#!/usr/bin/env bash
# Adds to the layer of the hosts like Enterprise Linux what a Vagrant box has: the user vagrant with
# Vagrant's public key and sudo, and no firewall. The machines have no network, so a filled cache
# stands in for npm's registry. Part of scripts/systemd-drill.sh --vagrant.
# Usage: make-box.sh TREE WORK
set -euo pipefail
umask 022
tree=$1 work=$2 layer=$2/layer

put() { mkdir -p "$layer${1%/*}" && cat >"$layer$1"; }

mkdir -p "$layer/etc/systemd/system/multi-user.target.wants" "$layer/usr/lib/node_modules"
# As after `systemctl disable`: the device 0:0 hides the tree's link in an overlay.
mknod "$layer/etc/systemd/system/multi-user.target.wants/firewalld.service" c 0 0
cp -p "$tree"/etc/{passwd,group,shadow} "$layer/etc/"
echo 'vagrant:x:1000:1000::/home/vagrant:/bin/bash' >>"$layer/etc/passwd"
echo 'vagrant:x:1000:' >>"$layer/etc/group"
echo 'vagrant:*:1::::::' >>"$layer/etc/shadow"
put /home/vagrant/.ssh/authorized_keys <"$(dpkg -L vagrant | grep '/keys/vagrant\.pub$')"
chown -R 1000:1000 "$layer/home/vagrant"
put /etc/sudoers <<'END'
Defaults env_reset, !fqdn, secure_path=/sbin:/bin:/usr/sbin:/usr/bin
root ALL=(ALL) ALL
vagrant ALL=(ALL) NOPASSWD: ALL
END

rpmbuild --quiet -bb --define "_topdir $work/box" test/long/vagrant/box.spec 2>"$work/log" ||
  { tail -n 20 "$work/log" >&2; exit 2; }
cp "$work"/box/RPMS/*/*.rpm "$layer/srv/el/"
createrepo_c --quiet --no-database "$layer/srv/el"
cp -a "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$layer/usr/lib/node_modules/npm"
cp package.json package-lock.json "$work/box/"
npm ci --prefix "$work/box" --cache "$layer/root/.npm" --include=dev --ignore-scripts --no-audit \
  --no-fund --loglevel=error
rm -rf "$work/box"
printf 'offline=true\nregistry=%s\n' "$(npm config get registry)" | put /root/.npmrc
