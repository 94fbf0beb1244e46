import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { fakeHosts } from '../../entries/testing.ts';
import { hostSet, type Playbook } from '../../lib/index.ts';
import { inventory, kubeadmStateOutput, stateOutputs } from '../support/kubernetes-hosts.ts';
import { answerByName, probeName } from '../support/named-probes.ts';
import { textOf } from './markdown.ts';
import { examplesOf, filesOf, page, repository, typeProblems } from './pages.ts';

/** The main roles, each with a change that its example makes on a new host. */
const roles = {
  sysctl: 'sysctls 99-zz-konverge-tuning.conf',
  chrony: 'pkg chrony tzdata',
  containerd: 'service containerd.service',
  runc: 'download /usr/local/sbin/runc',
  nerdctl: 'file /etc/nerdctl/nerdctl.toml',
  buildkit: 'service buildkit.service',
  'kube-packages': 'packageRepo kubernetes',
  keepalived: 'service keepalived.service',
  haproxy: 'service haproxy.service',
  'kubeadm-init': 'kubeadm-init mn01',
  'kubeadm-join': 'kubeadm-join wn01',
  calico: 'manifest calico',
};

const readme = (role: string): string => textOf(`roles/${role}/README.md`);

/** The example of a role's page is an import and a play. */
function asPlaybook(role: string): string {
  const [imports, example = ''] = examplesOf(readme(role))[0]?.code.split('\n\n') ?? [];
  return `import { play, playbook } from 'konverge';
${imports}
import type { inventory } from '../hosts.ts';

export const example = playbook<typeof inventory>('example', ({ all, group }) => [${example.replace(/;\n$/, '')}]);
`;
}

const hostsFile = `import { defineInventory, groupVars, z } from 'konverge';

export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { mn01: { address: '10.0.0.11' } },
  groups: { controlPlane: ['mn01'] },
});
`;

const guide = filesOf(page('extending/built-in-roles.md'));
// The virtual IP must be in the network of the fake hosts.
const withFakeVip = (code: string): string => code.replaceAll('192.0.2.10', '10.0.0.240');
const playbooks = [...guide, ...Object.keys(roles).map((role) => [`playbooks/${role}.ts`, asPlaybook(role)] as const)];
const folder = repository(
  new Map([
    ...playbooks.map(([path, code]) => [path, withFakeVip(code)] as const),
    ['hosts.ts', hostsFile],
    ['tsconfig.json', textOf('starter/plain/tsconfig.json')],
  ]),
);

afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** The outputs of a new host for the probes that `state` does not cover. */
const namedOutputs = answerByName({
  ...stateOutputs(kubeadmStateOutput.bare),
  'endpoint-state': 'open',
  'sysctl-environment': { networkManager: '', networkd: '', files: '' },
  'cni-configs': '',
  'empty-cgroups': '',
  'calico-state': '',
  'encryption-state': '',
  'file-content': '',
  'stored-resolver': '',
});

const answer = (name: string, script: string): string | undefined =>
  probeName(script) === undefined ? '' : namedOutputs(name, script);

/** A fake host starts no API server, so the roles that need one are run with `--check`. */
const needsCluster = new Set(['kubeadm-join', 'calico', 'network-ready', 'kubeconfig']);

/** Runs a playbook on new hosts, and returns the names of its changes by host. */
async function run(file: string): Promise<Record<string, string[]>> {
  const module: Record<string, Playbook> = await import(join(folder, `playbooks/${file}.ts`));
  const plays = Object.values(module)[0]?.build({
    all: hostSet(inventory),
    group: (...names) => hostSet(inventory.filter(({ groups }) => names.some((name) => groups.includes(name)))),
    leaving: hostSet([]),
    folder,
  });
  const hosts = fakeHosts({
    hosts: inventory,
    state: {},
    answer,
  });
  const changes: Record<string, string[]> = {};
  for (const play of plays ?? []) {
    for (const { name } of play.hosts) {
      for (const step of play.steps) {
        const { appliedChanges } = await hosts.run(step, name, { check: needsCluster.has(step.role) });
        (changes[name] ??= []).push(...appliedChanges.map((change) => change.name));
      }
    }
  }
  return changes;
}

test('the examples compile in a project without a cluster', async () => {
  expect(await typeProblems(folder)).toBe('');
});

test.each(Object.entries(roles))('the page of %s opens with an example that runs', async (role, change) => {
  expect(readme(role)).toMatch(/^# .*\n\n(?:.+\n)+\n```ts\n/);
  expect(Object.values(await run(role)).flat()).toContain(change);
});

test('a playbook of at most 15 lines installs a container runtime', async () => {
  expect(guide.get('playbooks/containers.ts')?.split('\n').length).toBeLessThanOrEqual(15);
  const expected = [roles.runc, roles.containerd, roles.nerdctl, roles.buildkit];
  expect((await run('containers'))['wn01']).toEqual(expect.arrayContaining(expected));
});

test('a playbook of at most 60 lines builds a cluster', async () => {
  expect(guide.get('playbooks/cluster.ts')?.split('\n').length).toBeLessThanOrEqual(60);
  const changes = await run('cluster');
  const node = ['sysctls 99-zz-konverge.conf', roles.containerd, roles['kube-packages']];
  const first = [roles.haproxy, roles.keepalived, roles['kubeadm-init'], roles.calico];
  expect(changes['mn01']).toEqual(expect.arrayContaining([...node, ...first]));
  expect(changes['mn02']).not.toContain('kubeadm-init mn02');
  expect(changes['wn01']).toEqual(expect.arrayContaining([...node, roles['kubeadm-join']]));
});
