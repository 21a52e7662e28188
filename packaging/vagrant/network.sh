#!/usr/bin/env bash
# Gives a machine of the Vagrantfile its name, and its address on the private network, for this and
# later boots. Run as root: network.sh NAME ADDRESS
# Vagrant's own steps for both fail on boxes without ifcfg files, such as AlmaLinux 9.6 and 10:
# https://github.com/hashicorp/vagrant/issues/13744 and 13685.
set -euo pipefail
name=$1 address=$2

fail() { printf 'network: %s\n' "$*" >&2; exit 1; }
has_address() { [ -n "$(ip -o -4 address show to "$address")" ]; }

echo "$name" >/etc/hostname
hostname "$name"
grep -qw "$name" /etc/hosts || echo "127.0.1.1 $name" >>/etc/hosts
if has_address; then exit; fi

# Vagrant logs in through the link of the default route. The private network is the other one.
outer=$(ip -o -4 route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
link=$(ip -o link show | awk -F '[:@] *' -v outer="$outer" \
  '/link\/ether/ && $2 != outer && !found++ { print $2 }')
if [ -z "$outer" ] || [ -z "$link" ]; then
  fail "expected a link with the default route and a second one, found:" \
    "$(ip -o link show | awk -F '[:@] *' '{ printf "%s ", $2 }')"
fi

if systemctl is-active --quiet NetworkManager; then
  nmcli connection delete lb-private >/dev/null 2>&1 || true
  nmcli connection add type ethernet con-name lb-private ifname "$link" \
    connection.autoconnect-priority 100 ipv4.method manual ipv4.addresses "$address/24" \
    ipv6.method link-local
  nmcli connection up lb-private
else
  printf '[Match]\nName=%s\n[Network]\nAddress=%s/24\n' "$link" "$address" \
    >/etc/systemd/network/10-lb-private.network
  systemctl enable --quiet --now systemd-networkd
  networkctl reload
fi
for _ in $(seq 300); do
  if has_address; then exit; fi
  sleep 0.1
done
fail "$link did not get the address $address"
