// The paths that konverge leaves on hosts. docs/security.md is generated from this table, and
// test/architecture/host-paths.test.ts fails for a path in the source that it lacks.

import { markdownTable } from './markdown.ts';

export interface HostPaths {
  /** Each covers what lies below it. `*` stands for any part of one name. */
  readonly paths: readonly string[];
  readonly hosts: string;
  /** What must stay confidential is in bold. */
  readonly content: string;
}

const inStateDir = (names: string): readonly string[] => names.split(' ').map((name) => `/var/lib/konverge/${name}`);

const controlPlane = 'Control-plane nodes';

export const hostPaths: readonly HostPaths[] = [
  { paths: ['/etc/kubernetes/pki'], hosts: controlPlane, content: "The cluster's certificates and **private keys**" },
  {
    paths: ['/etc/kubernetes/admin.conf', '/etc/kubernetes/super-admin.conf', '~/.kube/config'],
    hosts: controlPlane,
    content: '**Cluster-admin credentials**, the last for each user in `kubeconfig.users` (default: root)',
  },
  {
    paths: ['/etc/kubernetes/files'],
    hosts: 'Nodes with [component files](operations/component-files.md)',
    content: 'Those files, including the **secret** ones, and the previous ones until their program has restarted',
  },
  {
    paths: ['/var/log/kubernetes/audit'],
    hosts: `${controlPlane}, with \`security.audit\``,
    content: 'The [audit log](operations/audit-log.md)',
  },
  {
    paths: ['/var/lib/etcd'],
    hosts: 'etcd members, unless they have another data directory',
    content: 'All cluster data, including **Secrets**. After a restore, `member.before-ID` has the previous data',
  },
  {
    paths: ['/etc/kubernetes/tmp/kubeadm-backup-*'],
    hosts: `${controlPlane}, after an upgrade`,
    content: "kubeadm's copy of the **etcd data**",
  },
  {
    paths: ['/etc/kubernetes/tmp/konverge-replaced'],
    hosts: 'Nodes, after a repair of the files that kubeadm wrote',
    content: 'The previous files, including **admin kubeconfigs**',
  },
  {
    paths: inStateDir('before-adopt'),
    hosts: 'Adopted nodes',
    content: 'The files that `adopt` replaced, including **keys and admin kubeconfigs**',
  },
  {
    paths: inStateDir('backups'),
    hosts: `${controlPlane}, unless \`backup.schedule\` is \`never\``,
    content: '**Unencrypted backups**',
  },
  {
    paths: inStateDir('backup restore survivor'),
    hosts: `${controlPlane} and etcd members, until a backup or restore has finished`,
    content: 'An **etcd snapshot and private keys**',
  },
  {
    paths: ['/etc/kubernetes/*.before', '/etc/kubernetes/*.konverge'],
    hosts: 'Nodes, until a changed static pod has started',
    content: 'Its previous and its new manifest, with any **secret** in them',
  },
  {
    paths: [...inStateDir('overwritten replaced replaced-cron rollback'), 'PATH.*~'],
    hosts: 'Any',
    content: 'Copies of replaced files, with any **old password** in them. The last is from `backup: true`',
  },
  {
    paths: inStateDir('closed-homes'),
    hosts: 'Those with `userAbsent`',
    content: "The former owner and mode of a removed user's home",
  },
  {
    paths: ['/etc/containerd/proxy.env', '/etc/buildkit/konverge-proxy.env', ...inStateDir('repo-*')],
    hosts: 'With credentials in a URL',
    content: 'The **password** of the proxy, or of a package repository while it is being added',
  },
  {
    paths: inStateDir('addons helm'),
    hosts: controlPlane,
    content: 'Charts, manifests and kustomizations, which may have **Secrets**',
  },
  {
    paths: ['/run/konverge-*', '/dev/shm/konverge-*', '/var/tmp/konverge-*'],
    hosts: 'Any, mostly while a command runs',
    content: 'Temporary files, which may have **tokens and passwords**',
  },
  {
    paths: [
      '/etc/kubernetes/konverge',
      ...inStateDir(
        '*.unfinished apt-preferences archives changes cluster-id commands compose etcd-member firewall handlers held-packages',
      ),
      ...inStateDir('no-start patch.virtual-ip reboots records sources sysctl-unsettable transaction unarchive units'),
      '/run/konverge',
    ],
    hosts: 'Any',
    content: 'Records of what is installed, and of unfinished operations',
  },
  {
    paths: ['/etc/ssl/acme', '/etc/letsencrypt/renewal-hooks/deploy/konverge-*'],
    hosts: 'Those with `acmeCertificate`',
    content: 'A placeholder with its **private key**, records of requests and reloads, and the deploy hook',
  },
  {
    paths: ['/var/cache/konverge', ...inStateDir('etcd-programs packages')],
    hosts: 'Any',
    content: "Downloads, and kubeadm's cached output",
  },
  {
    paths: ['/run/konverge.lock'],
    hosts: 'All',
    content: 'The lock against concurrent runs, with the name of its last holder',
  },
  {
    paths: ['/run/konverge.lock.command', '/run/konverge.changes'],
    hosts: 'All',
    content: 'The exit code of the last command, and the times of changes while `/var/lib/konverge` is not writable',
  },
  {
    paths: ['/run/konverge.units'],
    hosts: 'All',
    content: 'The previous settings of units that have not been restarted for a change',
  },
  {
    paths: ['/run/konverge.lock.stdout', '/run/konverge.lock.stderr'],
    hosts: 'All',
    content: 'The output of the last `command`, `output` or `onChange` without secrets, until the run ends',
  },
];

export const hostPathsTable: string = markdownTable([
  ['Path', 'Hosts', 'Content'],
  ...hostPaths.map(({ paths, hosts, content }) => [paths.map((path) => `\`${path}\``).join(', '), hosts, content]),
]);
