/* evidence
needs: no lab
covers: [lib/resources/compose, lib/resources/firewall, lib/resources/python]
proves:
  Firewall rules, pip and Compose, compared with Ansible's modules: hosts without a cluster
*/

import { expect, test, vi } from 'vitest';
import { connect } from '../../lib/connection/index.ts';
import { compose, composeAbsent, firewallRule, firewallRuleAbsent, pip, pipAbsent } from '../../lib/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { composeFile, dir, listRunning, service } from '../lib/resources/compose/project.ts';
import { dockerClient, dockerMachine, dockerEnv as env } from '../lib/resources/docker.ts';
import { firewalldMachine, ufwMachine } from '../lib/resources/firewall/hosts.ts';
import { expectChanges } from '../lib/resources/interrupt.ts';
import type { Machine } from '../lib/resources/machine.ts';
import { exposeProgram } from '../lib/resources/podman.ts';
import { listInstalled, machineWithWheels, wheelEnv } from '../lib/resources/python/wheels.ts';
import { installAnsibleWithCollections } from '../support/ansible.ts';

// Ansible has no module for keys in JSON, YAML or TOML.

const ansibleFolder = installAnsibleWithCollections();

vi.setConfig({ testTimeout: 900_000 });

/** Runs tasks on the machine, and returns how many of them changed something. */
async function runTasks(host: Machine, tasks: readonly object[], play: object = {}): Promise<number> {
  await host.put('/srv/play.json', JSON.stringify([{ hosts: 'localhost', gather_facts: false, tasks, ...play }]));
  const recap = await host.sh(sh`HOME=$MEMORY ANSIBLE_REMOTE_TEMP=$MEMORY LC_ALL=C.UTF-8 PATH=$PATH:${ansibleFolder} \
ansible-playbook /srv/play.json >/srv/play.log 2>&1 || { cat /srv/play.log >&2; exit 1; }
cat /srv/play.log`);
  return Number(/changed=(\d+)/.exec(recap)?.[1]);
}

test('ufw gets the same rules, with the blocking one at the top', async () => {
  const [theirs, ours] = await Promise.all([ufwMachine(), ufwMachine()]);
  const rules = [
    { rule: 'allow', port: '8000:8010', proto: 'tcp' },
    { rule: 'allow', port: '53', proto: 'udp', from_ip: 'fd00::/64' },
    { rule: 'reject', port: '8000', proto: 'tcp', from_ip: '10.0.0.5' },
    { rule: 'allow', port: '22', proto: 'tcp', delete: true },
  ];
  expect(
    await runTasks(
      theirs,
      rules.map((args) => ({ 'community.general.ufw': args })),
    ),
  ).toBe(4);
  const rejecting = firewallRule('8000/tcp', { from: '10.0.0.5', action: 'reject' });
  const resources = [
    firewallRule('8000-8010/tcp'),
    firewallRule('53/udp', { from: 'fd00::/64' }),
    rejecting,
    firewallRuleAbsent('22/tcp'),
  ];
  for (const resource of resources) await ours.ensure(resource);
  const list = async (host: Machine) =>
    (await host.sh(sh`iptables -S ufw-user-input; ip6tables -S ufw6-user-input`)).split('\n');
  const [chain, allowing, blocking, ...rest] = await list(theirs);
  expect(blocking).toContain('REJECT');
  expect(await list(ours)).toEqual([chain, blocking, allowing, ...rest]);

  // Ansible appends the blocking rule, so it has no effect until it is moved.
  expect(await theirs.ensure(rejecting)).toEqual(['move ufw rule reject before the rules that allow its traffic']);
  expect(await list(theirs)).toEqual([chain, blocking, allowing, ...rest]);
  for (const resource of resources) expect(await theirs.check(resource)).toEqual([]);
});

test('firewalld: each tool finds nothing to change in the rules of the other', async () => {
  const host = await firewalldMachine();
  const richRule = (port: number) =>
    `rule family="ipv4" source address="10.0.0.0/24" port port="${port}" protocol="tcp" drop`;
  const task = (args: object) => ({
    'ansible.posix.firewalld': { ...args, state: 'enabled', permanent: true, immediate: true },
  });
  await host.ensure(firewallRule('8000-8010/tcp'));
  await host.ensure(firewallRule('23/tcp', { from: '10.0.0.0/24', action: 'deny' }));
  const tasks = [
    { port: '8000-8010/tcp' },
    { rich_rule: richRule(23) },
    { port: '53/udp' },
    { rich_rule: richRule(25) },
  ];
  expect(await runTasks(host, tasks.map(task), { vars: { ansible_python_interpreter: '/usr/bin/python3' } })).toBe(2);
  expect(await host.check(firewallRule('53/udp'))).toEqual([]);
  expect(await host.check(firewallRule('25/tcp', { from: '10.0.0.0/24', action: 'deny' }))).toEqual([]);
});

test('pip installs and removes the same packages', async () => {
  const host = await machineWithWheels();
  await host.put('/srv/requirements.txt', 'shop_core<2\ntool\n');
  const tasks = [
    { name: ['shop[fast]==1.0'] },
    { requirements: '/srv/requirements.txt' },
    { name: 'tool', state: 'absent' },
  ].map((args) => ({ pip: { ...args, virtualenv: '/srv/theirs', virtualenv_command: '/usr/bin/python3 -m venv' } }));
  expect(await runTasks(host, tasks, { environment: wheelEnv })).toBe(3);
  await host.ensure(pip('/srv/ours', { packages: ['shop[fast]==1.0'], env: wheelEnv }));
  await host.ensure(pip('/srv/ours', { requirements: '/srv/requirements.txt', env: wheelEnv }));
  await host.ensure(pipAbsent('/srv/ours', { packages: ['tool'] }));
  const installed = await host.sh(listInstalled('/srv/theirs'));
  expect(installed).toContain('shop_core-1.0.dist-info speedups');
  expect(await host.sh(listInstalled('/srv/ours'))).toBe(installed);
  expect(await host.check(pip('/srv/theirs', { packages: ['shop[fast]==1.0', 'shop-core<2'] }))).toEqual([]);
});

test("Docker Compose: each tool keeps the other's containers, and docker exec reaches one", async () => {
  const host = await dockerMachine();
  const shop = compose('shop', { dir, engine: 'docker', env });
  const up = () =>
    runTasks(host, [{ 'community.docker.docker_compose_v2': { project_src: dir } }], { environment: env });
  const idOf = (name: string) => host.sh(sh`docker ps --quiet --filter ${`label=com.docker.compose.service=${name}`}`);
  await host.put(`${dir}/compose.yaml`, composeFile(service('web', 'env_file: web.env'), service('db')));
  await host.put(`${dir}/web.env`, 'COLOR=red\n');
  expect(await up()).toBe(1);
  const db = await idOf('db');
  await host.put(`${dir}/web.env`, 'COLOR=green\n');
  await expectChanges(host, shop, ['recreate shop-web-1']);
  await host.put(`${dir}/web.env`, 'COLOR=blue\n');
  expect(await host.ensure(shop)).toEqual(['recreate shop-web-1']);
  expect([await host.sh(listRunning('docker')), await idOf('db'), await up()]).toEqual(['db web=blue', db, 0]);

  vi.stubEnv('PATH', await exposeProgram(host, 'docker', `env DOCKER_HOST=${env.DOCKER_HOST} ${dockerClient}`));
  const container = { engine: 'docker', name: await idOf('web') } as const;
  const session = await connect({ name: 'web', address: 'web', ssh: {}, become: { method: 'auto' }, container });
  const [result] = await session.run([sh`cat; echo "$COLOR"`], { stdin: Buffer.from('is ') });
  await session.close();
  expect(result?.stdout.toString()).toBe('is blue\n');

  await expectChanges(host, composeAbsent('shop', { engine: 'docker', env }), [
    'remove db',
    'remove web',
    'remove network shop_default',
  ]);
});
