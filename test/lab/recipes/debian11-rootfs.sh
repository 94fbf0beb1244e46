#!/bin/bash
# Builds the root file system of rootfs.sh with a merged /usr, as Debian 11's installer does.
mmdebstrap() { command mmdebstrap --include=usrmerge "$@"; }
. "$RECIPES/rootfs.sh"
