#!/usr/bin/env bash
# Runs tiers of tests: npm test -- [TIER]... [ARGUMENT OF MOCHA]..., such as `--grep WORDS`.
#   all    the three below; without a word, the first
#   quick  needs Node.js alone: every test that is in no other tier, and the check unless mocha has
#          arguments. The check counts as one test.
#   host   needs root or system packages: *.host.test.ts, test/host/conformance, test/host/packaging;
#          and the simulations, which only need time
#   lab    makes hosts of namespaces: test/lab
# The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$0")/.."
bash scripts/require-linux.sh "npm test" || exit

tiers=" "
if [ "${1:-}" = all ]; then set -- quick host lab "${@:2}"; fi
while [[ ${1:-} =~ ^(quick|host|lab)$ ]]; do tiers+="$1 " && shift; done
if [[ $tiers == " " && ${1:--} != -* ]]; then
  printf 'test: tier "%s": expected quick, host, lab or all\n' "$1" >&2
  exit 2
fi
if [ "$tiers" = " " ]; then tiers=" quick "; fi
if [ "$tiers" = " quick " ]; then purpose=sim; else purpose=test; fi
bash scripts/setup.sh "$purpose" || exit $?
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
exec node scripts/queue/test.mjs "$tiers" "$@"
