#!/usr/bin/env bash
# Measures what a request costs in a pair, against the bare server: `npm run bench -- load`.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
[ "$(id -u)" -eq 0 ] || { echo "bench load: must be run as root" >&2; exit 3; }
bash scripts/setup.sh drill nginx haproxy wrk >&2
unset NODE_EXTRA_CA_CERTS # Read by every Node.js start, which costs 25 ms each time.
exec node --import=tsx test/drill/bench/load-main.ts "$@"
