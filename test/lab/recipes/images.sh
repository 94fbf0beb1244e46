#!/bin/bash
# Builds a docker-registry storage directory with all cluster images.
set -euo pipefail
source "$RECIPES/supplied.sh"
source "$RECIPES/layers.sh"
stub=$IN_STUBS/bin/stub

pack base "$IN_BASE/root"

# Upstream's images of Kubernetes, etcd and CoreDNS have no shell. These whiteouts hide those of the base layer.
mkdir -p "$WORK/no-shell.tree/usr/bin"
touch "$WORK"/no-shell.tree/usr/bin/.wh.{sh,dash,bash,rbash}
layer no-shell

# Unlike upstream's builds, Debian's and conda-forge's need the C library.
mkdir "$WORK/libc.tree"
(cd "$IN_BASE/root" && cp -L --parents etc/{passwd,group,nsswitch.conf} \
  lib/x86_64-linux-gnu/lib{c.so.6,dl.so.2,pthread.so.0,resolv.so.2} "$WORK/libc.tree/")
# The base's own lib64 has an absolute link, which would lead to this machine's loader.
install -D -t "$WORK/libc.tree/lib64" "$IN_BASE/root/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2"
layer libc

# usage: kubernetes VERSION PROGRAMS
kubernetes() {
  local name
  for name in kube-apiserver kube-controller-manager kube-scheduler; do
    layer "$name-$1" "$2/$name" "usr/local/bin/$name"
    image "$name" "v$1" '' "/usr/local/bin/$name" libc "$name-$1"
  done
  layer "kube-proxy-$1" "$2/kube-proxy" usr/local/bin/kube-proxy
  image kube-proxy "v$1" '' /usr/local/bin/kube-proxy base no-shell "kube-proxy-$1"
}
for programs in "$IN_KUBERNETES"/*; do kubernetes "${programs##*/}" "$programs"; done

# usage: etcd_layer NAME PROGRAMS
etcd_layer() { layer "$1" "$2/etcd" usr/local/bin/etcd "$2/etcdctl" usr/local/bin/etcdctl "$2/etcdutl" usr/local/bin/etcdutl; }
etcd_layer etcd "$IN_PARTS/usr/bin"
supplied etcd | while read -r release; do etcd_layer "etcd-${release##*/}" "$release"; done
layer pause "$IN_STUBS/bin/pause" pause
real=$(newest coredns)
if [ -n "$real" ]; then
  layer coredns "$real/coredns" coredns
else
  layer coredns "$stub" coredns "$IN_COREDNS/coredns" usr/bin/coredns
fi

source "$IN_PARTS/versions"
if [[ $etcd_server_version == 3.5.* ]]; then
  bash "$RECIPES/etcdctl-3.6.sh" "$IN_PARTS/usr/bin/etcdctl" "$WORK/etcdctl"
  layer etcd-3.6-stub "$stub" usr/local/bin/etcd "$IN_PARTS/usr/bin/etcd" usr/local/libexec/etcd \
    "$WORK/etcdctl" usr/local/bin/etcdctl
fi

busybox=$WORK/busybox.tree/bin/busybox
install -D -m 0755 "$(find "$IN_PARTS" -type f -path '*bin/busybox')" "$busybox"
for applet in $("$busybox" --list); do [ "$applet" = busybox ] || ln -s busybox "${busybox%/*}/$applet"; done
layer busybox
image busybox stable '' /bin/sh busybox

# Tag etcd, pause and CoreDNS as each kubeadm version expects. A tag need not be the version of its binary.
for programs in "$IN_KUBERNETES"/*; do
  "$programs/kubeadm" config images list --kubernetes-version "v${programs##*/}"
done | sed -nE 's,.*/(etcd|pause|coredns):,\1 ,p' | sort -u > "$WORK/asked"
# The release that an upgrade to etcd 3.6 passes through.
echo 'etcd 3.5.32-0' >> "$WORK/asked"
while read -r name tag; do
  case $name in
    etcd)
      layers=(libc etcd)
      [[ $tag == 3.5.* || $etcd_server_version != 3.5.* ]] || layers+=(etcd-3.6-stub)
      real=$(newest etcd "${tag%.*}.")
      [ -z "$real" ] || layers=(libc "etcd-${real##*/}")
      image etcd "$tag" '' /usr/local/bin/etcd "${layers[@]}"
      ;;
    pause) image pause "$tag" 65535 /pause pause ;;
    coredns) image coredns "$tag" '' /coredns libc coredns ;;
  esac
done < "$WORK/asked"

layer calico-cni "$stub" opt/cni/bin/install "$stub" opt/cni/bin/calico-ipam
image calico/cni v3.31.7 '' /opt/cni/bin/install calico-cni
layer calico-node "$stub" bin/calico-node
image calico/node v3.31.7 '' /bin/calico-node base calico-node
layer calico-controllers "$stub" usr/bin/kube-controllers "$stub" usr/bin/check-status
image calico/kube-controllers v3.31.7 999 /usr/bin/kube-controllers calico-controllers
layer calico-typha "$stub" usr/bin/calico-typha
image calico/typha v3.31.7 999 /usr/bin/calico-typha calico-typha

# The tags are those in flannel's manifest. Upstream's images have a shell, and the manifest runs cp.
supplied flannel | while read -r release; do
  name=flannel-${release##*/}
  layer "$name" "$release/flanneld" opt/bin/flanneld "$RECIPES/stubs/install-conf.sh" opt/bin/install-conf
  image flannel "v${release##*/}" '' /opt/bin/flanneld base "$name"
  layer "$name-cni" "$release/flannel" flannel
  tag=$(sed -n 's|.*image: .*/flannel-cni-plugin:||p' "$release/kube-flannel.yml")
  [ -n "$tag" ] || { echo "KONVERGE_LAB_PROGRAMS: kube-flannel.yml of $name has no flannel-cni-plugin image" >&2; exit 1; }
  image flannel-cni-plugin "$tag" '' /flannel busybox "$name-cni"
done

supplied metrics-server | while read -r release; do
  layer "metrics-server-${release##*/}" "$release/metrics-server" metrics-server
  image metrics-server "v${release##*/}" 65534 /metrics-server libc "metrics-server-${release##*/}"
done

supplied dns-autoscaler | while read -r release; do
  program=cluster-proportional-autoscaler
  layer "dns-autoscaler-${release##*/}" "$release/$program" "$program"
  image "cpa/$program" "v${release##*/}" 65534 "/$program" libc "dns-autoscaler-${release##*/}"
done

write_registry
