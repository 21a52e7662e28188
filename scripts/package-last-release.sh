#!/usr/bin/env bash
# Makes the Debian packages of the last release from the history of this repository, with that
# release's own scripts. scripts/last-release names its commit.
# Usage: scripts/package-last-release.sh DIR | --check
#   --check  builds nothing
# exit 2: the history lacks that commit.
set -euo pipefail
output=${1:?expected a folder, or --check}
if [ "$output" != --check ]; then output=$(readlink -m "$output"); fi
cd "$(dirname "$(readlink -f "$0")")/.."

commit=$(<scripts/last-release)
if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
  cure='it needs a full clone of the repository'
  if [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ]; then
    cure='this clone is shallow; run "git fetch --unshallow"'
  fi
  echo "package-last-release: the commit ${commit::8} of the last release is not here: $cure" >&2
  exit 2
fi
if [ "$output" = --check ]; then exit; fi

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-last-release.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
git archive "$commit" | tar --directory "$work" --extract
# With other dependencies, the release installs its own.
list_dependencies() { sed -n '/^    "node_modules\//,$p' "$1/package-lock.json"; }
if [ -d node_modules ] && cmp --silent <(list_dependencies .) <(list_dependencies "$work"); then
  mkdir "$work/node_modules"
  cp --archive node_modules/* node_modules/{.bin,.package-lock.json} "$work/node_modules/"
  touch "$work/node_modules/.package-lock.json"
fi
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct "$commit") \
  bash "$work/scripts/package.sh" --output "$output" --without-node deb
