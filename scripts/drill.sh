#!/usr/bin/env bash
# Sets the machine up (packages, build) and runs the drill; see `npm run drill -- --help`.
set -euo pipefail
cd "$(dirname "$0")/.."
purpose=drill server=apache previous=
for option in "$@"; do
  case "$option" in nginx | haproxy) if [ "$previous" = --server ]; then server=$option; fi ;; esac
  case "$option" in --server=nginx | --server=haproxy) server=${option#*=} ;; esac
  previous=$option
  # These need no more than the npm packages.
  case "$option" in --help | -h | --clean) purpose=none ;; esac
  # Their servers are on the hosts.
  case "$option" in vagrant | --hosts=vagrant) purpose=sim ;; esac
done
if [ "$purpose" = none ] && [ ! -d node_modules ]; then purpose=sim; fi
if [ "$purpose" != none ]; then bash scripts/setup.sh "$purpose" "$server" >&2; fi
for option in "${@#--with=}"; do
  case $purpose/$option in
    drill/fencing | drill/witness) bash scripts/setup.sh drill "$option" >&2 ;;
  esac
done
exec node --import=tsx test/drill/main.ts "$@"
