#!/bin/bash
# usage: older-programs.sh ROOT PROGRAMS    replaces Debian's programs with links to those of el9-programs.sh
set -euo pipefail
cd "$1"
prefix=/usr/lib/el9
cp -a "$2" ".$prefix"

# conda-forge's sshd has no PAM, so Debian's accepts the logins. Scripts get the older one, for `sshd -t` and `sshd -T`.
install -D usr/sbin/sshd usr/libexec/openssh/sshd
sed -i 's|^ExecStart=/usr/sbin/sshd|ExecStart=/usr/libexec/openssh/sshd -o UsePAM=yes|' usr/lib/systemd/system/sshd.service
sed -i '/^UsePAM /d' etc/ssh/sshd_config
mkdir -p var/empty

for program in ".$prefix"/{bin,sbin}/*; do
  for path in usr/{bin,sbin}/"${program##*/}"; do
    if [ -f "$path" ] && [ ! -L "$path" ]; then ln -sf "${program#.}" "$path"; fi
  done
done
