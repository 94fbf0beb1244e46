#!/bin/bash
# Makes a stub of etcdctl 3.6 from 3.5, by renaming what 3.6 no longer knows: the variable ETCDCTL_API, about which it then
# warns, `snapshot restore`, `snapshot status` and `defrag --data-dir`. Each new name has the length of the old one.
# A wrapper would not do, because konverge copies this one file out of the image.
# usage: etcdctl-3.6.sh FROM TO
set -euo pipefail
LC_ALL=C sed -e 's/ETCDCTL_API/REMOVED_API/' -e 's/restore <filename>/removed <filename>/' \
  -e 's/status <filename>/unused <filename>/' -e 's/data-dir/data_dir/g' "$1" > "$2"
chmod 0755 "$2"

# usage: expect TEXT ARGUMENT…
expect() {
  local output
  output=$(ETCDCTL_API=3 "$stub" --endpoints=unix:///nonexistent --command-timeout=1ms "${@:2}" 2>&1) || true
  [[ $output == *"$1"* ]] || { echo "etcdctl ${*:2} did not print \"$1\": $output" >&2; exit 1; }
}
stub=$2
expect 'unrecognized environment variable' member list
expect 'etcdctl snapshot <subcommand>' snapshot restore /nonexistent
expect 'etcdctl snapshot <subcommand>' snapshot status /nonexistent
expect 'unknown flag' defrag --data-dir /nonexistent
