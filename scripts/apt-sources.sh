# shellcheck shell=bash
# Sourced by the scripts that run mmdebstrap.

# Debian's packages come from where this machine has them, and with its word about their age.
apt_options() {
  apt-config dump Acquire | sed -n 's/^\(Acquire::\(Check-\|https\{0,1\}::\).*\)/--aptopt=\1/p'
}
mirror() {
  apt-get indextargets --format '$(LABEL) $(REPO_URI)' 'Created-By: Packages' 2>/dev/null |
    awk '$1 == "Debian" && !seen++ { print $2 }'
}
