/** Kubernetes and kubeadm bind rights to users and groups with these prefixes, up to unrestricted access. */
export const reservedPrefixes = ['system:', 'kubeadm:'] as const;

/** The names in the certificates that kubeadm creates. It binds the right to run commands in any pod to the last one. */
export const kubeadmUsers: readonly string[] = [
  'kubernetes-admin',
  'kubernetes-super-admin',
  'kube-apiserver-kubelet-client',
];
