#!/bin/bash
# Copies the release binaries of KONVERGE_LAB_PROGRAMS, as NAME/VERSION/FILE, and checks that they run and have that version.
set -euo pipefail
cd "$SUPPLIED_FOLDER"
for file in $SUPPLIED_FILES; do
  install -D -m 0755 "$file" "$OUT/$file"
  IFS=/ read -r _ version program <<< "$file"
  case $program in
    # These have a version of their own, or cannot print it.
    flannel | bird* | install | mountns | check-status | wrapper | start_runit | etc/* | *.yml | *.yaml | *.tar) continue ;;
    calico | calico-node) args=(-v) ;;
    kubeadm | etcdctl | etcdutl) args=(version) ;;
    containerd-shim-*) args=(-v) ;;
    kubectl) args=(version --client) ;;
    *) args=(--version) ;;
  esac
  if ! output=$("$OUT/$file" "${args[@]}" 2>&1) || ! grep -qE "(^|[^0-9])$version([^0-9]|$)" <<< "$output"; then
    echo "KONVERGE_LAB_PROGRAMS: $PWD/$file is not $program $version for linux/amd64; it printed: $output" >&2
    exit 1
  fi
done
