#!/bin/bash
# Adds the Kubernetes versions of KONVERGE_LAB_PROGRAMS to conda-forge's, and replaces those that both have.
set -euo pipefail
cp -al "$IN_KUBERNETES/." "$OUT/"
cp -alf "$IN_PROGRAMS/kubernetes/." "$OUT/"
