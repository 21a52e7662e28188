#!/usr/bin/env bash
# Damaged datagrams for the codecs and, with `--wire N`, for a pair of this machine:
# `npm run test:long -- packets --count N`. Exit 0: all were refused and nothing changed.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
case " $* " in *" --wire"*) purpose=drill ;; *) purpose=sim ;; esac
if [ "$purpose" = drill ] && [ "$(id -u)" -ne 0 ]; then
  echo "packets: --wire must be run as root" >&2
  exit 3
fi
bash scripts/setup.sh "$purpose" >&2
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
exec node --import=./scripts/typescript.mjs test/long/packets/main.ts "$@"
