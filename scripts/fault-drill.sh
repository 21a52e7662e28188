#!/usr/bin/env bash
# Breaks a pair at random, again and again: `npm run drill -- faults --sequences N --seed S`.
# Exit 0: no rule was broken; 1: one was; 2: the call is wrong; 3: not root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
[ "$(id -u)" -eq 0 ] || { echo "drill faults: must be run as root" >&2; exit 3; }
bash scripts/setup.sh drill >&2
for option in "${@#--with=}"; do
  case $option in fencing | witness) bash scripts/setup.sh drill "$option" >&2 ;; esac
done
exec node --import=./scripts/typescript.mjs test/drill/faults/main.ts "$@"
