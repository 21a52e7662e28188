#!/usr/bin/env bash
# Runs a command with another Node.js, from conda-forge. It is kept in node_modules/.cache.
# Usage: scripts/with-node.sh VERSION COMMAND...; `packaged` is the version of lb-cluster-node.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
fail() { printf 'with-node: %s\n' "$*" >&2; exit 2; }

version=${1:-}
if [ "$version" = packaged ]; then
  version=$(sed -n 's/^nodejs=\([^=]*\)=.*/\1/p' packaging/node/source)
fi
[[ $version =~ ^[0-9][0-9.]*$ ]] || fail "version \"$version\": expected one such as 22, or packaged"
command -v micromamba >/dev/null || fail "needs micromamba, which is not here"

# A later `npm ci` would empty node_modules.
bash scripts/setup.sh sim
# Not below /tmp or /var, which the hosts of a lab replace.
folder=$PWD/node_modules/.cache/node-$version
mkdir -p "$folder/bin"
(
  flock 9
  if [ -e "$folder/bin/node" ]; then exit; fi
  rm -rf "$folder/env"
  micromamba create --yes --prefix "$folder/env" --override-channels --channel conda-forge \
    "nodejs=$version" >"$folder/log" 2>&1 ||
    { tail -n 20 "$folder/log" >&2; fail "conda-forge did not give Node.js $version"; }
  # Node.js alone: its folder also has an openssl and other tools that would hide those of the host.
  ln -sf ../env/bin/node "$folder/bin/node"
) 9<"$folder"
PATH=$folder/bin:$PATH
echo "Node.js $(node --version)"
exec "${@:2}"
