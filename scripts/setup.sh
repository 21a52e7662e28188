#!/usr/bin/env bash
# Puts in place what a purpose needs: system packages, npm packages, the built programs. Does only
# what is missing, so calling it again costs nothing.
#   test      everything that `npm test` runs
#   drill     two hosts made of namespaces, with httpd; each SERVER: also nginx, haproxy,
#             keepalived, pacemaker, fencing (IPMI), witness (etcd), certbot (with pebble), wrk or
#             routed (FRR)
#   sim       Node.js alone
#   planner   crm_simulate, which the scheduler is compared with
#   export    pcs and Pacemaker's tools, which read exported configurations
#   import    an old pair of corosync and Pacemaker beside a new one
#   package   the tools that make packages
#   sign      the tools that sign packages and make repositories
#   docs      Chromium, which reads the site of the manual in its test
#   bench     after `drill`: curl and openssl, which parts of the benchmarks run
#   provision after `systemd`: Vagrant without a provider
#   systemd   two hosts with systemd as PID 1, made of Debian's packages
#   guest     one emulated machine beside them
#   vagrant   hosts of the Vagrantfile under emulation, with a box made from Debian's packages
# Usage: scripts/setup.sh [--only-system | --no-system] [PURPOSE [SERVER...]]; `export`, `sign` and
# `systemd` may also follow a purpose. --only-system installs the system packages and nothing else,
# --no-system everything else.
# No unit is enabled afterwards that was not before. Without root, missing packages are only named.
# exit 1: something failed, 3: root is needed.
set -euo pipefail
bash "$(dirname "$0")/require-linux.sh" "npm run setup"
cd "$(dirname "$(readlink -f "$0")")/.."
only_system=no no_system=no
case ${1:-} in
  --only-system) only_system=yes && shift ;;
  --no-system) no_system=yes && shift ;;
esac
purpose=${1:-test}
servers=("${@:2}")
node_least=20.19

say() { printf 'setup: %s\n' "$*"; }
fail() { printf 'setup: %s\n' "$*" >&2; exit 1; }

case $purpose in
  test | drill | sim | planner | export | import | package | sign | docs | systemd | guest | vagrant) ;;
  *)
    fail "unknown purpose \"$purpose\": expected test, drill, sim, planner, export, import," \
      "package, sign, docs, systemd, guest or vagrant"
    ;;
esac
for server in "${@:2}"; do
  case $server in
    apache | nginx | haproxy | keepalived | pacemaker | fencing | witness | certbot | routed | wrk) ;;
    export | sign | systemd | bench | provision) ;;
    *)
      fail "unknown server \"$server\": expected apache, nginx, haproxy, keepalived, pacemaker," \
        "fencing, witness, certbot, routed or wrk"
      ;;
  esac
done
# These need root even where nothing is missing.
case $purpose in
  test | import | systemd | guest | vagrant)
    if [ "$(id -u)" -ne 0 ]; then
      say "must be run as root: it installs packages and makes network namespaces" >&2
      exit 3
    fi
    ;;
esac

log=$(mktemp)
policy=/usr/sbin/policy-rc.d
wrote_policy=no
is_installing=no
cleanup() {
  if [ "$is_installing" = yes ]; then disable_new_units; fi
  rm -f "$log"
  if [ "$wrote_policy" = yes ]; then rm -f "$policy"; fi
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# Runs a command silently; on failure shows the end of what it said, and ends.
quietly() {
  local what=$1
  shift
  say "$what"
  if ! "$@" >"$log" 2>&1; then
    tail -n 20 "$log" >&2
    fail "failed: $what"
  fi
}

check_node() {
  local found=none
  if command -v node >/dev/null; then found=$(node --version); fi
  local version=${found#v}
  local major=${version%%.*} minor=${version#*.}
  minor=${minor%%.*}
  if [ "$found" = none ] || [ "$major" -lt "${node_least%.*}" ] ||
    { [ "$major" -eq "${node_least%.*}" ] && [ "$minor" -lt "${node_least#*.}" ]; }; then
    fail "Node.js $node_least or newer is needed, found $found; $(bash scripts/advise-node.sh)"
  fi
  command -v npm >/dev/null || fail "npm is needed, found none; $(bash scripts/advise-node.sh)"
}

# Lines of: purposes, command to look for, Debian package, RHEL package. `-`: not needed there.
# httpd's programs alone are Debian's apache2-bin; the tests want its default configuration too.
packages_table() {
  cat <<'TABLE'
test,drill,import,vagrant         ip                  iproute2               iproute
test,drill,import                 arping              iputils-arping         iputils
test,drill,import                 ping                iputils-ping           iputils
test,drill,import                 ndptool             libndp-tools           libndp
test,drill,import                 nft                 nftables               nftables
test,fencing                      fence_ipmilan       fence-agents           fence-agents-ipmilan
test,fencing,systemd              ipmi_sim            openipmi               OpenIPMI-lanserv
test,fencing                      ipmitool            ipmitool               ipmitool
test,drill,import                 ps                  procps                 procps-ng
test,drill,import                 nsenter             util-linux             util-linux
test,drill,import                 hostname            hostname               hostname
test,drill,import                 tar                 tar                    tar
test,drill,import                 mount               mount                  util-linux
test,drill,import,vagrant         tcpdump             tcpdump                tcpdump
drill                             apache2             apache2-bin            -
test,import                       apache2             apache2                -
test,import                       a2query             apache2                -
test,drill,import                 httpd               -                      httpd
test,nginx                        nginx               nginx-light            nginx
test                              /usr/lib/nginx/modules/ngx_stream_module.so  libnginx-mod-stream  -
test,haproxy                      haproxy             haproxy                haproxy
test,certbot                      certbot             certbot                -
test,certbot,systemd              pebble              pebble                 -
test                              /usr/bin/python3    python3                python3
test                              php-cgi             php-cgi                php-cli
test                              dehydrated          dehydrated             -
test                              spin                spin                   -
test                              tcc                 tcc                    -
test                              gcc                 gcc                    gcc
test,routed                       /usr/lib/frr/bgpd   frr                    -
test,keepalived                   keepalived          keepalived             keepalived
keepalived,wrk                    wrk                 wrk                    -
test,witness,systemd,bench        openssl             openssl                openssl
test,witness,systemd              etcd                etcd-server            -
test,witness,systemd,bench        curl                curl                   curl
test                              ha_cluster_exporter prometheus-hacluster-exporter -
test                              modprobe            kmod                   kmod
test,planner,export,import,pacemaker crm_simulate        pacemaker-cli-utils    -
test,export                       xmllint             libxml2-utils          libxml2
test,pacemaker                    ocf-tester          resource-agents        -
test,docs                         chromium            chromium               -
test                              cockpit-bridge      cockpit-bridge         cockpit-bridge
test                              /usr/lib/cockpit/cockpit-ws  cockpit-ws    -
test                              /usr/libexec/cockpit-ws      -             cockpit-ws
test,package                      rpmbuild            rpm                    rpm-build
test,package                      dpkg-deb            dpkg                   -
sign                              gpg                 gnupg                  gnupg2
sign                              rpmsign             rpm                    rpm-sign
sign                              createrepo_c        createrepo-c           createrepo_c
sign                              dpkg-scanpackages   dpkg-dev               -
test                              rpmlint             rpmlint                rpmlint
test                              lintian             lintian                -
test                              mandoc              mandoc                 mandoc
test                              groff               groff                  -
test                              zsh                 zsh                    zsh
test                              fish                fish                   fish
test,vagrant,provision            vagrant             vagrant                -
export,import,pacemaker           pcs                 pcs                    -
import,pacemaker                  corosync            corosync               -
import,pacemaker                  pacemakerd          pacemaker              -
vagrant                           virsh               libvirt-clients        -
vagrant                           libvirtd            libvirt-daemon-system  -
vagrant                           dnsmasq             dnsmasq-base           -
guest,vagrant                     qemu-system-x86_64  qemu-system-x86        -
vagrant                           qemu-img            qemu-utils             -
systemd,vagrant                   mmdebstrap          mmdebstrap             -
systemd                           systemd-nspawn      systemd-container      -
test,systemd                      ansible-playbook    ansible-core           -
guest,vagrant                     mke2fs              e2fsprogs              -
test,guest,vagrant,provision      ssh                 openssh-client         openssh-clients
test                              git                 git                    git-core
test                              rsync               rsync                  rsync
test                              getfacl             acl                    acl
test                              visudo              sudo                   sudo
test                              sshd                openssh-server         openssh-server
TABLE
}

# The lines of the table for this purpose, without their first column.
packages_wanted() {
  local purposes rest wanted
  while read -r purposes rest; do
    for wanted in "$purpose" ${servers[@]+"${servers[@]}"}; do
      case ,$purposes, in *,"$wanted",*) echo "$rest" ;; esac
    done
  done < <(packages_table)
}

# The packages of one column whose command is not there.
packages_missing() {
  local column=$1 command debian rhel package
  while read -r command debian rhel; do
    package=$debian
    if [ "$column" = rhel ]; then package=$rhel; fi
    # It cannot capture in the lab of an ordinary user.
    if [ "$command" = tcpdump ] && [ "$(id -u)" -ne 0 ]; then continue; fi
    if [[ $command == /* && -e $command ]]; then continue; fi
    if [ "$package" != - ] && ! command -v "$command" >/dev/null; then echo "$package"; fi
  done < <(packages_wanted) | sort -u
  # Debian has two packages with a command of this name; the agents call the one of iputils.
  if [ "$column" = debian ] && grep -q '^arping ' <<<"$(packages_wanted)" &&
    command -v arping >/dev/null && ! arping -V 2>&1 | grep -q iputils; then
    echo iputils-arping
  fi
  # A plug-in without a command of its own.
  if [ "$purpose" = vagrant ] && ! dpkg -s vagrant-libvirt >/dev/null 2>&1; then
    echo vagrant-libvirt
  fi
}

# The links by which systemd or SysV start something at boot. A mask starts nothing.
list_boot_links() {
  find /etc/systemd/system /etc/systemd/user -type l ! -lname /dev/null 2>/dev/null || true
  find /etc/rc?.d/ -type l -name 'S[0-9][0-9]*' 2>/dev/null || true
}

# Distributions enable what they install, also what comes along as a dependency. At the next boot a
# server would take port 80 of this machine. SysV links count without their number, which may change.
disable_new_units() {
  local link
  while read -r link; do
    if grep -qxF "${link/.d\/S[0-9][0-9]/.d/S}" <<<"$links_before"; then continue; fi
    case $link in
      # A script without any link would be enabled again by its next upgrade.
      /etc/rc?.d/*) mv "$link" "${link/.d\/S/.d/K}" ;;
      *) rm "$link" ;;
    esac
  done < <(list_boot_links)
  if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
  is_installing=no
}

install_debian() {
  # Keeps packages from starting their servers.
  if [ ! -e "$policy" ]; then
    wrote_policy=yes
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
  fi
  export DEBIAN_FRONTEND=noninteractive
  local apt=(apt-get -q -y -o DPkg::Lock::Timeout=300)
  say "apt-get update"
  # An update that fails may leave what is needed in the lists that are there.
  "${apt[@]}" update >"$log" 2>&1 || say "apt-get update failed; going on with the lists as they are"
  quietly "installing $*" "${apt[@]}" install --no-install-recommends "$@"
}

install_packages() {
  PATH=$PATH:/usr/sbin:/sbin
  local missing=() column=debian installer
  command -v apt-get >/dev/null || column=rhel
  mapfile -t missing < <(packages_missing "$column")
  if [ "${#missing[@]}" -eq 0 ]; then return; fi
  installer=$(command -v apt-get || command -v dnf || command -v yum) ||
    fail "no apt-get, dnf or yum; please install by hand: ${missing[*]}"
  if [ "$(id -u)" -ne 0 ]; then
    local words=("${installer##*/}" install)
    if [ "$column" = debian ]; then words+=(--no-install-recommends); fi
    say "packages are missing; install them with: sudo ${words[*]} ${missing[*]}" >&2
    exit 3
  fi
  links_before=$(list_boot_links | sed 's|\.d/S[0-9][0-9]|.d/S|')
  is_installing=yes
  if [ "$column" = debian ]; then
    install_debian "${missing[@]}"
  else
    quietly "installing ${missing[*]}" "$installer" -q -y install "${missing[@]}"
  fi
  disable_new_units
}

# Of all npm packages, only the linter has a build for each C library.
libc=$(bash scripts/biome.sh --libc)

lacks_npm_packages() {
  if [ -n "$libc" ] && ! compgen -G "node_modules/@biomejs/cli-linux-*-$libc" >/dev/null; then return 0; fi
  # npm writes that file last.
  [ ! -e node_modules/.package-lock.json ] || [ package-lock.json -nt node_modules/.package-lock.json ]
}

install_npm_packages() {
  if lacks_npm_packages; then
    # Without scripts: what is built is built below, by who needs it.
    quietly "npm ci" npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error \
      ${libc:+"--libc=$libc"}
  fi
}

build_programs() {
  local sources=(agent base cockpit ctl linux migrations resource-agents proto site xml packaging/pacemaker-tools package-lock.json)
  sources+=(scripts/build.mjs scripts/load-lazily.ts)
  local newer=missing
  if [ -e dist/lb-agent.cjs ]; then
    newer=$(find "${sources[@]}" \( -type d -o -type f ! -name '*.test.ts' \) \
      -newer dist/lb-agent.cjs -print -quit)
  fi
  if [ -z "$newer" ]; then return; fi
  quietly "building the programs" node --import=./scripts/typescript.mjs scripts/build.mjs
}

check_node
if [ "$purpose" = sim ] && ! lacks_npm_packages; then exit 0; fi
# Two calls in one checkout take turns, at the system packages and at the rest.
if [ "$purpose" != sim ] && [ "$no_system" = no ]; then
  exec 9<scripts
  flock 9 2>/dev/null || true
  install_packages
fi
if [ "$only_system" = yes ]; then exit 0; fi
exec 9<.
flock 9 2>/dev/null || true
install_npm_packages
case $purpose in sim | planner | export | docs) ;; *) build_programs ;; esac
