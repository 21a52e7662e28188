#!/usr/bin/env bash
# Builds the programs when npm installs or packs this folder.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
# For `npm install -g` of a git URL, npm prepares its temporary clone by a global install too
# (https://github.com/npm/cli/issues/8440). That brings no packages, and leaves a link to the clone
# where the package belongs. npm then calls this again, to pack the clone.
if [ "${npm_config_global:-}" = true ] && [ ! -d node_modules/tsx ]; then
  if [ -n "${_PACOTE_NO_PREPARE_:-}" ]; then exit; fi
  place=$(npm root --global)/lb-cluster
  if [[ $PWD == */git-clone* && $(readlink -f "$place") == "$PWD" ]]; then
    rm "$place" && mkdir "$place"
  fi
  npm ci --global=false --prefix . --include=dev --ignore-scripts --loglevel=error
fi
node --import=tsx scripts/build.mjs
