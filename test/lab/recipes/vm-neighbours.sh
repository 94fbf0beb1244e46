#!/bin/sh
# Builds the VM with software that may share a host with Kubernetes and has its own rules, interfaces and mounts.
exec sh "$RECIPES/vm-with.sh" nfs-kernel-server firewalld podman crun netavark aardvark-dns keepalived ipvsadm ipset iptables \
  conntrack curl ebtables ethtool socat
