#!/bin/bash
# Unpacks Debian's builds of the binaries in upstream's release archives and images.
# The newer suites change, so each version is read from its package and written to OUT/versions.
set -euo pipefail

# usage: unpack SUITE DIRECTORY PACKAGE…
unpack() {
  local suite=$1 into=$2 work=$WORK/$1-${2##*/} deb name version
  shift 2
  mkdir -p "$work/lists/partial" "$into"
  cd "$work"
  grep '^deb ' "$LAB_APT/sources.list" | sed -n "s/ bookworm / $suite /p" > sources.list
  local apt=(apt-get -o "Dir::Etc::sourcelist=$work/sources.list" -o "Dir::State::lists=$work/lists")
  "${apt[@]}" update >&2
  "${apt[@]}" download "$@" >&2
  for deb in *.deb; do
    dpkg-deb -x "$deb" "$into"
    name=$(dpkg-deb -f "$deb" Package | tr - _)
    version=$(dpkg-deb -f "$deb" Version | sed -nE 's/^([0-9]+:)?([0-9]+\.[0-9]+\.[0-9]+).*/\2/p')
    [ -n "$version" ] || { echo "cannot read the upstream version of $deb" >&2; exit 1; }
    echo "${name}_version=$version" >> "$into/versions"
  done
}

# runc of the newer suites needs a newer glibc than Debian 12 has.
unpack bookworm "$OUT" runc
# busybox of Debian 12 crashes on `wget -T`.
unpack forky "$OUT" containerd containernetworking-plugins etcd-server etcd-client busybox-static
unpack trixie "$OUT/older" containerd
unpack bookworm "$OUT/oldest" containerd

# Fail here, and not on a host, if a newer build no longer runs on Debian 12.
if [ "$ARCH" = "$(dpkg --print-architecture)" ]; then
  for program in usr/bin/containerd usr/bin/etcd usr/lib/cni/bridge {older,oldest}/usr/bin/containerd; do "$OUT/$program" --version >&2; done
fi
