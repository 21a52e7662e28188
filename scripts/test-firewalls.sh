#!/usr/bin/env bash
# Compares our reading of firewalld, iptables and ufw with what the kernel lets in. They run in a
# tree of Debian 13, because their packages would filter this machine. FIREWALL_TREE keeps the tree
# for the next run. Further words go to mocha. Debian only, as root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
. scripts/apt-sources.sh

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-firewalls.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
export FIREWALL_TREE=${FIREWALL_TREE:-$work/tree}
if [ ! -d "$FIREWALL_TREE" ]; then
  bash scripts/setup.sh systemd
  mapfile -t options < <(apt_options)
  from=$(mirror)
  unshare --mount mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io "${options[@]}" \
    --include=dbus,procps,nftables,iptables,ipset,firewalld,ufw,fail2ban \
    trixie "$work/new" ${from:+"$from"}
  mv "$work/new" "$FIREWALL_TREE"
fi
node_modules/.bin/mocha --timeout 600000 test/long/firewalls/real-firewalls.ts "$@"
