#!/bin/sh
# Builds the VM image: the host root file system plus a kernel with modules. Also outputs the kernel and initrd.
set -eu
root=$WORK/root
mkdir "$root" "$root.debs" "$root.debs/partial"
tar -xf "$IN_ROOTFS/rootfs.tar" -C "$root"

# Unlike a container, a VM has its own devices, console and clock.
chroot "$root" systemctl unmask getty.target console-getty.service systemd-udevd.service >&2
rm -r "$root/usr/lib/systemd/system/chrony.service.d"
chroot "$root" systemctl enable systemd-networkd.service >&2

# Debian's installer also installs fdisk. Both zram packages are included so that tests can create every kind of swap.
apt-get install --yes --download-only --no-install-recommends -o "Dir::State::status=$root/var/lib/dpkg/status" \
  -o "Dir::Cache::archives=$root.debs" -o Debug::NoLocking=true linux-image-cloud-$ARCH udev fdisk systemd-zram-generator zram-tools >&2
rm -r "$root.debs/partial"
mv "$root.debs" "$root/debs"
mount -t proc proc "$root/proc"
trap 'umount "$root/proc"' EXIT
# Install the kernel last. Otherwise the initrd is built twice, which takes minutes under emulation.
chroot "$root" sh -c 'mkdir /debs/last && mv /debs/linux-image-* /debs/last && dpkg --install /debs/*.deb && dpkg --install /debs/last/*.deb' >&2
umount "$root/proc"
trap - EXIT
rm -r "$root/debs"

cp "$root"/boot/vmlinuz-* "$OUT/vmlinuz"
cp "$root"/boot/initrd.img-* "$OUT/initrd.img"
tar -cf "$OUT/rootfs.tar" --numeric-owner --xattrs -C "$root" .
