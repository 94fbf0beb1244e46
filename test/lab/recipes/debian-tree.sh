#!/bin/sh
# Lays out the packages of another Debian release for the mirror, at the same URL as those of Debian 12.
set -eu
mkdir -p "$OUT/www/apt"
cp -al "$IN_DEBIAN/debian" "$OUT/www/apt/"
