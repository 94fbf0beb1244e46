#!/bin/bash
# Installs conda-forge's builds of the versions that Rocky Linux 9 has, or of the nearest ones. A host has $OUT as $prefix.
set -euo pipefail
packages=(bash=5.1.16 coreutils=8.31 curl=7.76.1 findutils=4.6.0 gawk=5.1.0 openssh=8.7p1 sed=4.8 util-linux=2.36 wget=1.20.3 xz=5.2.5)
prefix=/usr/lib/el9
# Unlike Rocky's, these builds of cp, ls and mv know no ACLs and no extended attributes. Rocky's uptime is that of procps.
unused='cp|ls|mv|uptime'

export MAMBA_ROOT_PREFIX=$WORK/mamba
micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --platform linux-64 \
  --prefix "$WORK/env" --relocate-prefix "$prefix" "${packages[@]}" >&2
cd "$WORK/env"

# Keep only the programs of these packages, and the libraries that they load.
for package in "${packages[@]}"; do
  sed -nE 's#^ *"((s?bin|libexec)/[^"]+)",?$#\1#p' "conda-meta/${package/=/-}"-*.json
done | grep -vxE "bin/($unused)" | sort -u > "$WORK/programs"
# ldd fails for the scripts among them.
{ xargs ldd < "$WORK/programs" 2>/dev/null || :; } | sed -n "s#.*=> $WORK/env/.*/\([^/ ]*\) .*#lib/\1#p" | sort -u > "$WORK/libraries"
xargs cp -a --parents -t "$OUT" < "$WORK/programs"
xargs cp -L --parents -t "$OUT" < "$WORK/libraries"

# The programs look for their configuration below the prefix.
ln -s /etc/ssh "$OUT/etc"
mkdir "$OUT/ssl"
for name in cacert.pem cert.pem; do ln -s /etc/ssl/certs/ca-certificates.crt "$OUT/ssl/$name"; done
