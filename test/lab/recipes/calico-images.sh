#!/bin/bash
# Builds a docker-registry storage directory with the four images of each Calico release in KONVERGE_LAB_PROGRAMS.
set -euo pipefail
source "$RECIPES/supplied.sh"
source "$RECIPES/layers.sh"

# Felix would otherwise try to send usage reports to Calico's makers.
no_reports=FELIX_USAGEREPORTINGENABLED=false

# Upstream's node image has runit, which supervises Felix, BIRD and confd.
runit_layer() (
  cd "$WORK"
  apt-get download runit >&2
  dpkg-deb -x runit_*.deb runit
  mkdir -p runit.tree/usr/bin
  cp runit/usr/bin/{chpst,runsv,runsvdir,sv,svlogd} runit.tree/usr/bin/
  layer runit
)

# usage: node_image RELEASE TAG
node_image() {
  local name=node-$2 program files=()
  mkdir -p "$WORK/$name.tree/etc/calico/confd/config"
  cp -a "$1/etc" "$WORK/$name.tree/"
  for program in calico-node mountns bird bird6 birdcl birdcl6 start_runit; do files+=("$1/$program" "usr/bin/$program"); done
  layer "$name" "${files[@]}"
  IMAGE_ENV="SVDIR=/etc/service/enabled $no_reports" image calico/node "$2" '' start_runit base runit "$name"
}

# usage: cni_image RELEASE TAG   `install` copies the other programs to the host, the standard plugins included
cni_image() {
  local name=cni-$2 bin=$WORK/cni-$2.tree/opt/cni/bin
  mkdir -p "$bin"
  cp "$IN_PARTS"/usr/lib/cni/{host-local,loopback,portmap,tuning} "$1"/{install,calico} "$bin/"
  ln "$bin/calico" "$bin/calico-ipam"
  layer "$name"
  image calico/cni "$2" '' /opt/cni/bin/install base "$name"
}

# usage: controllers_image RELEASE TAG
controllers_image() {
  local name=controllers-$2
  # The controllers write their health to this file, and check-status reads it.
  install -D -m 0666 /dev/null "$WORK/$name.tree/status/status.json"
  layer "$name" "$1/kube-controllers" usr/bin/kube-controllers "$1/check-status" usr/bin/check-status "$1/wrapper" usr/bin/wrapper
  image calico/kube-controllers "$2" 999 '/usr/bin/wrapper /usr/bin/kube-controllers' base "$name"
}

# usage: from_programs RELEASE TAG
from_programs() {
  [ -e "$WORK/base.layer" ] || pack base "$IN_BASE/root"
  [ -e "$WORK/runit.layer" ] || runit_layer
  node_image "$1" "$2"
  cni_image "$1" "$2"
  controllers_image "$1" "$2"
  layer "typha-$2" "$1/calico-typha" usr/bin/calico-typha
  image calico/typha "$2" 999 /usr/bin/calico-typha base "typha-$2"
}

# usage: from_archives RELEASE TAG
from_archives() {
  local name
  IMAGE_ENV=$no_reports image_from_archive calico/node "$2" "$1/node.tar"
  for name in cni kube-controllers typha; do image_from_archive "calico/$name" "$2" "$1/$name.tar"; done
}

supplied calico | while read -r release; do
  if [ -e "$release/node.tar" ]; then
    from_archives "$release" "v${release##*/}"
  else
    from_programs "$release" "v${release##*/}"
  fi
done
write_registry
