#!/bin/sh
# usage: host-image.sh ROOT SSH CHRONY    turns an installed system into a host image; SSH and CHRONY are unit names
set -eu
root=$1 ssh=$2 chrony=$3
# Hosts must not share an identity: a shared machine-id gives them all the same MAC address. With an empty (not missing) file,
# systemd generates the id at first boot.
: > "$root/etc/machine-id"
rm -f "$root/var/lib/dbus/machine-id" "$root"/etc/ssh/ssh_host_*

chroot "$root" useradd --create-home --shell /bin/bash ops
echo 'ops ALL=(ALL:ALL) NOPASSWD: ALL' > "$root/etc/sudoers.d/ops"
chmod 0440 "$root/etc/sudoers.d/ops"
chroot "$root" systemctl enable "$ssh" >/dev/null 2>&1
# A container has no consoles or devices.
chroot "$root" systemctl mask getty.target console-getty.service systemd-udevd.service systemd-firstboot.service >/dev/null 2>&1

# Disable scheduled jobs, which would make test runs differ.
for timer in apt-daily apt-daily-upgrade e2scrub_all fstrim dnf-makecache; do
  chroot "$root" systemctl disable "$timer.timer" >/dev/null 2>&1 || :
done

# All hosts share the machine's clock, so chronyd may monitor and serve it but must not set it.
mkdir -p "$root/usr/lib/systemd/system/$chrony.service.d"
cat > "$root/usr/lib/systemd/system/$chrony.service.d/50-lab-shared-clock.conf" <<'UNIT'
[Service]
ExecStart=
ExecStart=!/usr/sbin/chronyd -x -F 1
UNIT
