#!/usr/bin/env bash
# Sets the machine up (packages, build) and runs the drill; see `npm run drill -- --help`.
# `faults` or `systemd` as the first word runs that drill instead.
# An ordinary user runs it as the root of a user namespace. Exit 3: it needs root, or Linux.
set -euo pipefail
cd "$(dirname "$0")/.."
bash scripts/require-linux.sh "npm run drill"
case ${1:-} in
  faults) exec bash scripts/fault-drill.sh "${@:2}" ;;
  systemd) exec bash scripts/systemd-drill.sh "${@:2}" ;;
esac
PATH=$PATH:/usr/sbin:/sbin
needs=(drill) has_lab=yes previous=
for option in "$@"; do
  for word in "$previous=$option" "$option"; do
    case $word in
      --server=nginx | --server=haproxy | --with=fencing | --with=witness) needs+=("${word#*=}") ;;
      --network=probe) needs+=(haproxy witness) ;;
      --network=routed) needs+=(routed witness) ;;
      --network=api) needs+=(witness) ;;
      --scenario=hold-cost | --scenario=drain-cost) needs+=(wrk) ;;
      # These need no more than the npm packages; the servers of Vagrant's hosts are on the hosts.
      --help | -h | --hosts=vagrant) needs[0]=sim has_lab=no ;;
      --clean | --clean=*) needs[0]=sim ;;
    esac
  done
  previous=$option
done
# Ubuntu 24.04 is such a system. Asked first, so that nobody installs packages in vain.
if [ "$(id -u)" -ne 0 ] && [ "$has_lab" = yes ] &&
  ! refusal=$(unshare --map-root-user --net --mount true 2>&1); then
  echo "drill: this system lets only root make user namespaces ($refusal)." \
    'Run: sudo env "PATH=$PATH" npm run drill; or without root, in virtual machines:' \
    "vagrant up, then vagrant provision --provision-with drill" >&2
  exit 3
fi
bash scripts/setup.sh "${needs[@]}" >&2

drill=(node --import=./scripts/typescript.mjs test/drill/main.ts "$@")
if [ "$(id -u)" -eq 0 ] || [ "$has_lab" = no ]; then exec "${drill[@]}"; fi
# tsx names its cache after the user id: that of the machine's root is not for others to fill.
TSX_DISABLE_CACHE=1 exec unshare --map-root-user "${drill[@]}"
