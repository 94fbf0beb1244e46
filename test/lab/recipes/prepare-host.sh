#!/bin/sh
# Installs keys, users and package sources in a host's root file system before first boot.
# usage: prepare-host.sh ROOT STATE NAME SIGNING_KEY_DIR    (hosts file on stdin)
set -eu
root=$1 state=$2 name=$3 signing=$4

cat > "$root/etc/hosts"
install -m 0600 "$state/host-keys/$name" "$root/etc/ssh/ssh_host_ed25519_key"
install -m 0644 "$state/host-keys/$name.pub" "$root/etc/ssh/ssh_host_ed25519_key.pub"

authorize() {
  install -d -m 0700 "$root$1/.ssh"
  install -m 0600 "$state/id_ed25519.pub" "$root$1/.ssh/authorized_keys"
  chroot "$root" chown -R "$2:$2" "$1/.ssh"
}
authorize /root root
authorize /home/ops ops
if [ "$name" = "${ASKING_HOST:-}" ]; then
  administrators=$(grep -oE '^(sudo|wheel):' "$root/etc/group" | tr -d :)
  chroot "$root" useradd --create-home --shell /bin/bash --groups "$administrators" "$ASKING_USER"
  printf '%s:%s\n' "$ASKING_USER" "$ASKING_PASSWORD" | chroot "$root" chpasswd
  authorize "/home/$ASKING_USER" "$ASKING_USER"
fi

# systemd-resolved would otherwise learn its name server from DHCP.
if [ -e "$root/usr/lib/systemd/systemd-resolved" ] && [ -h "$root/etc/resolv.conf" ]; then
  mkdir -p "$root/etc/systemd/resolved.conf.d"
  awk '$2 == "mirror" { print "[Resolve]\nDNS=" $1 }' "$root/etc/hosts" > "$root/etc/systemd/resolved.conf.d/lab.conf"
fi

# Debian's containerd looks for CNI plugins in /usr/lib/cni, unlike upstream's.
ln -s /opt/cni/bin "$root/usr/lib/cni"

if [ -d "$root/etc/yum.repos.d" ]; then
  while read -r id part enabled; do
    printf '[%s]\nname=Rocky Linux $releasever - %s\nbaseurl=%s/rocky/$releasever/%s/$basearch/os/\n' "$id" "$part" "$MIRROR_URL" "$part"
    printf 'enabled=%s\ngpgcheck=1\ngpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9\n\n' "$enabled"
  done > "$root/etc/yum.repos.d/rocky.repo" <<'TEXT'
baseos BaseOS 1
appstream AppStream 1
crb CRB 0
TEXT
  exit
fi
install -d -m 0755 "$root/usr/share/keyrings"
install -m 0644 "$signing/lab.gpg" "$root/usr/share/keyrings/konverge-lab.gpg"
key=/usr/share/keyrings/konverge-lab.gpg

# usage: write_deb822 FILE SUITE
write_deb822() {
  printf '%s\n' 'Types: deb' "URIs: $MIRROR_URL/apt/debian" "Suites: $2" 'Components: main' "Signed-By: $key" \
    > "$root/etc/apt/sources.list.d/$1"
}
codename=$(sed -n 's/^VERSION_CODENAME=//p' "$root/etc/os-release")
case $codename in
  trixie) write_deb822 debian.sources trixie ;;
  resolute) write_deb822 ubuntu.sources forky ;;
  *) echo "deb [signed-by=$key] $MIRROR_URL/apt/debian $codename main" > "$root/etc/apt/sources.list" ;;
esac
