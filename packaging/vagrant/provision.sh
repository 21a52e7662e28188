#!/usr/bin/env bash
# Gives a host of the pair of this machine httpd, the package of lb-cluster and a watchdog. The rest
# is the work of `lbctl init` and `lbctl join`. Run by `vagrant up` as root, after the packages of
# `npm run package` were put into /tmp; may be run again.
set -euo pipefail

fail() { printf 'provision: %s\n' "$*" >&2; exit 1; }
say() { printf 'provision: %s\n' "$*"; }

install_everything() {
  if command -v dnf >/dev/null; then
    # Enterprise Linux 10 has no module streams; its nodejs is new enough.
    dnf -q -y module enable nodejs:22 2>/dev/null || true
    dnf -q -y install httpd nftables libndp firewalld /tmp/lb-cluster-*.noarch.rpm
    systemctl enable --now firewalld
  elif command -v apt-get >/dev/null; then
    # No firewall is on in Debian's boxes. What is in the box already needs no network.
    export DEBIAN_FRONTEND=noninteractive
    if ! dpkg --install /tmp/lb-cluster[_-]*.deb 2>/dev/null ||
      ! { command -v apache2 && command -v nft; } >/dev/null; then
      apt-get -q -y update
      # apt completes what dpkg has left only when it is given no package.
      apt-get -q -y --no-install-recommends --fix-broken install
      apt-get -q -y --no-install-recommends install apache2 nftables /tmp/lb-cluster[_-]*.deb
    fi
  else
    fail "no dnf and no apt-get here: this knows Enterprise Linux and Debian"
  fi
}

install_everything
say "$(lbctl --version), node $(/usr/libexec/lb-cluster/node --version)"

# Clients see which host answers.
hostname >/var/www/html/index.html

# systemd as PID 1 feeds the machine's watchdog: a host whose kernel hangs is reset.
mkdir -p /etc/systemd/system.conf.d
printf '[Manager]\nRuntimeWatchdogSec=30\n' >/etc/systemd/system.conf.d/lb-watchdog.conf
systemctl daemon-reexec
if [ -e /dev/watchdog0 ]; then say "watchdog: /dev/watchdog0"; else say "no watchdog here"; fi
