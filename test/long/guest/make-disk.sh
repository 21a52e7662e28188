#!/usr/bin/env bash
# Installs the package into a copy of the tree, WORK/root, which the other host boots from too, and
# makes the guests' disks of it. Here the policy is built and the files are labelled in seconds; a
# guest would need minutes. Usage: make-disk.sh TREE LAYER WORK, in a mount namespace of its own.
set -euo pipefail
tree=$1 layer=$2 work=$3
root=$work/root
inside() { chroot "$root" "$@"; }

cp -a "$tree" "$root"
units=$root/etc/systemd/system
cp "$layer/etc/systemd/system/lab-network.service" "$units/"
ln -s ../lab-network.service "$units/multi-user.target.wants/"
cp "$work"/packages/lb-cluster_*.deb "$root/root/lb-cluster.deb"
mount -t proc proc "$root/proc"

# Members of both groups, who are confined when they log in.
printf '%s\n' reader:user_u:s0 changer:staff_u:s0 \
  >"$root/var/lib/selinux/default/active/seusers.local"
for user in reader changer; do inside useradd --create-home "$user"; done
# Debian's policy does not let Debian's HAProxy run its own haproxy.cfg, with or without a cluster.
cat >"$root/root/lab.cil" <<'END'
(allow haproxy_t self (capability (dac_override fsetid sys_chroot)))
(allow haproxy_t urandom_device_t (chr_file (open read)))
(allow haproxy_t sysctl_vm_t (dir (search)))
(allow haproxy_t sysctl_vm_overcommit_t (file (open read)))
(allow haproxy_t http_cache_port_t (tcp_socket (name_bind)))
END
inside semodule --install /root/lab.cil
inside dpkg --install /root/lb-cluster.deb >/dev/null
inside usermod --groups haclient reader
inside usermod --groups haadmin changer
ssh-keygen -q -t ed25519 -N '' -f "$work/key"
install -m 644 "$work/key.pub" "$root/etc/ssh/authorized_keys"
printf '%s\n' 'AuthorizedKeysFile /etc/ssh/authorized_keys' 'LoginGraceTime 0' \
  >"$root/etc/ssh/sshd_config.d/lab.conf"

sed -i 's/^SELINUX=.*/SELINUX=enforcing/' "$root/etc/selinux/config"
# Without auditd denials go to the kernel's log, which must not drop any.
echo 'kernel.printk_ratelimit = 0' >"$root/etc/sysctl.d/lab.conf"
systemctl --root="$root" --quiet disable apache2 nginx haproxy getty@tty1 \
  {apt-daily,apt-daily-upgrade,dpkg-db-backup,fstrim,logrotate}.timer
systemctl --root="$root" --quiet mask serial-getty@ttyS0 user@ ldconfig systemd-hwdb-update \
  systemd-journal-catalog-update
# Not the file of its distribution's unit, so that HAProxy runs in one that the cluster writes.
printf '\nfrontend lab\n  bind :8080\n  http-request return status 200\n' |
  cat "$root/etc/haproxy/haproxy.cfg" - >"$root/etc/haproxy/lab.cfg"
# The same for nginx.
cat >"$root/etc/nginx/lab.conf" <<'END'
pid /run/nginx.pid;
events {}
http { server { listen 443; return 200; } }
END

# The guest is up to fifty times slower than a host.
mkdir -p "$units"/{lb-agent,lab-network}.service.d "$units.conf.d"
printf '[Manager]\nDefault%sSec=600\n' TimeoutStart DeviceTimeout >"$units.conf.d/lab-slow.conf"
printf '[Service]\nExecStartPre=-/usr/sbin/modprobe virtio_net\n' \
  >"$units/lab-network.service.d/lab.conf"
printf '[Service]\nTimeoutStartSec=600\nWatchdogSec=0\n' >"$units/lb-agent.service.d/lab.conf"

printf '%s\n' '127.0.0.1 localhost' '192.168.33.18 ip1' '192.168.33.19 ip2' >"$root/etc/hosts"
touch "$root"/etc/{lab-address,hostname,machine-id}
echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"

inside mktirfs -o /boot/lab.img -m no -M no --include-modules=crc32c_generic,virtio_blk,ext4 \
  "$(ls "$root/usr/lib/modules")"
mv "$root/boot/lab.img" "$work/initrd.img"
mv "$root"/boot/vmlinuz-* "$work/vmlinuz"
umount "$root/proc"
inside sh -c 'cd /etc/selinux/default && setfiles -F -c policy/policy.* contexts/files/file_contexts /'
for host in ip1=192.168.33.18 ip2=192.168.33.19; do
  echo "${host#*=}/24" >"$root/etc/lab-address"
  echo "${host%=*}" | tee "$root/etc/hostname" >"$root/var/www/html/index.html"
  tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
  mke2fs -q -t ext4 -d "$root" "$work/${host%=*}.raw" 2G >/dev/null
done
: >"$root/etc/machine-id"
