#!/bin/sh
# Runs the lbctl of this checkout, and keeps each help text in the folder LB_HELP_CACHE. The checks
# of all releases ask for mostly the same texts, and each would cost a start of Node.js.
lbctl=${0%/*}/../bin/lbctl
case $* in
  *[!a-z0-9_\ -]*) exec "$lbctl" "$@" ;;
  *--help) ;;
  *) exec "$lbctl" "$@" ;;
esac
kept=${LB_HELP_CACHE:?expected a folder}/$*
if [ ! -e "$kept" ]; then
  mkdir -p "$LB_HELP_CACHE"
  "$lbctl" "$@" >"$kept.$$" || { status=$?; cat "$kept.$$"; exit $status; }
  mv "$kept.$$" "$kept"
fi
exec cat "$kept"
