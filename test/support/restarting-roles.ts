/** The roles whose rollback test/faults/role-rollback.lab.test.ts tries. */
export const rolesWithRollback = [
  'containerd',
  'buildkit',
  'kubelet-config',
  'chrony',
  'haproxy',
  'local-haproxy',
  'keepalived',
] as const;

export type RoleWithRollback = (typeof rolesWithRollback)[number];

/** The other roles that restart or reload a service, each with the reason why it has no `withRollback`. */
export const rolesWithoutRollback = {
  'backup-schedule': 'it restarts a timer, which serves no client',
  etcd: 'members change one by one under a check of the quorum, and a newer etcd migrates its data',
  'etcd-intermediate': 'it installs a newer etcd, which migrates its data',
  firewalld: 'it only adds services to the running firewall of the operator',
  'kubeadm-join': 'it starts a kubelet that has no previous settings',
  'kubelet-certificate': 'the previous certificate is expired or untrusted',
  'kubelet-upgrade': 'it changes a package, which cannot be restored',
  mirror: 'it runs on one host, and no running cluster depends on it',
  'os-patch': 'it changes no settings of the services',
  restore: 'it changes no settings of the kubelet',
  sysctl: 'it reloads NetworkManager with a fixed file',
} as const;
