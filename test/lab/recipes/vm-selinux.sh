#!/bin/sh
# Builds the VM with Debian's SELinux policy. Files are labelled when the disk is created.
exec sh "$RECIPES/vm-with.sh" selinux-policy-default policycoreutils
