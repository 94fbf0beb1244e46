#!/bin/sh
# Adds Debian packages to the VM image. Installing them here is ten times faster than in the VM.
set -eu
root=$WORK/root
mkdir "$root" "$root.debs" "$root.debs/partial"
tar -xf "$IN_VM/rootfs.tar" --xattrs -C "$root"

apt-get install --yes --download-only --no-install-recommends -o "Dir::State::status=$root/var/lib/dpkg/status" \
  -o "Dir::Cache::archives=$root.debs" -o Debug::NoLocking=true "$@" >&2
rm -r "$root.debs/partial"
mv "$root.debs" "$root/debs"
mount -t proc proc "$root/proc"
trap 'umount "$root/proc"' EXIT
unset APT_CONFIG
# Use apt, which orders pre-dependencies; dpkg does not.
chroot "$root" sh -c 'apt-get install --yes --no-install-recommends /debs/*.deb' >&2
umount "$root/proc"
trap - EXIT
rm -r "$root/debs"

cp "$IN_VM/vmlinuz" "$IN_VM/initrd.img" "$OUT"
tar -cf "$OUT/rootfs.tar" --numeric-owner --xattrs -C "$root" .
