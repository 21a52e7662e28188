#!/usr/bin/env bash
# Compares with other products: `npm run bench -- takeover` with keepalived, `scheduler` with
# Pacemaker. Further words go to that benchmark.
set -euo pipefail
case ${1:-} in
  takeover | scheduler) exec bash "$(dirname "$0")/bench-$1.sh" "${@:2}" ;;
esac
printf 'bench: "%s": expected takeover or scheduler\n' "${1:-}" >&2
exit 2
