#!/usr/bin/env bash
# Runs the product under systemd on two hosts (systemd-nspawn containers with systemd as PID 1) and
# measures what a client sees when the unit is killed, stopped, restarted, or its host goes.
# Usage: scripts/systemd-drill.sh [--installed] [--release NAME] [--base DIR] [--form warm]
#   [--runs N] [--verbose] [CASE]...
#        scripts/systemd-drill.sh [--release NAME] [--base DIR] --documents [FILE]...
#   --installed the hosts are bare Debian, and install the package themselves: the guide, failures,
#               upgrades, removal; ends with `N passed, N failed`. Without it the package's files lie
#               over a base that has what they need.
#   --release NAME  the hosts' Debian, 11 to 13, testing, or a code name; 13 unless it is said.
#               With --installed they install our Node.js where theirs is too old; without it they
#               use that of this machine. `el`: Debian 13 made like Enterprise Linux, with own steps.
#   --upgrade   with --installed: only the rolling upgrade from the last release, which is built from
#               the history, and the way back. --with-upgrade adds it to the usual steps.
#   --playbook  with --installed, on Debian 13: examples/ansible sets the hosts up too
#   --packages DIR  with --installed: the packages of these sources; built there when it is missing,
#               and kept. They do not follow later changes of the sources.
#   --base DIR  the hosts' base trees, one for each release; built there when they are missing, and
#               kept. Without it the tree is built for this run (a minute) and removed.
#   --only-build  ends when those two folders are filled
#   --form warm httpd runs on both hosts, and the address alone moves.
#   --guide     with --installed: only the commands of docs/guide; as printed with --release el
#   --documents runs the commands of the other pages for operators as they are printed
#   --init      with --installed or --release el: `lbctl init` and `join` instead of the usual steps.
#               --steps A,B chooses the steps of unit-caddy, unit-traefik and unit-varnish.
#               With --release el, --older FILE adds the case rpm-upgrade, which starts from that RPM
#   --idle      with --installed: measures an idle pair for --seconds N, after --warm SECONDS.
#               --older FILE measures a second pair, of that package, at the same time
#   --guest     the second host is emulated, with SELinux enforcing and a watchdog device. Its cases:
#               selinux-alone, selinux, itco, i6300esb; in selinux-join and pause both hosts are emulated
#   --vagrant   real Vagrant provisions and drills three containers like Enterprise Linux
# Debian only, as root. Exit 0: all as promised, 1: not, 2: could not run, 130: interrupted.
# All runs in network, mount and process namespaces of its own: what is left when they end is the
# work folder and the hosts' control groups, and both are removed.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
release=13
older=
upgrade=no
packages=systemd,systemd-sysv,dbus,iproute2,iputils-arping,iputils-ping,apache2,procps,nftables

fail() { printf 'systemd-drill: %s\n' "$*" >&2; exit 2; }
say() { printf 'systemd-drill: %s\n' "$*"; }

base=
built=
installed=no
guest=no
vagrant=no
only_build=no
main=test/long/systemd/main.ts
arguments=()
while [ $# -gt 0 ]; do
  case $1 in
    --base) base=${2:?--base needs a folder}; shift ;;
    --only-build) only_build=yes ;;
    --installed) installed=yes ;;
    --release) release=${2:?--release needs a name}; shift ;;
    --older) [ -f "${2:?--older needs a file}" ] || fail "$2: not there"; older=$2; shift ;;
    --upgrade) upgrade=yes; arguments+=(--only-upgrade) ;;
    --with-upgrade) upgrade=yes ;;
    --packages) built=$(readlink -m "${2:?--packages needs a folder}"); shift ;;
    --documents) main=test/long/systemd/documents/main.ts ;;
    --init) main=test/long/systemd/init/main.ts ;;
    --idle) main=test/long/systemd/idle-main.ts ;;
    --guest) main=test/long/guest/main.ts guest=yes ;;
    --vagrant) main=test/long/vagrant/main.ts vagrant=yes release=el ;;
    --help | -h) sed -n '2,/^# All runs/{/^# All runs/!s/^# \{0,1\}//p}' "$0"; exit 0 ;;
    *) arguments+=("$1") ;;
  esac
  shift
done
if [ -n "$older" ] && [[ $main != */idle-main.ts && $release/$main != el/*/init/main.ts ]]; then
  fail "--older: expected --idle too, or --release el and --init"
fi
if [ "$upgrade" = yes ]; then
  [ "$installed" = yes ] && [ "$release" != el ] || fail "the upgrade needs --installed, on Debian"
  bash scripts/package-last-release.sh --check
fi
[ "$(id -u)" -eq 0 ] || fail "must be run as root"
command -v apt-get >/dev/null || fail "needs Debian's mmdebstrap and systemd-container"

work=$(mktemp -d "${TMPDIR:-/tmp}/lb-systemd-drill.XXXXXX")
group=lb-systemd-drill-$$
child=
# Killing the head of the namespaces kills all that is in them, and their mounts go with them.
cleanup() {
  trap '' INT TERM
  if [ -n "$child" ]; then
    kill -KILL "$child" 2>/dev/null || true
    wait "$child" 2>/dev/null || true
  fi
  local tries folder
  for tries in 1 2 3 4 5 6 7 8 9 10; do
    for folder in /sys/fs/cgroup/systemd/"$group"-* /sys/fs/cgroup/unified/"$group"-*; do
      [ ! -d "$folder" ] || find "$folder" -depth -type d -exec rmdir {} + 2>/dev/null || true
    done
    if ! compgen -G "/sys/fs/cgroup/*/$group-*" >/dev/null; then break; fi
    sleep 0.2
  done
  rm -rf --one-file-system "$work"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

bash scripts/setup.sh systemd
if [ "$guest" = yes ]; then bash scripts/setup.sh guest; fi
if [ "$vagrant" = yes ]; then bash scripts/setup.sh systemd provision; fi

# The suite of a release, by its number or code name.
suite_of() {
  case $1 in
    11 | bullseye) echo bullseye ;;
    12 | bookworm) echo bookworm ;;
    13 | trixie | el) echo trixie ;;
    14 | forky) echo forky ;;
    testing) echo testing ;;
    *) fail "--release $1: expected 11, 12, 13, testing, el or a code name" ;;
  esac
}

# Trees and hosts are thrown away, so that dpkg need not wait for the disk.
options=(--dpkgopt=force-unsafe-io)
suite=$(suite_of "$release")
case $suite in
  bullseye | bookworm) fence_agent=fence-agents,ipmitool ;;
  *) fence_agent=fence-agents-ipmilan,ipmitool ;;
esac
packages+=,$fence_agent
if [ "$installed" = yes ]; then
  packages=systemd,systemd-sysv,dbus,iproute2,procps,apache2,nginx,haproxy,logrotate
  packages+=,certbot,python3-certbot-nginx
  # One release is enough for what needs Python, and an older Ansible may not know a newer one.
  if [ "$suite" = trixie ]; then
    packages+=,openssh-server,python3-apt,$fence_agent
    arguments+=(--fence-agent)
  fi
  # Of what the package needs nothing is in the base but in the cache of apt: hosts have no network.
  needed=$(sed -n 's/^\(Depends\|Recommends\): //p' packaging/deb/control |
    sed 's/([^)]*)//g; s/|[^,]*//g; s/,/ /g' | tr '\n' ' ')
  hook="chroot \"\$1\" sh -c 'apt-get clean && apt-get -q -y --download-only -o Acquire::Retries=3 \
    -o APT::Install-Recommends=true install $needed &&
    apt-get -q -y --download-only --reinstall install apache2 apache2-bin nginx haproxy'"
  options+=(--skip=cleanup/apt "--customize-hook=$hook")
fi

. scripts/apt-sources.sh

# make_once FOLDER COMMAND: lets the command fill FOLDER.new, unless the folder is there. Runs that
# share the folder take turns.
make_once() {
  mkdir -p "${1%/*}"
  (
    flock 7
    if [ -d "$1" ]; then exit; fi
    rm -rf --one-file-system "$1.new"
    "$2" 7>&-
    mv "$1.new" "$1"
  ) 7>"$1.lock"
}

build_tree() {
  say "building the base tree ($suite) in $tree"
  mapfile -t -O "${#options[@]}" options < <(apt_options)
  from=$(mirror)
  # One that fails leaves /proc, /sys and /dev of this machine mounted in the tree; they go with the
  # namespace, before anybody removes the tree.
  unshare --mount mmdebstrap --quiet --variant=minbase "${options[@]}" --include="$packages" \
    "$suite" "$tree.new" ${from:+"$from"} >"$work/log" 2>&1 ||
    { tail -n 20 "$work/log" >&2; fail "mmdebstrap failed"; }
}

tree=${base:-$work/base}/$suite
if [ "$installed" = yes ]; then tree=$tree-bare; fi
if [ "$release" = el ]; then
  tree=${tree%/*}/like-el options=(--dpkgopt=force-unsafe-io)
  packages=systemd,systemd-sysv,dbus,procps,iproute2,iputils-arping,iputils-ping,nftables,kmod,curl
  packages+=,nodejs,apache2-bin,media-types,logrotate,network-manager,firewalld,dnf,rpm,dnsmasq-base
  packages+=,nginx,haproxy
fi
if [ "$vagrant" = yes ]; then tree=$tree-box packages+=,openssh-server,sudo,tcpdump; fi
if [ "$guest" = yes ]; then
  tree=$tree-guest
  packages=systemd,systemd-sysv,dbus,udev,kmod,procps,iproute2,iputils-arping,iputils-ping,nftables
  packages+=,nodejs,apache2,nginx,haproxy,logrotate,openssh-server,libpam-systemd
  packages+=,linux-image-amd64,tiny-initramfs,selinux-policy-default,policycoreutils
  packages+=,policycoreutils-python-utils
  . packaging/vagrant/leave-out.sh
fi

# Whether the Node.js of the hosts' Debian is new enough for the package.
has_node() {
  local least found
  least=$(sed -n 's/.*nodejs (>= \([0-9]*\).*/\1/p' packaging/deb/control)
  found=$(chroot "$tree" apt-cache show nodejs | awk '/^Version: / && !seen++ { print int($2) }')
  [ "${found:-0}" -ge "$least" ]
}

# Makes lb-cluster_VERSION-1_all.deb from the package of these sources, with another version and
# other versions of the protocol: package_as VERSION OLDEST NEWEST.
package_as() {
  local tree=$work/package-$1
  dpkg-deb --raw-extract "$built.new/lb-cluster_$version-1_all.deb" "$tree"
  replace_in "$tree/DEBIAN" "Version: $version-1" "Version: $1-1"
  replace_in "$tree/usr/lib/lb-cluster" "RELEASE=\"$version\"" "RELEASE=\"$1\""
  replace_in "$tree/usr/lib/lb-cluster" "{oldest:$oldest,newest:$newest}" "{oldest:$2,newest:$3}"
  (cd "$tree" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' |
    xargs -0 md5sum >DEBIAN/md5sums)
  # With that variable the changed files would keep their time, by which lbctl tells them apart.
  env -u SOURCE_DATE_EPOCH dpkg-deb --root-owner-group -Znone --build "$tree" "$built.new/" >/dev/null
  rm -rf "$tree"
}

# replace_in FOLDER OLD NEW: changes the files that have that text. It fails if there is none.
replace_in() {
  local files
  mapfile -t files < <(grep -rlF -- "$2" "$1")
  [ "${#files[@]}" -gt 0 ] || fail "no file of the package has $2"
  sed -i "s/${2//./\\.}/$3/" "${files[@]}"
}

# This release, the next minor one, and one that gives up the protocols of this one.
build_packages() {
  bash scripts/package.sh --output "$built.new" --without-node deb
  package_as "$next" "$oldest" "$((newest + 1))"
  package_as "$((${version%%.*} + 1)).0.0" "$((newest + 1))" "$((newest + 1))"
}

build_last_release() { bash scripts/package-last-release.sh "$built-last-release.new"; }

# Fetches a server without a built-in agent: a static program, or the packages that the tree lacks.
fetch_server() {
  local folder=$tree-$server.new
  mkdir -p "$folder/partial"
  if [ "$server" = traefik ]; then
    command -v micromamba >/dev/null || fail "unit-traefik: needs micromamba, which is not here"
    micromamba create --yes --prefix "$work/conda" --override-channels --channel conda-forge \
      traefik && cp "$work/conda/bin/traefik" "$folder/"
  else
    unshare --mount sh -c 'mount --bind "$0" "$1/mnt" && exec chroot "$1" apt-get -q -y \
      --download-only --no-install-recommends -o Acquire::Retries=3 -o Debug::NoLocking=1 \
      -o Dir::Cache=/mnt -o Dir::Cache::archives=/mnt install "$2"' "$folder" "$tree" "$server"
  fi >"$work/log" 2>&1 || { tail -n 20 "$work/log" >&2; fail "$server could not be fetched"; }
}

# provide PACKAGE: puts it, and what it needs, where the hosts can install it.
provide() {
  local server=$1
  make_once "$tree-$server" fetch_server
  mkdir -p "$work/packages/servers"
  cp -aT "$tree-$server" "$work/packages/servers/$server"
}

# Whether this run has that case of --init. Without the name of a case it has all.
has_init_case() {
  local names
  names=$(printf '%s\n' ${arguments[@]+"${arguments[@]}"} | sed '/^--steps$/,+1d; /^--/d')
  [[ $main == */init/* ]] && { [ -z "$names" ] || grep -qx "$1" <<<"$names"; }
}

# Runs the drill on hosts made of the layer and the tree, and ends with its status.
run_hosts() {
  # The hosts have no network, and Node.js would read these certificates at each start.
  unset NODE_EXTRA_CA_CERTS
  unshare --net --mount --pid --fork --kill-child --mount-proc \
    bash -c 'node --import=./scripts/typescript.mjs "$0" "$@"; exit $?' "$main" \
    --base "$layer:$tree" --work "$work" --group "$group" \
    ${arguments[@]+"${arguments[@]}"} &
  child=$!
  status=0
  wait "$child" || status=$?
  exit "$status"
}

if [ "$installed" = yes ] && [ "$release" != el ]; then
  version=$(node -p 'require("./package.json").version')
  minor=${version#*.}
  next=${version%%.*}.$((${minor%%.*} + 1)).0
  # These packages are thrown away, so that their time may be any.
  SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date +%s)}
  export SOURCE_DATE_EPOCH
  read -r oldest newest < <(sed -n 's/.*oldest: \([0-9]*\), newest: \([0-9]*\) }.*/\1 \2/p' \
    agent/wire/packets/seal.ts)
  built=${built:-$work/built}
  # Beside the tree, which waits for the network and the disk.
  {
    make_once "$built" build_packages
    if [ "$upgrade" = yes ]; then make_once "$built-last-release" build_last_release; fi
  } &
  child=$!
fi
make_once "$tree" build_tree
if [ -n "$child" ]; then wait "$child"; fi
child=
if [ "$only_build" = yes ]; then exit; fi

layer=$work/layer
if [ "$vagrant" = yes ]; then
  bash test/long/systemd/el/make-layer.sh "$tree" "$work" no-packages
  bash test/long/vagrant/make-box.sh "$tree" "$work"
  run_hosts
fi
if [ "$release" = el ]; then
  bash test/long/systemd/el/make-layer.sh "$tree" "$work" ${arguments[@]+"${arguments[@]}"}
  if [ -n "$older" ]; then install -D -m 644 -t "$work/packages/released" "$older"; fi
  arguments+=(--el --packages "$work/packages")
  run_hosts
fi
if [ "$installed" = yes ]; then
  cp -a "$built" "$work/packages"
  if ! has_node; then bash scripts/package-node.sh "$work/packages" deb; fi
  for server in caddy traefik varnish lighttpd squid stunnel4 pgbouncer dnsmasq unbound; do
    has_init_case "\(unit\|released\|table\)-$server[-.0-9]*" || has_init_case table || continue
    provide "$server"
  done
  if has_init_case probe-command; then provide dnsmasq; provide bind9-dnsutils; fi
  if has_init_case released-httpd; then provide firewalld; fi
  if has_init_case copy-uploads; then provide rsync; fi
  # An older package may have the same name as ours, so it has a folder of its own.
  if [ "$upgrade" = yes ]; then cp -a "$built-last-release" "$work/packages/released"; fi
  if [ -n "$older" ]; then install -D -m 644 -t "$work/packages/released" "$older"; fi
  arguments+=(--packages "$work/packages")
elif [ "$guest" = no ]; then
  # What the package installs, laid over the base as a layer of its own.
  node --import=./scripts/typescript.mjs packaging/generate/main.ts "$work/generated" "$(date -u +%Y-%m-%d)"
  node scripts/stage-package.mjs deb "$layer" "$work/generated"
  mv "$layer/usr/lib/lb-cluster" "$work/programs"
  mkdir -p "$layer/usr/lib/lb-cluster"
  arguments+=(--programs "$work/programs")
fi
mkdir -p "$layer/etc/systemd/system/multi-user.target.wants"
# As after `systemctl disable`: the device 0:0 hides the tree's link in an overlay.
for server in apache2 nginx haproxy; do
  mknod "$layer/etc/systemd/system/multi-user.target.wants/$server.service" c 0 0
done
mkdir -p "$layer/etc/systemd/system/timers.target.wants"
mknod "$layer/etc/systemd/system/timers.target.wants/certbot.timer" c 0 0
# Core dumps are on, as on Enterprise Linux.
mkdir -p "$layer/etc/systemd/system.conf.d"
printf '[Manager]\nDefaultLimitCORE=infinity\n' >"$layer/etc/systemd/system.conf.d/lab-core.conf"
# The address of the host, by nobody who would remove other addresses from the link.
cat >"$layer/etc/systemd/system/lab-network.service" <<'UNIT'
[Unit]
DefaultDependencies=no
Before=network-online.target network.target
After=systemd-tmpfiles-setup.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'ip addr add "$(cat /etc/lab-address)" dev eth0 && ip link set eth0 up'
UNIT
ln -s ../lab-network.service "$layer/etc/systemd/system/multi-user.target.wants/"
chmod -R u=rwX,go=rX "$layer"
if [ "$guest" = yes ]; then
  bash scripts/package.sh --output "$work/packages" --without-node deb
  unshare --mount bash test/long/guest/make-disk.sh "$tree" "$layer" "$work"
  tree=$work/root
fi

run_hosts
