#!/bin/bash
# Installs conda-forge's build of CoreDNS.
set -euo pipefail
export MAMBA_ROOT_PREFIX=$WORK/mamba
micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --platform linux-64 --prefix "$WORK/env" coredns >&2
install -m 0755 "$WORK/env/bin/coredns" "$OUT/"
"$OUT/coredns" -version >&2
