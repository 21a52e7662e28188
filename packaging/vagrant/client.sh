#!/usr/bin/env bash
# Runs as root on the machine `client` of the Vagrantfile. Unpacks the sources into /opt/lb-cluster,
# installs what they need, and then builds the package or runs the drill.
# Usage: client.sh SOURCES package rpm|deb TIME   TIME: of the commit, in seconds since 1970
#        client.sh SOURCES drill [OPTION]...
set -euo pipefail
sources=$1 job=$2
shift 2

fail() { printf '%s\n' "$*" >&2; exit 1; }

# Installs the packages of those commands that are missing: install_for COMMAND=RPM=DEB...
install_for() {
  local entry command rpm deb rpms=() debs=()
  for entry in "$@"; do
    IFS='=' read -r command rpm deb <<<"$entry"
    if ! command -v "$command" >/dev/null; then rpms+=("$rpm") debs+=("$deb"); fi
  done
  if [ "${#rpms[@]}" -eq 0 ]; then return; fi
  if command -v dnf >/dev/null; then
    echo "installing ${rpms[*]}"
    # Enterprise Linux 10 has no module streams; its nodejs is new enough.
    dnf -q -y module enable nodejs:24 2>/dev/null || true
    dnf -q -y install "${rpms[@]}"
  else
    echo "installing ${debs[*]}"
    apt-get -qq update
    DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install "${debs[@]}"
  fi
}

# The npm packages stay from one run to the next, for as long as the lock file is the same.
unpack() {
  find . -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -rf {} +
  tar --extract --gzip --touch --file "$sources"
  if ! cmp --silent package-lock.json node_modules/.installed-lock.json; then
    rm -rf node_modules
    install_for npm=npm=npm
    bash scripts/setup.sh sim
    cp package-lock.json node_modules/.installed-lock.json
  fi
  touch node_modules/.package-lock.json
}

mkdir -p /opt/lb-cluster
cd /opt/lb-cluster
exec 8>/run/lb-client.lock
flock --nonblock 8 || fail "an earlier drill or build is still running on the client; wait for its end"
install_for node=nodejs=nodejs cmp=diffutils=diffutils
unpack
case $job in
  package)
    umask 022
    SOURCE_DATE_EPOCH=$2 bash scripts/package.sh --without-node "$1"
    ;;
  drill)
    install_for ssh=openssh-clients=openssh-client curl=curl=curl tcpdump=tcpdump=tcpdump
    # `lbctl init` itself chooses this profile on a virtual machine. A later option replaces it.
    exec node --import=./scripts/typescript.mjs test/drill/main.ts --hosts vagrant \
      --profile guest "$@"
    ;;
esac
