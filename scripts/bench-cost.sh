#!/usr/bin/env bash
# Measures memory, processor time and large moves: `npm run bench -- cost --older PACKAGE.deb`.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
[ "$(id -u)" -eq 0 ] || { echo "bench cost: must be run as root" >&2; exit 3; }
bash scripts/setup.sh drill nginx bench >&2
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
ulimit -n hard
exec node --import=tsx test/drill/bench/cost-main.ts "$@"
