#!/usr/bin/env bash
# Measures what each of V8's flags gains: `npm run bench -- engine`.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
[ "$(id -u)" -eq 0 ] || { echo "bench engine: must be run as root" >&2; exit 3; }
bash scripts/setup.sh drill nginx >&2
unset NODE_EXTRA_CA_CERTS # Read by every Node.js start, which costs 25 ms each time.
exec node --import=tsx test/drill/bench/engine-main.ts "$@"
