#!/usr/bin/env bash
# Signs the RPMs of a folder, and makes DIR/repository of all its packages: rpm/ for dnf, deb/ for
# apt, and the public key. Part of scripts/package.sh, which has put the tools in place.
# Usage: scripts/package-repository.sh KEY [DIR]; without DIR it only checks the key.
set -euo pipefail
shopt -s nullglob
umask 022

fail() { printf 'package: %s\n' "$*" >&2; exit 1; }

[ $# -ge 1 ] || fail "usage: scripts/package-repository.sh KEY [DIR]"
listed=$(gpg --batch --with-colons --list-secret-keys -- "$1" 2>/dev/null) || true
count=$(grep -c '^sec:' <<<"$listed") || true
[ "$count" -eq 1 ] || fail "--sign $1: gpg has $count secret keys of this name; expected one"
IFS=: read -r _ _ bits algorithm _ _ _ _ _ _ _ abilities _ < <(grep '^sec:' <<<"$listed")
# rpm of Enterprise Linux 8 reads no elliptic curves, and hardened hosts refuse shorter keys.
if [ "$algorithm" != 1 ] || [ "$bits" -lt 2048 ]; then
  fail "--sign $1: not a key that every host accepts; expected RSA with 2048 bits or more"
fi
[[ $abilities == *S* ]] || fail "--sign $1: has expired or cannot sign; expected a signing key"
key=$(awk -F: '$1 == "fpr" && !seen++ { print $10 }' <<<"$listed")
if [ $# -eq 1 ]; then exit 0; fi

cd "$2"
new=$PWD/repository.new
trap 'rm -rf "$new"' EXIT
rm -rf "$new"
mkdir "$new"
sign() { gpg --yes --armor --digest-algo SHA256 --local-user "$key" "$@"; }

make_for_dnf() {
  rpmsign --addsign --define "__gpg $(command -v gpg)" --define "_gpg_name $key" \
    --define '_gpg_digest_algo sha256' "$@" >/dev/null
  install -D -m 644 -t "$new/rpm" "$@"
  createrepo_c --quiet --no-database --general-compress-type gz "$new/rpm"
  sign --detach-sign "$new/rpm/repodata/repomd.xml"
}

# apt trusts a package by its digest in the signed index.
make_for_apt() (
  install -D -m 644 -t "$new/deb" "$@"
  cd "$new/deb"
  said=$(dpkg-scanpackages --multiversion . 2>&1 >Packages) || fail "$said"
  printf 'Origin: lb-cluster\nLabel: lb-cluster\nDate: %s\nSHA256:\n %s %s Packages\n' \
    "$(LC_ALL=C date -uR)" "$(sha256sum <Packages | cut -d' ' -f1)" "$(wc -c <Packages)" >Release
  sign --output InRelease --clearsign Release
)

rpms=(lb-cluster*.rpm)
debs=(lb-cluster*.deb)
if [ "${#rpms[@]}" -gt 0 ]; then make_for_dnf "${rpms[@]}"; fi
if [ "${#debs[@]}" -gt 0 ]; then make_for_apt "${debs[@]}"; fi
gpg --armor --export "$key" >"$new/lb-cluster.asc"
rm -rf repository
mv "$new" repository
printf 'package: %s/repository is signed by %s\n' "$2" "$key"
