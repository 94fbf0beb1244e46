#!/bin/bash
# Packs Debian 12's etcd as an upstream release, for the external etcd upgrade test. Upstream's 3.4 also has no etcdutl.
set -euo pipefail
version=3.4.23
cd "$WORK"
apt-get download etcd-server etcd-client >&2
for deb in *.deb; do dpkg-deb -x "$deb" parts; done
name=etcd-v$version-linux-amd64
folder=$OUT/github/etcd-io/etcd/releases/download/v$version
mkdir -p "$name" "$folder"
cp parts/usr/bin/etcd{,ctl} "$name/"
"$name/etcd" --version | grep -x "etcd Version: $version" >&2
tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -c "$name" | gzip -6n > "$folder/$name.tar.gz"
