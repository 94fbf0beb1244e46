#!/bin/sh
# Builds the stubs (Go) and the pause binary (C), both static.
set -eu
mkdir -p "$OUT/bin" "$WORK/src/stubs"
cp "$RECIPES"/stubs/*.go "$WORK/src/stubs/"
cd "$WORK/src/stubs"
HOME=$WORK GOPATH=$WORK GO111MODULE=off CGO_ENABLED=0 /usr/bin/go build -trimpath -ldflags '-s -w' -o "$OUT/bin/stub" . >&2
gcc -Os -static -s -o "$OUT/bin/pause" "$RECIPES/stubs/pause.c"
install -m 0755 "$RECIPES/stubs/crictl.sh" "$OUT/bin/crictl"
