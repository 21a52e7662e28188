#!/usr/bin/env bash
# Installs httpd and the package of lb-cluster on a host of the Vagrantfile, and sets up a watchdog.
# The rest is the work of `lbctl init` and `lbctl join`. Run by `vagrant up` as root, after
# provisioners.rb has put the package into /tmp; may be run again.
set -euo pipefail

fail() { printf 'provision: %s\n' "$*" >&2; exit 1; }
say() { printf 'provision: %s\n' "$*"; }

install_rpm() {
  # Enterprise Linux 10 has no module streams; its nodejs is new enough.
  dnf -q -y module enable nodejs:24 2>/dev/null || true
  dnf -q -y install httpd nftables libndp firewalld "$@"
  # For dnf, another build of the installed version is nothing to do.
  local build=(--queryformat '%{SHA256HEADER}')
  if [ "$(rpm -q "${build[@]}" lb-cluster)" != "$(rpm -qp "${build[@]}" "$1")" ]; then
    dnf -q -y reinstall "$1"
  fi
  systemctl enable --now firewalld
}

# No firewall is on in Debian's boxes. A box that has all that is needed works without a network.
install_deb() {
  export DEBIAN_FRONTEND=noninteractive
  if { command -v apache2 && command -v nft; } >/dev/null && dpkg --install "$@" 2>/dev/null; then
    return
  fi
  # apt cannot install anything beside a package that dpkg has left without its dependencies.
  if [ "$(dpkg-query --show --showformat '${db:Status-Status}' lb-cluster 2>&1)" = unpacked ]; then
    dpkg --remove lb-cluster
  fi
  apt-get -q -y update || say "apt-get update failed; going on with the lists as they are"
  local install=(apt-get -q -y --no-install-recommends install apache2 nftables "$@")
  local node=(/tmp/lb-cluster-node_*.deb)
  # The Node.js of Debian 12 and older is too old.
  if "${install[@]}" --simulate >/dev/null 2>&1; then node=(); fi
  "${install[@]}" "${node[@]}"
}

shopt -s nullglob
if command -v dnf >/dev/null; then
  family=rpm packages=(/tmp/lb-cluster-[0-9]*.rpm)
elif command -v apt-get >/dev/null; then
  family=deb packages=(/tmp/lb-cluster_*.deb)
else
  fail "no dnf and no apt-get here: this knows Enterprise Linux and Debian"
fi
if [ "${#packages[@]}" -eq 0 ]; then
  fail "no $family of lb-cluster in /tmp; run: vagrant provision"
fi
"install_$family" "${packages[@]}"
say "$(lbctl --version), node $(/usr/libexec/lb-cluster/node --version)"

# Clients see which host answers.
uname -n >/var/www/html/index.html

# systemd as PID 1 feeds the machine's watchdog: a host whose kernel hangs is reset.
mkdir -p /etc/systemd/system.conf.d
printf '[Manager]\nRuntimeWatchdogSec=30\n' >/etc/systemd/system.conf.d/lb-watchdog.conf
systemctl daemon-reexec
if [ -e /dev/watchdog0 ]; then say "watchdog: /dev/watchdog0"; else say "no watchdog here"; fi
# The drill cuts the power, and the host has to boot with all of this.
sync --file-system /
