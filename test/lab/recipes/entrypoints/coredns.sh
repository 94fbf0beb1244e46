#!/bin/sh
# Starts the real CoreDNS. conda-forge has only 1.8.4, which rejects the `disable` lines that kubeadm writes under `cache`.
# usage: coredns -conf FILE
set -eu
sed -E '/^ *disable (success|denial)/d' "$2" > /dev/shm/Corefile
exec /usr/bin/coredns -conf /dev/shm/Corefile
