#!/bin/sh
# usage: newest-customize.sh ROOT    makes a host image of Debian testing resemble Ubuntu 26.04
set -eu
root=$1

# A diversion keeps an upgrade of the package from restoring the file.
replace() {
  chroot "$root" dpkg-divert --quiet --local --rename --divert "$1.debian" "$1"
  ln -s "$2" "$root$1"
}

cargo=/usr/lib/cargo/bin
for name in $(ls "$root$cargo/coreutils"); do
  # Ubuntu keeps these from GNU.
  case $name in cp | mv | rm | df) continue ;; esac
  for path in "/usr/bin/$name" "/usr/sbin/$name"; do
    if grep -qxF "$path" "$root/var/lib/dpkg/info/coreutils.list"; then replace "$path" "$cargo/coreutils/$name"; fi
  done
done
replace /usr/bin/sudo "$cargo/sudo"
replace /usr/sbin/visudo "$cargo/visudo"

chroot "$root" systemctl disable ssh.service
chroot "$root" systemctl enable ssh.socket

cat > "$root/usr/lib/os-release" <<'TEXT'
PRETTY_NAME="Ubuntu 26.04 LTS (a stub: Debian testing)"
NAME="Ubuntu"
VERSION_ID="26.04"
VERSION_CODENAME=resolute
ID=ubuntu
ID_LIKE=debian
UBUNTU_CODENAME=resolute
TEXT

chroot "$root" groupadd --system syslog
chroot "$root" install -d -m 0775 -g syslog /var/log
# Overrides the mode in var.conf.
echo 'd /var/log 0775 root syslog -' > "$root/usr/lib/tmpfiles.d/00-log.conf"

# chrony.service has Type=notify, so chronyd must not fork.
sed -i 's/chronyd -x/chronyd -n -x/' "$root/usr/lib/systemd/system/chrony.service.d/50-lab-shared-clock.conf"
