#!/usr/bin/env bash
# Ends with one line and status 3 unless this is Linux with /proc. It has to run under the bash 3.2
# of macOS and under Git Bash, so call it before anything that needs more, such as `readlink -f`.
# Usage: bash scripts/require-linux.sh "npm test" || exit
system=$(uname -s)
if [ "$system" = Linux ]; then
  if [ -e /proc/self/stat ]; then exit 0; fi
  system="Linux without /proc"
fi
printf '%s needs Linux with /proc, and this is %s; to run a drill in virtual machines: %s\n' \
  "${1:-this command}" "$system" 'vagrant up, then vagrant provision --provision-with drill' >&2
exit 3
