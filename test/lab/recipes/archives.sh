#!/bin/bash
# Builds the release archives, with upstream's paths and file names.
set -euo pipefail
source "$RECIPES/supplied.sh"
parts=$IN_PARTS stubs=$IN_STUBS/bin

# usage: archive PATH DIRECTORY MEMBER…   prefix members with ./ only where upstream does
archive() {
  local path=$OUT/$1 from=$2
  shift 2
  mkdir -p "$(dirname "$path")"
  tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -C "$from" -c "$@" | gzip -1n > "$path"
}
# usage: part NAME   prints an empty directory
part() { mkdir -p "$WORK/$1" && echo "$WORK/$1"; }
releases() { echo "github/$1/releases/download/$2"; }

# usage: containerd VERSION PROGRAMS
containerd() {
  tree=$(part "containerd-$1") && mkdir -p "$tree/bin"
  for name in containerd containerd-shim containerd-shim-runc-v1 containerd-shim-runc-v2 containerd-stress ctr; do
    [ ! -e "$2/$name" ] || cp "$2/$name" "$tree/bin/"
  done
  archive "$(releases containerd/containerd "v$1")/containerd-$1-linux-$ARCH.tar.gz" "$tree" bin
}
for suite in "$parts"/{oldest,older,.}; do
  source "$suite/versions"
  containerd "$containerd_version" "$suite/usr/bin"
done
supplied containerd | while read -r release; do containerd "${release##*/}" "$release"; done

# usage: runc VERSION PROGRAMS
runc() { install -D -m 0755 "$2/runc" "$OUT/$(releases opencontainers/runc "v$1")/runc.$ARCH"; }
runc "$runc_version" "$parts/usr/sbin"
supplied runc | while read -r release; do runc "${release##*/}" "$release"; done

cni=v$containernetworking_plugins_version
tree=$(part cni) && cp "$parts"/usr/lib/cni/* "$tree/"
archive "$(releases containernetworking/plugins "$cni")/cni-plugins-linux-$ARCH-$cni.tgz" "$tree" .

# usage: etcd VERSION PROGRAMS
etcd() {
  local name=etcd-v$1-linux-$ARCH
  tree=$(part "etcd-$1") && mkdir -p "$tree/$name"
  cp "$2"/etcd{,ctl,utl} "$tree/$name/"
  archive "$(releases etcd-io/etcd "v$1")/$name.tar.gz" "$tree" "$name"
}
etcd "$etcd_server_version" "$parts/usr/bin"
supplied etcd | while read -r release; do etcd "${release##*/}" "$release"; done

# The stub acts as the program whose name it has.
named=$(part stubs)
for name in nerdctl buildkitd buildctl; do cp "$stubs/stub" "$named/$name"; done

# usage: nerdctl VERSION PROGRAMS
nerdctl() { archive "$(releases containerd/nerdctl "v$1")/nerdctl-$1-linux-$ARCH.tar.gz" "$2" nerdctl; }
[ -n "$(supplied nerdctl)" ] || nerdctl 1.4.0 "$named"
supplied nerdctl | while read -r release; do nerdctl "${release##*/}" "$release"; done

# usage: buildkit VERSION PROGRAMS
buildkit() {
  tree=$(part "buildkit-$1") && mkdir "$tree/bin"
  cp "$2"/{buildkitd,buildctl} "$tree/bin/"
  archive "$(releases moby/buildkit "v$1")/buildkit-v$1.linux-$ARCH.tar.gz" "$tree" bin
}
[ -n "$(supplied buildkit)" ] || buildkit 0.12.5 "$named"
supplied buildkit | while read -r release; do buildkit "${release##*/}" "$release"; done

# usage: crictl VERSION PROGRAMS
crictl() { archive "$(releases kubernetes-sigs/cri-tools "v$1")/crictl-v$1-linux-$ARCH.tar.gz" "$2" crictl; }
[ -n "$(supplied crictl)" ] || crictl 1.32.0 "$stubs"
supplied crictl | while read -r release; do crictl "${release##*/}" "$release"; done

supplied flannel | while read -r release; do
  install -D -m 0644 "$release/kube-flannel.yml" "$OUT/flannel-io/flannel/v${release##*/}/Documentation/kube-flannel.yml"
done

[ -n "$(supplied calico)" ] || install -D -m 0644 "$RECIPES/calico-typha.yaml" "$OUT/calico/v3.31.7/manifests/calico-typha.yaml"
supplied calico | while read -r release; do
  install -D -m 0644 -t "$OUT/calico/v${release##*/}/manifests" "$release"/calico{,-typha}.yaml
done
