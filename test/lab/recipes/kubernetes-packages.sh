#!/bin/bash
# Builds one flat repository per minor version, with the package names and file paths of pkgs.k8s.io.
set -euo pipefail
source "$IN_PARTS/versions"
source "$RECIPES/supplied.sh"

# usage: package TREE VERSION DEPENDS DESCRIPTION   builds a package named after TREE into $repository
package() {
  local tree=$1 name=${1##*/}
  mkdir -p "$tree/DEBIAN"
  {
    echo "Package: $name"
    echo "Version: $2"
    echo 'Architecture: amd64'
    echo 'Maintainer: konverge lab <lab@konverge.invalid>'
    [ -z "$3" ] || echo "Depends: $3"
    echo 'Section: admin'
    echo 'Priority: optional'
    echo 'Homepage: https://kubernetes.io'
    echo "Description: $4"
  } > "$tree/DEBIAN/control"
  dpkg-deb --build --root-owner-group -Zzstd -z1 "$tree" "$repository/amd64/${name}_$2_amd64.deb" >&2
}

# usage: kubernetes VERSION PROGRAMS
kubernetes() {
  local version=$1-1.1 programs=$2 trees=$WORK/$1

  install -D -m 0755 "$programs/kubectl" "$trees/kubectl/usr/bin/kubectl"
  package "$trees/kubectl" "$version" '' 'Command-line utility for interacting with a Kubernetes cluster'

  install -D -m 0755 "$programs/kubelet" "$trees/kubelet/usr/bin/kubelet"
  install -D -m 0644 "$RECIPES/packages/kubelet.service" "$trees/kubelet/usr/lib/systemd/system/kubelet.service"
  mkdir -p "$trees/kubelet/etc/kubernetes/manifests" "$trees/kubelet/DEBIAN"
  install -m 0755 "$RECIPES/packages/kubelet.postinst" "$trees/kubelet/DEBIAN/postinst"
  package "$trees/kubelet" "$version" \
    'iptables (>= 1.4.21), kubernetes-cni (>= 0.8.7), iproute2, socat, util-linux, mount, ebtables, ethtool, conntrack' \
    'Node agent for Kubernetes clusters'

  install -D -m 0755 "$programs/kubeadm" "$trees/kubeadm/usr/bin/kubeadm"
  install -D -m 0644 "$RECIPES/packages/10-kubeadm.conf" \
    "$trees/kubeadm/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf"
  package "$trees/kubeadm" "$version" 'kubelet (>= 1.13.0), kubectl (>= 1.13.0), kubernetes-cni (>= 0.8.6), cri-tools (>= 1.13.0)' \
    'Command-line utility for administering a Kubernetes cluster'
  rm -rf "$trees"
}

# usage: tools   builds cri-tools and kubernetes-cni, which every repository contains
tools() {
  local real
  real=$(newest crictl)
  install -D -m 0755 "${real:-$IN_STUBS/bin}/crictl" "$WORK/cri-tools/usr/bin/crictl"
  if [ -n "$real" ]; then
    package "$WORK/cri-tools" "${real##*/}-1.1" '' 'Command-line utility for interacting with a container runtime'
  else
    package "$WORK/cri-tools" 1.32.0-1.1 '' 'STUB for crictl: a script over ctr'
  fi

  mkdir -p "$WORK/kubernetes-cni/opt/cni/bin"
  cp "$IN_PARTS"/usr/lib/cni/* "$WORK/kubernetes-cni/opt/cni/bin/"
  package "$WORK/kubernetes-cni" "$containernetworking_plugins_version-2.1" '' 'Binaries required to provision container networking'
}

# usage: publish MINOR
publish() {
  cd "$repository"
  apt-ftparchive packages . | sed 's|^Filename: \./|Filename: |' > Packages
  gzip -9nk Packages
  apt-ftparchive -o APT::FTPArchive::Release::Origin="obs://build.opensuse.org/isv:kubernetes:core:stable:v$1/deb" \
    -o APT::FTPArchive::Release::Label="isv:kubernetes:core:stable:v$1" release . > "$WORK/Release"
  mv "$WORK/Release" Release
  sh "$RECIPES/sign-release.sh" "$repository" "$IN_SIGNING"
  cp "$IN_SIGNING/lab.asc" Release.key
}

cd "$IN_KUBERNETES"
for minor in $(printf '%s\n' * | cut -d . -f 1,2 | uniq); do
  repository="$OUT/kubernetes/core:/stable:/v$minor/deb"
  mkdir -p "$repository/amd64"
  for programs in "$IN_KUBERNETES/$minor".*; do kubernetes "${programs##*/}" "$programs"; done
  tools
  publish "$minor"
done
