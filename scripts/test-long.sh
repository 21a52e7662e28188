#!/usr/bin/env bash
# The runs that take too long for continuous integration: `npm run test:long -- [PART]...`.
#   sim                   200 simulated hours, with fresh seeds
#   sim-watch             20 simulated hours in which hosts only serve badly
#   sim-rating            200 seeds in which sites also hang and lose packets, with their exceptions
#   sim-days              1,000 generated days of healthy sites
#   sim-cures             300 of them with a fault, beside the last release: lists the lost curing moves
#   sim-search            every sequence of up to three events
#   sim-settings          those of up to two, in every layout, protection and spacing
#   sim-instant           those of up to two, with the profile instant
#   sim-triples           those of up to three faults of agents and the witness, and a lasting crash
#   sim-mixed             faults of agents in a pair with the last release, which is taken from git
#   sim-releases          where that release recovers from two events, this one has to as well
#   sim-defects           each planted defect has to be found
#   sim-calm              60 seeds with calm times between faults, some with watchdogs
#   upgrade               from the last release, which is built from the history, and back, under
#                         load and with a crash of each host while the two releases run
#   debian-11, debian-12  the package on two hosts of that release, with that upgrade
#   debian-testing        the package on two hosts of Debian testing
#   el                    the installation page and the doctor on hosts like Enterprise Linux
#   init, init-el         `lbctl init`, `join` and the whole life of a pair with each server, on
#                         Debian 13 and on hosts like Enterprise Linux
#   servers               the table of servers without a built-in agent, judged by their clients
#   ansible               the package on Debian 13, and six runs of the playbook
#   fuzz                  hostile input for the parsers, from a fresh seed or FUZZ_SEED
#   sites                 the service watch on 30 drawn sites, its recipes and undone moves; SITES=FIRST-LAST
#   alarms                outages and planned work: headline, exit status, metric and mail;
#                         RECORD=1 renews the metrics on which the rules of Prometheus are tested
#   reference             30 fresh sequences on a pair and on a single server; SEEDS=FIRST-LAST
#   site-files            2,000 fresh histories of commands and writes on random sites; --seeds FIRST-LAST
#   long-faults           a pair beside a single server, through faults that outlast every timeout
#   incurable             what a pair says in faults that no move can cure; --grep, --pairs
#   keepalived            all imported checks and notify scripts beside real keepalived
#   rolling               rolling restart and change of the timing, for all three servers
#   draining              planned moves under lasting connections: three servers, IPv4 and IPv6
#   programs              each program of a host in turn is missing, fails or hangs
#   firewalls             the reading of firewalld, iptables and ufw, against what the kernel does
#   selinux               emulated hosts that enforce Debian's policy
#   watchdogs             an emulated host with iTCO, then with i6300esb
#   paused-guest          two emulated hosts, of which QEMU pauses the active one
#   deploy                all deployments of the three servers, certbot, and large revisions
#   interruptions         kill -9 and a full disk at each step of deploy, rollback, join and destroy
#   documents             the commands of the recipes and the installation page, under systemd
#   docs                  `npm run docs`: dead links fail it, and Chromium searches the site
#   node-22, node-packaged  `npm test` and the drill on that Node.js; needs micromamba
#   npm-git               `npm install -g` of the last commit, from a git URL
#   vagrant               the two commands of the Vagrantfile, on three emulated machines
#   vagrant-containers    the same on containers, with the build on the client and all default drills
# Without a word all of them, as root on Debian. The last line is `N passed, N failed`.
# These take options of their own, and run alone: systemd, guest, both of Vagrant, corpus, oracle,
# cib-export, cluster-import, packets; `words` prints an example of every message.
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
PATH=$PWD/node_modules/.bin:$PATH
# Before an option, a part stands alone, and the options are its own.
count=$#
if [[ ${2:-} == -* ]]; then count=1; fi
case ${1:-}/$count in
  systemd/*) exec bash scripts/systemd-drill.sh --installed "${@:2}" ;;
  upgrade/1) exec bash scripts/systemd-drill.sh --installed --upgrade "${@:2}" ;;
  guest/*) exec bash scripts/systemd-drill.sh --guest "${@:2}" ;;
  corpus/* | oracle/* | cib-export/* | cluster-import/* | packets/* | vagrant/1)
    exec bash "scripts/test-$1.sh" "${@:2}"
    ;;
  vagrant-containers/1) exec bash scripts/systemd-drill.sh --vagrant "${@:2}" ;;
  words/*) exec node --import=tsx test/quick/words/main.ts "${@:2}" ;;
  sim-mixed/1 | sim-releases/1) exec node --import=./scripts/typescript.mjs test/sim/mixed-pair.ts "$1" ;;
  sim-rating/1) exec mocha --timeout 0 test/sim/rating-seeds.ts "${@:2}" ;;
  fuzz/1)
    export FUZZ_SEED=${FUZZ_SEED:-$RANDOM} FUZZ_RUNS=${FUZZ_RUNS:-5000}
    echo "FUZZ_SEED=$FUZZ_SEED"
    exec mocha --timeout 0 test/quick/hostile-*.test.ts "${@:2}"
    ;;
  docs/1) bash scripts/setup.sh docs && mocha --timeout 900000 test/long/docs/manual-site.ts "${@:2}"; exit ;;
  firewalls/1) exec bash scripts/test-firewalls.sh "${@:2}" ;;
  sites/1) npm run -s build && mocha test/long/sites/{sites,silent-moves}.ts "${@:2}"; exit ;;
  alarms/1) npm run -s build && mocha test/long/alarms/{alarms,sources}.ts "${@:2}"; exit ;;
  interruptions/1) npm run -s build && mocha test/long/interruptions/interruptions.ts "${@:2}"; exit ;;
  reference/1) npm run -s build && mocha test/lab/reference/sequences.ts "${@:2}"; exit ;;
  site-files/1) exec node --import=./scripts/typescript.mjs test/host/site-files/main.ts "${@:2}" ;;
  long-faults/1) npm run -s build && mocha test/long/long-faults/table.ts "${@:2}"; exit ;;
  incurable/1) npm run -s build && node --import=./scripts/typescript.mjs test/long/incurable/main.ts "${@:2}"; exit ;;
  rolling/1) npm run -s build && ROLLING=all mocha test/lab/pair/{rolling,interrupted-changes}.test.ts "${@:2}"; exit ;;
  draining/1) npm run -s build && DRAINING=all mocha test/lab/pair/draining.test.ts "${@:2}"; exit ;;
  programs/1) npm run -s build && PROGRAMS=each mocha test/lab/pair/host-programs.test.ts "${@:2}"; exit ;;
  keepalived/1) npm run -s build && LB_KEEPALIVED=all mocha test/lab/pair/beside-keepalived.test.ts "${@:2}"; exit ;;
  node-22/1 | node-packaged/1) exec bash scripts/with-node.sh "${1#node-}" sh -c 'bash scripts/test.sh && bash scripts/drill.sh' ;;
  npm-git/1)
    prefix=$(mktemp -d)
    trap 'rm -rf "$prefix"' EXIT
    # As from a shell: npm would pass on the settings of this run, and the tools of this checkout.
    clean=(env --chdir="$prefix" -u npm_config_local_prefix "PATH=${PATH//$PWD\/node_modules\/.bin:/}")
    "${clean[@]}" npm install -g --prefix "$prefix" "git+file://$PWD#$(git rev-parse HEAD)" &&
      "$prefix/bin/lbctl" --version && "$prefix/bin/lb-agent" --version && [ -x "$prefix/bin/lb-ocf" ]
    exit
    ;;
  deploy/1)
    bash scripts/setup.sh test certbot &&
      LB_DEPLOY=apache,nginx,haproxy mocha test/lab/pair/deploy.test.ts test/lab/pair/deploy-edits.test.ts test/lab/pair/deploy-long.ts test/lab/pair/deploy-clients.test.ts "${@:2}"
    exit
    ;;
esac
shopt -s nullglob
all=(sim sim-watch sim-rating sim-days sim-cures sim-search sim-settings sim-instant sim-triples sim-mixed sim-releases sim-defects sim-calm rolling upgrade debian-11 debian-12 debian-testing el deploy interruptions
  ansible selinux watchdogs paused-guest init init-el servers documents docs keepalived npm-git node-22 node-packaged fuzz sites alarms reference site-files long-faults incurable draining programs firewalls vagrant vagrant-containers)
if [ $# -eq 0 ]; then set -- "${all[@]}"; fi
for name in "$@"; do
  if [[ " ${all[*]} " != *" $name "* ]]; then
    printf 'test-long: part "%s": expected one of %s\n' "$name" "${all[*]}" >&2
    exit 2
  fi
done

results=() failed=0
for name in "$@"; do
  case $name in
    sim)
      seed=${LB_FIRST_SEED:-$((1000000 + RANDOM * 10000))}
      echo "sim: seeds from $seed; LB_FIRST_SEED=$seed repeats them"
      words=(sim -- --seeds "$seed-$((seed + 9999))" --hours 200)
      ;;
    sim-settings) words=(sim -- --search 2 --every-setting) ;;
    sim-watch) words=(sim -- --seeds 10001-11000 --hours 20 --focus serves-badly) ;;
    sim-days) words=(sim -- --days 7001-8000) ;;
    sim-cures) words=(sim -- --days 7001-7300 --with-fault --against "$(<scripts/last-release)") ;;
    sim-search) words=(sim -- --search) ;;
    sim-triples) words=(sim -- --search --only 'agent|witness|^crash a$') ;;
    sim-instant) words=(sim -- --search 2 --token 30) ;;
    sim-defects) words=(sim -- --defects) ;;
    sim-calm) words=(sim -- --seeds 1-60) ;;
    debian-testing) words=(test:long -- systemd --release testing) ;;
    el) words=(test:long -- systemd --release el) ;;
    init) words=(test:long -- systemd --init) ;;
    servers) words=(test:long -- systemd --init table) ;;
    init-el) words=(test:long -- systemd --release el --init) ;;
    documents) words=(drill -- systemd --documents) ;;
    ansible) words=(test:long -- systemd --playbook) ;;
    debian-*) words=(test:long -- systemd --release "${name#debian-}" --with-upgrade) ;;
    selinux) words=(test:long -- guest selinux-join selinux-alone selinux) ;;
    paused-guest) words=(test:long -- guest pause) ;;
    watchdogs) words=(test:long -- guest itco i6300esb) ;;
    *) words=(test:long -- "$name") ;;
  esac
  printf '\n== %s\n' "$name"
  SECONDS=0 result=passed
  npm --silent run "${words[@]}" || result=FAILED failed=$((failed + 1))
  results+=("$(printf '%-6s %5d s  %s' "$result" "$SECONDS" "$name")")
done
printf '%s\n' "" "${results[@]}" "$(($# - failed)) passed, $failed failed"
[ "$failed" -eq 0 ]
