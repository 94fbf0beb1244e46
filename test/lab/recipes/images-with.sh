#!/bin/bash
# Adds the images of Calico to the others, and replaces the stubs that have the same tag.
set -euo pipefail
cp -al "$IN_IMAGES/." "$OUT/"
cp -alf "$IN_CALICO/." "$OUT/"
