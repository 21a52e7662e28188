#!/usr/bin/env bash
# Runs tiers of tests: npm test -- [TIER]... [ARGUMENT OF MOCHA]..., such as `--grep WORDS`.
#   all    the three below; without a word, the first
#   quick  needs Node.js alone: every test that is in no other tier, and the check unless mocha has
#          arguments. The check counts as one test.
#   host   needs root or system packages: *.host.test.ts, test/host/conformance, test/host/packaging
#   lab    makes hosts of namespaces: test/lab
# The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.

tiers=" "
if [ "${1:-}" = all ]; then set -- quick host lab "${@:2}"; fi
while [[ ${1:-} =~ ^(quick|host|lab)$ ]]; do tiers+="$1 " && shift; done
wants() { [[ $tiers == *" $1 "* ]]; }
if [[ $tiers == " " && ${1:--} != -* ]]; then
  printf 'test: tier "%s": expected quick, host, lab or all\n' "$1" >&2
  exit 2
fi
if [ "$tiers" = " " ]; then tiers=" quick "; fi
mocha_arguments=("$@")
if [ "$tiers" = " quick " ]; then purpose=sim; else purpose=test; fi
bash scripts/setup.sh "$purpose" || exit $?

marked='**/*.host.test.ts'
host_folders='test/host/{conformance,packaging}/**/*.test.ts'
lab_folders='test/lab/**/*.test.ts'
# All the commands that a quick test may call, beside Node.js.
basic_tools=(sh bash basename cat chmod cp cut date dirname echo env false grep head ln ls mkdir
  mkfifo mv nice readlink rm sed sleep sort tail timeout touch tr true wc)

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
passed=0 failed=0

# Material from outside of the project; it stands without it.
if [ -z "${LB_SHARED:-}" ] && [ -d ../shared ]; then
  LB_SHARED=$(readlink -f ../shared)
  export LB_SHARED
fi
if [ -z "${LB_SHARED:-}" ]; then
  echo "test: left out: the documents of the scheduler corpus, which LB_SHARED would name"
fi

# part NAME COMMAND...: begins a run of mocha. Each has a session of its own: Linux shares the
# processors among sessions first, so a long computation of one part does not hold up the processes
# with deadlines of another.
parts=()
declare -A pid_of
trap 'kill -- "${pid_of[@]/#/-}" 2>/dev/null; exit 130' INT TERM HUP
part() {
  local name=$1
  shift
  LB_TEST_COUNTS=$folder/$name.counts LB_TEST_FAILURES=$folder/$name.failures \
    setsid "$@" --reporter scripts/reporter.cjs "${mocha_arguments[@]}" &
  pid_of[$name]=$!
  parts+=("$name")
}
# The same for a part that is shown when it has ended, so that lines do not mix.
beside() { part "$@" >"$folder/$1.said" 2>&1; }

finish_parts() {
  local name status tests_passed tests_failed
  for name in "${parts[@]}"; do
    wait "${pid_of[$name]}"
    status=$? tests_passed=0 tests_failed=0
    unset "pid_of[$name]"
    cat "$folder/$name.said" 2>/dev/null
    if read -r tests_passed tests_failed <"$folder/$name.counts"; then
      passed=$((passed + tests_passed)) failed=$((failed + tests_failed))
    fi 2>/dev/null
    # mocha that ends without its counts, or badly with none failed, has not run the tests.
    if [ "$status" -ne 0 ] && [ "$tests_failed" -eq 0 ]; then failed=$((failed + 1)); fi
  done
  parts=()
}

# Quick tests get no more than they may need, so that one in the wrong tier fails on every machine:
# the basic tools, and in place of root a user without privileges, where the kernel allows it.
run_quick() {
  local tool path
  mkdir "$folder/tools"
  ln -s "$(node -p process.execPath)" "$folder/tools/node"
  for tool in "${basic_tools[@]}"; do
    if path=$(type -P "$tool"); then ln -s "$path" "$folder/tools/"; fi
  done
  local mocha=(env "PATH=$folder/tools" node_modules/.bin/mocha)
  # Not nobody, who may have a cache of tsx in /tmp already, which root could not write then.
  local as_user=(unshare --user --map-user=1 --map-group=1)
  local has_access='fs.accessSync(".", fs.constants.W_OK); fs.readdirSync(process.env.LB_SHARED || ".")'
  if [ "$EUID" -eq 0 ] && "${as_user[@]}" node -e "$has_access" 2>/dev/null; then
    mocha=("${as_user[@]}" "${mocha[@]}")
  fi
  mocha+=(--ignore "$marked" --ignore "$host_folders" --ignore "$lab_folders")
  beside agent "${mocha[@]}" '{agent,base,proto,xml}/**/*.test.ts'
  beside ctl "${mocha[@]}" '{cockpit,ctl}/**/*.test.ts'
  beside others "${mocha[@]}" '{resource-agents,test}/**/*.test.ts'
  if [ "${#mocha_arguments[@]}" -eq 0 ]; then
    if bash scripts/check.sh --no-tests; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  fi
  finish_parts
}

# Most of these wait most of their time, so both tiers run at once.
run_host_and_lab() {
  local mocha=(node_modules/.bin/mocha --timeout 600000)
  if wants lab; then part pairs "${mocha[@]}" --parallel --jobs 3 "$lab_folders"; fi
  if wants host; then
    # One file at a time in each: some run real processes with deadlines, and need a processor.
    beside marked "${mocha[@]}" --ignore 'test/**' --ignore 'node_modules/**' "$marked"
    beside computing "${mocha[@]}" --ignore "$host_folders" --ignore "$lab_folders" "test/$marked"
    beside folders "${mocha[@]}" "$host_folders"
  fi
  finish_parts
}

if wants quick; then run_quick; fi
run_host_and_lab
# Last, where also the end of a long log shows them.
cat "$folder"/*.failures 2>/dev/null
printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]
