#!/bin/sh
# Cross-compiles the stubs. The pause binary is only used in images, and no arm64 images are built.
set -eu
GOARCH=$ARCH sh "$RECIPES/stubs.sh"
rm "$OUT/bin/pause"
