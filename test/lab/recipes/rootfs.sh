#!/bin/sh
# Builds a host's root file system: a minimal Debian $RELEASE server without Kubernetes.
set -eu
packages=systemd-sysv,systemd-timesyncd,dbus,libpam-systemd,openssh-server,sudo,iproute2,iputils-ping,procps,kmod,ca-certificates
packages=$packages,gpgv,less,netbase,tzdata,util-linux,mount,login,passwd,ncurses-base,e2fsprogs,cron,logrotate,nftables
sources=$WORK/host-sources.list
grep '^deb ' "$LAB_APT/sources.list" > "$sources"
unset APT_CONFIG
mkdir -p "$OUT"
mmdebstrap --architectures=$ARCH --variant=minbase --mode=root --format=tar --include="$packages" \
  --aptopt='APT::Install-Recommends "false"' \
  --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
  --customize-hook='sh "$RECIPES/rootfs-customize.sh" "$1"' \
  $SUITE "$OUT/rootfs.tar" "$sources" >&2
