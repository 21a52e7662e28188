#!/usr/bin/env bash
# The lines of the core that the quick tests run: a table, and pages in coverage/. The shell is left
# out, because the tests on real hosts run it as a bundle.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
bash scripts/setup.sh sim
exec node_modules/.bin/c8 --include '{agent/core,base,migrations,site/plan}/**' --exclude '**/*.test.ts' \
  --reporter text --reporter html --skip-full --merge-async \
  node_modules/.bin/mocha --reporter dot --timeout 600000 --ignore '**/*.host.test.ts' \
  '{agent/core,base,migrations,ctl/what-if,site/plan,test/quick,test/sim}/**/*.test.ts'
