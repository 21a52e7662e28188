#!/usr/bin/env bash
# Compares takeovers with those of keepalived and Pacemaker: `npm run bench -- takeover --runs 10`.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
[ "$(id -u)" -eq 0 ] || { echo "bench takeover: must be run as root" >&2; exit 3; }
needs=(drill keepalived nginx bench)
# Without --parts, all parts run.
if [[ $* != *--parts* || $* == *witness* ]]; then needs+=(witness); fi
if [[ $* != *--only* || $* == *pacemaker* ]]; then needs+=(pacemaker); fi
bash scripts/setup.sh "${needs[@]}" >&2
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
exec node --import=tsx test/drill/takeover-main.ts "$@"
