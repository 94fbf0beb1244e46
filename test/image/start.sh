#!/bin/bash
# Runs a command in a copy of the checkout at /source, so that the checkout gets no files of root.
set -euo pipefail

# With cgroup v2, only a cgroup without processes can pass its controllers on. These paths are those of the container's
# own cgroup namespace.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mkdir -p /sys/fs/cgroup/tests
  for pid in 1 $$; do echo "$pid" >/sys/fs/cgroup/tests/cgroup.procs; done
  sed -E 's/(^| )/&+/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
elif grep -q '^0::' /proc/self/cgroup && [ ! -e /sys/fs/cgroup/unified/cgroup.procs ]; then
  # With both versions, runc gives each of the lab's hosts its own v2 cgroup only if it finds this mount.
  mkdir -p /sys/fs/cgroup/unified
  mount -t cgroup2 cgroup2 /sys/fs/cgroup/unified
fi

# The sandboxes overlay /etc, which hides the files that the engine has mounted there.
for file in /etc/hosts /etc/hostname /etc/resolv.conf; do
  mountpoint -q "$file" || continue
  content=$(cat "$file")
  umount "$file"
  printf '%s\n' "$content" >"$file"
  chmod 644 "$file"
done

mkdir -p /konverge
cd /konverge
tar -C /source --exclude=./node_modules --exclude=./dist -c . | tar -x --no-same-owner
npm ci --no-audit --no-fund
exec "$@"
