#!/usr/bin/env bash
# Makes a Vagrant box of Debian 13 for the provider libvirt from Debian's packages, for machines
# that have no processor support for virtual machines: its own Vagrantfile is emulated-box.rb.
# `npm run test:long -- vagrant` uses it; for everything else take a real box.
# Usage: packaging/vagrant/make-debian-box.sh FILE; as root, needs mmdebstrap, mke2fs and qemu-img.
# It contains what the machines would download (node, httpd, and this checkout's npm packages), so
# that they need no network of their own.
set -euo pipefail
suite=trixie
packages=systemd,systemd-sysv,dbus,udev,kmod,procps,iproute2,iputils-arping,iputils-ping
packages+=,openssh-server,sudo,linux-image-amd64,initramfs-tools,zstd,nodejs,apache2,nftables
packages+=,tcpdump,curl
disk_size=4G

fail() { printf 'make-debian-box: %s\n' "$*" >&2; exit 1; }

box=${1:?usage: make-debian-box.sh FILE}
box=$(readlink -f "$box")
[ "$(id -u)" -eq 0 ] || fail "must be run as root"
key=$(dpkg -L vagrant 2>/dev/null | grep '/keys/vagrant\.pub$') ||
  fail "needs the public key that comes with Debian's package vagrant"

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-debian-box.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
root=$work/root

options=()
here=$(dirname "$(readlink -f "$0")")
. "$here/leave-out.sh"
# One that fails leaves /proc, /sys and /dev of this machine mounted in the tree; they go with the
# namespace, before the tree is removed.
unshare --mount mmdebstrap --quiet --variant=minbase --include="$packages" "${options[@]}" \
  --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d"' \
  --essential-hook='echo MODULES=list >"$1/etc/initramfs-tools/conf.d/box"' \
  --essential-hook='printf "%s\n" virtio_pci virtio_blk virtio_net ext4 i6300esb \
    >"$1/etc/initramfs-tools/modules"' \
  "$suite" "$root"

cp -L "$root/vmlinuz" "$work/vmlinuz"
cp -L "$root/initrd.img" "$work/initrd.img"
rm -rf "$root"/boot/* "$root"/var/cache/apt/* "$root"/var/lib/apt/lists/*
: >"$root/etc/machine-id" # Each host makes its own at its first boot.
rm -f "$root/var/lib/dbus/machine-id" "$root/etc/hostname"
echo "127.0.0.1 localhost" >"$root/etc/hosts"
chroot "$root" useradd --create-home --shell /bin/bash vagrant
install -d -m 700 "$root/home/vagrant/.ssh"
install -m 600 "$key" "$root/home/vagrant/.ssh/authorized_keys"
chroot "$root" chown -R vagrant:vagrant /home/vagrant/.ssh
echo 'vagrant ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/vagrant"
chmod 440 "$root/etc/sudoers.d/vagrant"
echo 'UseDNS no' >"$root/etc/ssh/sshd_config.d/box.conf"
printf '[Match]\nName=eth0\n[Network]\nDHCP=ipv4\n[DHCPv4]\nClientIdentifier=mac\n' \
  >"$root/etc/systemd/network/20-eth0.network"
systemctl --root="$root" --quiet enable systemd-networkd ssh
systemctl --root="$root" --quiet disable apache2
systemctl --root="$root" --quiet mask apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer \
  systemd-networkd-wait-online.service
# The emulator is up to fifty times slower than a host, which systemd's defaults do not allow for.
mkdir -p "$root/etc/systemd/system.conf.d"
printf '[Manager]\nDefault%sSec=600\n' TimeoutStart DeviceTimeout \
  >"$root/etc/systemd/system.conf.d/box.conf"
# As client.sh leaves them after `npm ci`.
mkdir -p "$root/opt/lb-cluster"
cp -a "$here/../../node_modules" "$root/opt/lb-cluster/"
cp "$here/../../package-lock.json" "$root/opt/lb-cluster/node_modules/.installed-lock.json"

truncate -s "$disk_size" "$work/disk.raw"
mke2fs -q -t ext4 -d "$root" "$work/disk.raw"
qemu-img convert -c -o compression_type=zstd -O qcow2 "$work/disk.raw" "$work/box.img"
rm -f "$work/disk.raw"
printf '{"provider": "libvirt", "format": "qcow2", "virtual_size": %d}\n' "${disk_size%G}" \
  >"$work/metadata.json"
cp "$here/emulated-box.rb" "$work/Vagrantfile"
tar --directory "$work" --create --file "$box" metadata.json Vagrantfile vmlinuz initrd.img box.img
