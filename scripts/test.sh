#!/usr/bin/env bash
# Sets up, checks, and runs every test but the long simulations. Arguments go to mocha, such as
# `--grep WORDS`. The last line is `N passed, N failed`; the check counts as one of them.
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
bash scripts/setup.sh test || exit $?
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
passed=0 failed=0
if bash scripts/check.sh --no-tests; then passed=1; else failed=1; fi

# Tests that take a folder of outside material find it here; without it they have none to run on.
if [ -z "${LB_SHARED:-}" ] && [ -d ../shared ]; then
  LB_SHARED=$(readlink -f ../shared)
  export LB_SHARED
fi

# Each part has a session of its own: Linux shares the processors among sessions first, so a long
# computation of one part does not hold up the processes with deadlines of another.
declare -A pid_of
trap 'kill -- "${pid_of[@]/#/-}" 2>/dev/null; exit 130' INT TERM HUP
begin_part() {
  local name=$1
  shift
  LB_TEST_COUNTS=$folder/$name.counts LB_TEST_FAILURES=$folder/$name.failures \
    setsid node_modules/.bin/mocha --reporter scripts/reporter.cjs "$@" &
  pid_of[$name]=$!
}
add_part() {
  local name=$1 status=$2 tests_passed=0 tests_failed=0
  if read -r tests_passed tests_failed <"$folder/$name.counts"; then
    passed=$((passed + tests_passed)) failed=$((failed + tests_failed))
  fi 2>/dev/null
  # mocha that ends without its counts, or badly with none failed, has not run the tests.
  if [ "$status" -ne 0 ] && [ "$tests_failed" -eq 0 ]; then failed=$((failed + 1)); fi
}
# Tests with a pair wait most of their time: several run at once, and the others beside them.
with_a_pair='test/{pair,examples,lab}/**/*.test.ts'
# The seeds are one file that takes minutes: among the others it would begin last.
seeds=test/sim/seeds.test.ts
beside() { begin_part "$@" >"$folder/$1.said" 2>&1; }
beside seeds "$@" "$seeds"
# One file at a time in each: some run real processes with deadlines, and need a processor.
beside programs "$@" '{agent,base,cockpit,ctl,proto,xml}/**/*.test.ts'
beside others "$@" --ignore "$with_a_pair" --ignore "$seeds" '{resource-agents,test}/**/*.test.ts'
begin_part pairs --parallel --jobs 3 "$@" "$with_a_pair"
wait "${pid_of[pairs]}"
add_part pairs $?
for name in programs others seeds; do
  wait "${pid_of[$name]}"
  add_part "$name" $?
  cat "$folder/$name.said"
done
# Last, where also the end of a long log shows them.
cat "$folder"/*.failures 2>/dev/null
printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]
