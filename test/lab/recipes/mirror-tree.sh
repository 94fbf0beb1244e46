#!/bin/bash
# Hard-links everything that the mirror serves over HTTP into one directory, and writes the checksums.
set -euo pipefail
mkdir -p "$OUT/www/apt"
cp -al "$IN_DEBIAN/." "$OUT/www/apt/"
for input in "${!IN_@}"; do
  [ "$input" = IN_DEBIAN ] || cp -al "${!input}/." "$OUT/www/"
done
cd "$OUT/www"
find . -type f ! -path './apt/debian/pool/*' -printf '%P\n' | LC_ALL=C sort | xargs -d '\n' sha256sum > "$WORK/sums"
mv "$WORK/sums" SHA256SUMS
{
  echo '{'
  sed 's/^\([0-9a-f]*\)  \(.*\)$/  "\2": "\1",/; $ s/,$//' SHA256SUMS
  echo '}'
} > lab-lock.json
