const initPhases = [
  'preflight',
  'certs',
  'kubeconfig',
  'etcd',
  'control-plane',
  'kubelet-start',
  'wait-control-plane',
  'upload-config',
  'upload-certs',
  'mark-control-plane',
  'bootstrap-token',
  'kubelet-finalize',
  'addon',
  'show-join-command',
] as const;

/** Returns the value of `--skip-phases` with which `kubeadm init` runs only these phases. */
export const initPhasesExcept = (...wanted: readonly (typeof initPhases)[number][]): string =>
  initPhases.filter((phase) => !wanted.includes(phase)).join(',');
