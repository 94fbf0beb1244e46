/** Kubernetes and kubeadm bind rights to users and groups with these prefixes, up to unrestricted access. */
export const reservedPrefixes = ['system:', 'kubeadm:'] as const;
