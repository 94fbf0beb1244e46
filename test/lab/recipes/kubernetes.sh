#!/bin/bash
# Installs conda-forge's Kubernetes binaries as VERSION/NAME, in several versions for the upgrade tests.
set -euo pipefail
programs=(kubeadm kubectl kubelet kube-apiserver kube-controller-manager kube-scheduler kube-proxy)

if ! command -v micromamba >&2; then
  echo 'micromamba is missing: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html' >&2
  exit 1
fi
export MAMBA_ROOT_PREFIX=$WORK/mamba
for version in 1.29.4 1.30.3 1.31.4 1.32.3 1.33.4 1.34.0 1.34.3; do
  micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge --platform linux-64 \
    --prefix "$WORK/$version" "kubernetes-server=$version" "kubernetes-node=$version" "kubernetes-client=$version" >&2
  mkdir "$OUT/$version"
  for program in "${programs[@]}"; do ln -L "$WORK/$version/bin/$program" "$OUT/$version/"; done
  chmod 0755 "$OUT/$version"/*
  "$OUT/$version/kubeadm" version -o short | grep -qx "v$version"
done
