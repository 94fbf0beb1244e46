import { expect } from 'vitest';
import { changed, ssh } from '../../e2e/site.ts';
import type { ContainerName } from '../../lab/layout.ts';
import { newestVersions } from '../../lab/releases.ts';
import type { Step } from './scenario.ts';

const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';
const dnfConf = '/etc/dnf/dnf.conf';

interface Damage {
  readonly role: string;
  readonly host: ContainerName;
  readonly command: string;
  /** A command that fails while the host is damaged. */
  readonly check: string;
}

const damage = (role: string, host: ContainerName, command: string, check: string): Damage => ({
  role,
  host,
  command,
  check,
});

const stopped = (role: string, host: ContainerName, unit = role): Damage =>
  damage(role, host, `systemctl stop ${unit}`, `systemctl is-active ${unit}`);

/**
 * One for each main role but kubeadm-init, which leaves a running cluster alone. The load balancer is damaged only on nodes
 * without the virtual IP. The hosts are of the RHEL family.
 */
const damages: readonly Damage[] = [
  damage('sysctl', 'wn01', 'sysctl -w net.core.somaxconn=128', '[ "$(sysctl -n net.core.somaxconn)" != 128 ]'),
  stopped('chrony', 'mn02', 'chronyd'),
  damage('runc', 'wn01', 'rm /usr/local/sbin/runc', '/usr/local/sbin/runc --version'),
  damage('containerd', 'wn01', 'rm /etc/containerd/config.toml', 'grep SystemdCgroup /etc/containerd/config.toml'),
  damage('nerdctl', 'wn01', 'chmod 0644 /usr/local/bin/nerdctl', '/usr/local/bin/nerdctl --version'),
  stopped('buildkit', 'wn01'),
  damage('kube-packages', 'wn01', `sed -i /^excludepkgs/d ${dnfConf}`, `grep kubelet ${dnfConf}`),
  stopped('keepalived', 'mn03'),
  stopped('haproxy', 'mn02'),
  damage(
    'kubeadm-join',
    'mn03',
    `${kubectl} label node mn03 node-role.kubernetes.io/control-plane-`,
    `${kubectl} get nodes -l node-role.kubernetes.io/control-plane | grep mn03`,
  ),
  damage(
    'calico',
    'mn01',
    `${kubectl} -n kube-system delete deployment calico-kube-controllers`,
    `${kubectl} -n kube-system get deployment calico-kube-controllers`,
  ),
];

const isDamaged = ({ host, check }: Damage): boolean => ssh(host, `{ ${check}; } >/dev/null 2>&1 || echo yes`) !== '';

export const repairByTag: Step = {
  title: '--tags ROLE repairs what that role manages, and changes nothing else',
  run(cluster) {
    // The example's group_vars disable BuildKit.
    const buildkit = { buildkit: { enabled: true }, versions: { buildkit: newestVersions()['buildkit'] } };
    const withBuildkit = (role: string): readonly string[] =>
      role === 'buildkit' ? ['-e', JSON.stringify(buildkit), '--limit', 'wn01'] : [];
    cluster.run('site', '--tags', 'buildkit', ...withBuildkit('buildkit'));
    for (const { host, command } of damages) ssh(host, command);
    for (const [index, { role, host }] of damages.entries()) {
      expect(damages.filter(isDamaged), `damaged before --tags ${role}`).toEqual(damages.slice(index));
      const changes = changed(cluster.run('site', '--tags', role, ...withBuildkit(role)));
      process.stdout.write(`--tags ${role}: ${changes.join('; ')}\n`);
      expect(changes.filter((line) => !line.startsWith(`${host} ${role} `))).toEqual([]);
    }
    expect(damages.filter(isDamaged)).toEqual([]);

    expect(changed(cluster.run('site', '--tags', 'buildkit'))).toEqual(['wn01 buildkit service buildkit.service']);
    expect(ssh('wn01', 'systemctl is-active buildkit; systemctl is-enabled buildkit; :')).toBe('inactive\ndisabled');
  },
};
