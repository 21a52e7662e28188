#!/usr/bin/env bash
# Makes the packages of lb-cluster: packages/*.rpm for Enterprise Linux 8, 9 and 10, and
# packages/*.deb for Debian. From the same commit come the same bytes, on any host.
# Usage: scripts/package.sh [--output DIR] [--without-node] [--sign KEY] [rpm|deb]...
#   rpm, deb        only this format; without a word, each one that this machine has the tool for
#   --sign KEY      signs with this key of gpg, and makes DIR/repository for dnf and apt
#   --without-node  not lb-cluster-node, the Node.js for hosts whose own is too old: it is large,
#                   and the same until packaging/node/source names another version. It is also
#                   left out where micromamba is missing, which it is made with
# As root it installs the tools that the distribution has. SOURCE_DATE_EPOCH is the time in all
# files; without it the time of the commit counts. exit 3: a tool is missing.
set -euo pipefail
cd "$(dirname "$0")/.."
bash scripts/require-linux.sh "npm run package"
unset NODE_EXTRA_CA_CERTS # Read anew by every Node.js start, which costs 25 ms each time.
umask 022
export LC_ALL=C TZ=UTC

fail() { printf 'package: %s\n' "$*" >&2; exit 1; }

output=packages
families=()
with_node=yes
key=
while [ $# -gt 0 ]; do
  case $1 in
    --output) output=${2:?--output needs a folder}; shift ;;
    --without-node) with_node=no ;;
    --sign) key=${2:?--sign needs a key}; shift ;;
    rpm | deb) families+=("$1") ;;
    *) fail "$1: expected --output DIR, --without-node, --sign KEY, rpm or deb" ;;
  esac
  shift
done

# Prints why this format cannot be built here, or nothing.
find_obstacle() {
  local tool=dpkg-deb cure="on Enterprise Linux it is in EPEL's package dpkg"
  if [ "$1" = rpm ]; then
    tool=rpmbuild cure="install it with: sudo dnf install rpm-build"
    if command -v apt-get >/dev/null; then cure="install it with: sudo apt-get install rpm"; fi
  fi
  command -v "$tool" >/dev/null || echo "$tool is missing; $cure"
}

# A tool that cannot be installed costs only its own format.
if [ "$(id -u)" -eq 0 ]; then bash scripts/setup.sh --only-system package || true; fi
asked=${#families[@]}
if [ "$asked" -eq 0 ]; then families=(rpm deb); fi
possible=() left_out=()
for family in "${families[@]}"; do
  obstacle=$(find_obstacle "$family")
  if [ -z "$obstacle" ]; then possible+=("$family"); else left_out+=("no .$family: $obstacle"); fi
done
if [ "${#possible[@]}" -eq 0 ] || [ "${#possible[@]}" -lt "$asked" ]; then
  printf 'package: %s\n' "${left_out[@]}" >&2
  exit 3
fi
families=("${possible[@]}")

bash scripts/setup.sh --no-system package
if [ -n "$key" ]; then
  bash scripts/setup.sh sign
  bash scripts/package-repository.sh "$key"
fi
if [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
  SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null) ||
    fail "no commit here to take the time from: set SOURCE_DATE_EPOCH"
fi
export SOURCE_DATE_EPOCH
version=$(node -p 'require("./package.json").version')
grep -qx "Version: *$version" packaging/rpm/lb-cluster.spec ||
  fail "packaging/rpm/lb-cluster.spec: another version than package.json, which has $version"
grep -q "^lb-cluster ($version-1)" packaging/deb/changelog ||
  fail "packaging/deb/changelog: another version than package.json, which has $version"

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-package.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
mkdir -p "$output"
output=$(readlink -f "$output")
node --import=./scripts/typescript.mjs packaging/generate/main.ts "$work/generated" \
  "$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y-%m-%d)"

stage() {
  node scripts/stage-package.mjs "$1" "$2" "$work/generated"
  find "$2" -depth -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

build_rpm() {
  local source=lb-cluster-$version log=$work/rpmbuild.log
  mkdir "$work/source"
  stage rpm "$work/source/$source"
  packaging/old-services/stage rpm "$work/source/$source"
  find "$work/source" -depth -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  tar --directory "$work/source" --sort=name --owner=0 --group=0 --numeric-owner --format=gnu \
    --create "$source" | gzip -9n >"$work/$source.tar.gz"
  if ! rpmbuild -bb --define "_topdir $work/rpm" --define "_sourcedir $work" \
    --define "before_upgrade $PWD/packaging/refuse-old-node" packaging/rpm/lb-cluster.spec \
    >"$log" 2>&1; then
    tail -n 20 "$log" >&2
    fail "rpmbuild failed"
  fi
  cp "$work"/rpm/RPMS/noarch/*.rpm "$output/"
}

build_deb() {
  local tree=$work/deb tools=$work/deb-tools page=$work/deb-cockpit name
  stage deb "$tree"
  mkdir -m 755 "$tree/DEBIAN"
  for name in postinst prerm postrm; do install -m 755 "packaging/deb/$name" "$tree/DEBIAN/"; done
  install -m 644 packaging/deb/conffiles "$tree/DEBIAN/"
  pack_deb "$tree" packaging/deb/control
  install -D -m 755 -t "$tools/usr/sbin" packaging/pacemaker-tools/*
  packaging/old-services/stage deb "$tools"
  install -D -m 644 packaging/deb/tools-overrides \
    "$tools/usr/share/lintian/overrides/lb-cluster-pacemaker-tools"
  for name in postinst postrm; do
    install -D -m 755 packaging/deb/tools-reload "$tools/DEBIAN/$name"
  done
  pack_part "$tools" pacemaker-tools packaging/deb/tools-control
  install -D -m 644 -t "$page/usr/share/cockpit/lb-cluster" dist/cockpit/*
  install -D -m 644 packaging/deb/cockpit-overrides \
    "$page/usr/share/lintian/overrides/lb-cluster-cockpit"
  pack_part "$page" cockpit packaging/deb/cockpit-control
}

# Packs a tree that goes with lb-cluster, whose documents are its own: tree, name, control file.
pack_part() {
  local tree=$1 name=$2 control=$3
  mkdir -p "$tree/DEBIAN" "$tree/usr/share/doc"
  ln -s lb-cluster "$tree/usr/share/doc/lb-cluster-$name"
  find "$tree" -depth -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  pack_deb "$tree" "$control"
}

# Packs a tree; the second word is its control file, without version and size.
pack_deb() {
  local tree=$1 control=$2 size
  size=$(find "$tree" -path "$tree/DEBIAN" -prune -o -type f -printf '%s\n' |
    awk '{ kib += int(($1 + 1023) / 1024) } END { print kib }')
  sed "s/@VERSION@/$version/g; s/@SIZE@/$size/" "$control" >"$tree/DEBIAN/control"
  (cd "$tree" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | sort -z |
    xargs -0 md5sum >DEBIAN/md5sums)
  chmod 644 "$tree"/DEBIAN/{control,md5sums}
  install -m 755 packaging/refuse-old-node "$tree/DEBIAN/preinst"
  dpkg-deb --root-owner-group -Zxz -z2 --build "$tree" "$output/" >/dev/null
}

building=()
for family in "${families[@]}"; do
  "build_$family" &
  building+=($!)
done
for child in "${building[@]}"; do wait "$child"; done
if [ "$with_node" = yes ] && command -v micromamba >/dev/null; then
  bash scripts/package-node.sh "$output" "${families[@]}"
elif [ "$with_node" = yes ]; then
  echo "package: lb-cluster-node is left out: it is made with micromamba, which is not here"
fi
if [ -n "$key" ]; then bash scripts/package-repository.sh "$key" "$output"; fi
for file in "$output"/lb-cluster{,-cockpit,-pacemaker-tools}[-_]"$version"-* \
  "$output"/lb-cluster-node[-_]*; do
  [ ! -e "$file" ] || printf 'package: %s %s\n' "$(sha256sum "$file" | cut -d' ' -f1)" "${file##*/}"
done
if [ "${#left_out[@]}" -gt 0 ]; then printf 'package: %s\n' "${left_out[@]}"; fi
