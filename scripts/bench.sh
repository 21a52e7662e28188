#!/usr/bin/env bash
# Measures side by side: `npm run bench -- takeover` and `pauses` with keepalived, `commands` and
# `cost` with an older release, `idle` with one under systemd, `load` with the bare server, `engine`
# without V8's flags, `scheduler` with Pacemaker. Further words go to that benchmark.
set -euo pipefail
case ${1:-} in
  takeover | pauses | commands | cost | load | engine | scheduler) exec bash "$(dirname "$0")/bench-$1.sh" "${@:2}" ;;
  idle) exec bash "$(dirname "$0")/systemd-drill.sh" --installed --idle "${@:2}" ;;
esac
printf 'bench: "%s": expected takeover, pauses, commands, cost, idle, load, engine or scheduler\n' "${1:-}" >&2
exit 2
