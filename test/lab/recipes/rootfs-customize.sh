#!/bin/sh
# Turns an installed Debian into a host image. prepare-host.sh adds the lab's package sources later.
set -eu
root=$1
rm -f "$root/etc/apt/sources.list"
rm -rf "$root/etc/apt/sources.list.d" "$root/var/cache/apt/archives"
mkdir -p "$root/etc/apt/sources.list.d" "$root/var/cache/apt/archives/partial"
sh "$RECIPES/host-image.sh" "$root" ssh chrony
