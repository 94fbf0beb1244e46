#!/bin/bash
# Builds the root file system of rootfs.sh from Debian testing, with the default programs of Ubuntu 26.04.
mmdebstrap() {
  # mmdebstrap does not read this machine's apt settings, on which the use of its mirror may depend.
  eval "$(apt-config shell check_expiry Acquire::Check-Valid-Until/b)"
  command mmdebstrap "${@/systemd-timesyncd/chrony}" --aptopt="Acquire::Check-Valid-Until \"${check_expiry:-true}\"" \
    --include=rust-coreutils,sudo-rs,systemd-resolved,needrestart,unattended-upgrades \
    --customize-hook='sh "$RECIPES/newest-customize.sh" "$1"'
}
. "$RECIPES/rootfs.sh"
