#!/usr/bin/env bash
# Makes the packages of lb-cluster-node, the Node.js for hosts whose own is too old: an RPM for
# Enterprise Linux and a package for Debian, both for x86-64. From the same packaging/node/source
# come the same bytes. Part of scripts/package.sh, which has put the tools in place.
# Usage: scripts/package-node.sh DIR rpm|deb...
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
unset NODE_EXTRA_CA_CERTS
umask 022
export LC_ALL=C TZ=UTC

fail() { printf 'package: %s\n' "$*" >&2; exit 1; }

[ $# -ge 2 ] || fail "usage: scripts/package-node.sh DIR rpm|deb..."
output=$(readlink -f "$1")
shift
[ "$(uname -m)" = x86_64 ] || fail "lb-cluster-node: is made on x86-64 alone, this is $(uname -m)"
command -v micromamba >/dev/null ||
  fail "lb-cluster-node: is made with micromamba, which is not here"
read -r time < <(sed -n 's/^time //p' packaging/node/source)
read -r version < <(sed -n 's/^nodejs=\([^=]*\)=.*/\1/p' packaging/node/source)
export SOURCE_DATE_EPOCH=$time

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-package-node.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# micromamba keeps what it has fetched, so that the next call needs no network. The libraries look
# for their own files below the folder that they are installed in, never below the one used here.
installed=/usr/libexec/lb-cluster-node
built=$work/built
mapfile -t parts < <(sed -n 's/^\([^#=]*=[^ ]*\) .*/\1/p' packaging/node/source)
micromamba create --yes --no-deps --prefix "$built" --relocate-prefix "$installed" \
  --override-channels --channel conda-forge --platform linux-64 "${parts[@]}" >"$work/log" 2>&1 ||
  { tail -n 20 "$work/log" >&2; fail "conda-forge did not give what packaging/node/source names"; }

# Checks each archive against packaging/node/source, and collects the licences.
node scripts/conda-parts.mjs packaging/node/source "$built" >"$work/LICENSE" || exit 1

filled() { sed "s/@VERSION@/$version/; s/@DATE@/$(date -uR -d "@$time")/" "packaging/node/$1"; }

# The program finds its libraries in `lib` beside it. Those of glibc are the host's.
stage() {
  local library
  install -D -m 755 "$built/bin/node" "$1$installed/node"
  mkdir "$1$installed/lib"
  ldd "$built/bin/node" | sed -n "s|.* => \($built/.*\) (.*|\1|p" | while read -r library; do
    install -m 644 "$library" "$1$installed/lib/"
  done
}

same_time() { find "$1" -depth -exec touch -h -d "@$time" {} +; }

build_rpm() {
  local tree=$work/tree log=$work/rpmbuild.log
  stage "$tree"
  install -D -m 644 "$work/LICENSE" "$tree/usr/share/licenses/lb-cluster-node/LICENSE"
  same_time "$tree"
  rpmbuild -bb --target x86_64 --define "_topdir $work/rpm" --define "tree $tree" \
    --define "node_version $version" packaging/node/lb-cluster-node.spec >"$log" 2>&1 ||
    { tail -n 20 "$log" >&2; fail "rpmbuild failed"; }
  cp "$work"/rpm/RPMS/x86_64/*.rpm "$output/"
}

build_deb() {
  local tree=$work/deb docs=$work/deb/usr/share/doc/lb-cluster-node size
  stage "$tree"
  mkdir -p "$docs" "$tree/DEBIAN"
  install -m 644 packaging/node/copyright "$docs/copyright"
  gzip -9n <"$work/LICENSE" >"$docs/LICENSE.gz"
  filled changelog | gzip -9n >"$docs/changelog.Debian.gz"
  install -D -m 644 packaging/node/lintian-overrides \
    "$tree/usr/share/lintian/overrides/lb-cluster-node"
  install -m 755 packaging/node/{postinst,postrm} "$tree/DEBIAN/"
  size=$(du -k --apparent-size -s "$tree/usr" | cut -f1)
  filled control | sed "s/@SIZE@/$size/" >"$tree/DEBIAN/control"
  (cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  same_time "$tree"
  dpkg-deb --root-owner-group -Zxz -z0 --build "$tree" "$output/" >/dev/null
}

for family in "$@"; do "build_$family"; done
