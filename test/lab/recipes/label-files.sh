#!/bin/sh
# Sets the SELinux labels of a root file system before first boot. Does nothing if it has no policy.
# usage: unshare --mount sh label-files.sh ROOT
set -eu
contexts=/etc/selinux/default/contexts/files/file_contexts
[ -e "$1$contexts" ] || exit 0
mount -t proc proc "$1/proc"
chroot "$1" setfiles -F -e /proc "$contexts" /
