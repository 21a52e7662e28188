#!/usr/bin/env bash
# Times the daily commands, beside a plain script and the last release: `npm run bench -- commands`.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
[ "$(id -u)" -eq 0 ] || { echo "bench commands: must be run as root" >&2; exit 3; }
bash scripts/setup.sh drill nginx haproxy >&2
unset NODE_EXTRA_CA_CERTS # Read by every Node.js start, which costs 25 ms each time.
exec node --import=tsx test/drill/bench/commands/main.ts "$@"
