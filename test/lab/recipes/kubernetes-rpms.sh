#!/bin/bash
# Repackages the Kubernetes .deb files as RPMs, with the file paths of the RPMs on pkgs.k8s.io.
set -euo pipefail
. "$RECIPES/rpm.sh"

# usage: pack FILE…   converts .deb files to RPMs; pass only one version of each package
pack() {
  local file name version more tree=$WORK/tree
  rm -rf "$tree"
  for file in "$@"; do dpkg-deb -x "$file" "$tree"; done
  if [ -e "$tree/usr/bin/kubelet" ]; then
    mkdir -p "$tree/etc/sysconfig" "$tree/var/lib/kubelet"
    echo 'KUBELET_EXTRA_ARGS=' > "$tree/etc/sysconfig/kubelet"
    sed -i 's|/etc/default/kubelet|/etc/sysconfig/kubelet|' "$tree/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf"
  fi
  rpm_begin "$tree"
  for file in "$@"; do
    name=$(dpkg-deb -f "$file" Package)
    version=$(dpkg-deb -f "$file" Version)
    dpkg-deb --fsys-tarfile "$file" | tar -t | sed -n 's|^\.\(/.*[^/]\)/*$|\1|p' | grep -vxE '/(usr|etc|opt)(/(s?bin|lib|lib/systemd|lib/systemd/system))?' > "$WORK/list"
    case $name in
      kubelet)
        printf '%s\n' /etc/sysconfig/kubelet /var/lib/kubelet >> "$WORK/list"
        more=(iptables kubernetes-cni socat util-linux ethtool iproute ebtables conntrack)
        rpm_service kubelet kubelet.service
        ;;
      kubeadm) more=(kubelet kubectl kubernetes-cni cri-tools) ;;
      *) more=() ;;
    esac
    rpm_package "$name" "$version" "$WORK/list" "${more[@]/#/Requires: }"
  done
  rpm_build "$repository/x86_64"
}

for from in "$IN_PACKAGES"/kubernetes/core:/stable:/v*/deb/amd64; do
  minor=$(expr "$from" : '.*/v\([0-9.]*\)/deb/amd64$')
  repository="$OUT/www/kubernetes/core:/stable:/v$minor/rpm"
  pack "$from"/{cri-tools,kubernetes-cni}_*.deb
  for kubelet in "$from"/kubelet_*.deb; do pack "$from"/{kubeadm,kubectl,kubelet}_"${kubelet##*/kubelet_}"; done
  createrepo_c --quiet "$repository"
  cp "$IN_SIGNING/lab.asc" "$repository/repodata/repomd.xml.key"
done
