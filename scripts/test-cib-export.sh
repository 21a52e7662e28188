#!/usr/bin/env bash
# Compares exports of CIB files with what they came from: `npm run test:long -- cib-export FOLDER [--all]
# [--no-pcs|--pcs-every=N] [CASE...]`. Each file is read, written as XML and as pcs script, and
# planned by crm_simulate in each form. Files with more than two nodes only with `--all`; the script,
# which takes minutes, for no file or for every Nth one with the other options.
# Exit 0: all the same; 1: something differs; 2: the call is wrong.
set -euo pipefail
called_from=${INIT_CWD:-$PWD}
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PATH:/usr/sbin:/sbin
bash scripts/setup.sh export >&2
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
loader=$PWD/scripts/typescript.mjs main=$PWD/test/long/cib-export/main.ts
cd "$called_from"
exec node --import="$loader" "$main" "$@"
