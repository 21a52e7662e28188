#!/usr/bin/env bash
# Times the scheduler beside crm_simulate: 100, 300 and 1000 primitives in groups of four, and the
# guide's two resources. Exit 0: as fast as it has to be; 1: slower.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
bash scripts/setup.sh planner >&2
if ! command -v crm_simulate >/dev/null; then
  echo "bench scheduler: needs crm_simulate of Pacemaker: not found in PATH" >&2
  exit 3
fi
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
# Built as it is in the programs: the loader of the tests would add a quarter to its time.
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
node_modules/.bin/esbuild test/quick/scheduler/bench/main.ts --bundle --platform=node --target=node20 \
  --log-level=warning --outfile="$folder/bench.cjs"
node "$folder/bench.cjs" "$@"
