#!/usr/bin/env bash
# The runs that take too long for continuous integration: `npm run test:long -- [PART]...`.
#   sim                   200 simulated hours
#   sim-search            every sequence of up to three events
#   sim-instant           those of up to two, with the profile instant
#   sim-defects           each planted defect has to be found
#   sim-calm              60 seeds with calm times between faults, some with watchdogs
#   debian-11, debian-12  the package on two hosts of that release, with the upgrades from the
#                         released packages where ../shared/released has them
#   debian-testing        the package on two hosts of Debian testing
#   el                    the installation page and the doctor on hosts like Enterprise Linux
#   init, init-el         `lbctl init` and `join` on Debian 13, and on hosts like Enterprise Linux
#   ansible               the package on Debian 13, and six runs of the playbook
#   rolling               rolling restart and change of the timing, for all three servers
#   selinux               an emulated host that enforces Debian's policy
#   watchdogs             an emulated host with iTCO, then with i6300esb
#   deploy                all deployments of the three servers, certbot, and large revisions
#   vagrant               two emulated machines
# Without a word all of them, as root on Debian. The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
shopt -s nullglob
all=(sim sim-search sim-instant sim-defects sim-calm rolling debian-11 debian-12 debian-testing el deploy
  ansible selinux watchdogs init init-el vagrant)
if [ $# -eq 0 ]; then set -- "${all[@]}"; fi
for name in "$@"; do
  if [[ " ${all[*]} " != *" $name "* ]]; then
    printf 'test-long: part "%s": expected one of %s\n' "$name" "${all[*]}" >&2
    exit 2
  fi
done

older=()
for file in ../shared/released/{,*/}lb-cluster_*_all.deb; do older+=(--older "$file"); done

results=() failed=0
for name in "$@"; do
  case $name in
    sim) words=(sim -- --hours 200) ;;
    sim-search) words=(sim -- --search) ;;
    sim-instant) words=(sim -- --search 2 --token 30) ;;
    sim-defects) words=(sim -- --defects) ;;
    sim-calm) words=(sim -- --seeds 1-60) ;;
    debian-testing) words=(test:systemd -- --release testing) ;;
    el) words=(test:systemd -- --release el) ;;
    init) words=(test:systemd -- --init) ;;
    init-el) words=(test:systemd -- --release el --init) ;;
    ansible) words=(test:systemd -- --playbook) ;;
    debian-*) words=(test:systemd -- --release "${name#debian-}" ${older[@]+"${older[@]}"}) ;;
    rolling) words=(test:rolling) ;;
    selinux) words=(test:guest -- selinux) ;;
    watchdogs) words=(test:guest -- itco i6300esb) ;;
    deploy) words=(test:deploy) ;;
    vagrant) words=(test:vagrant) ;;
  esac
  printf '\n== %s\n' "$name"
  SECONDS=0 result=passed
  npm --silent run "${words[@]}" || result=FAILED failed=$((failed + 1))
  results+=("$(printf '%-6s %5d s  %s' "$result" "$SECONDS" "$name")")
done
printf '%s\n' "" "${results[@]}" "$(($# - failed)) passed, $failed failed"
[ "$failed" -eq 0 ]
