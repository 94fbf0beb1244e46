import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { connect } from '../../../lib/connection/index.ts';
import type { ConnectOptions } from '../../../lib/connection/target.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { sh } from '../../../lib/script/sh.ts';
import { keygen, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

// Ways over a bastion as Ansible's inventories and ssh_config say them, gone with real sshds.

let host: Sshd;
/** lets the host's key in */
let gate: Sshd;
/** lets another key in alone */
let picky: Sshd;
let folder: string;
const own = { groups: { controlPlane: [], workers: [] }, vars: groupVars('.', z.looseObject({})) };

beforeAll(async () => {
  prepareMachine();
  [host, gate, picky] = await Promise.all([startSshd(), startSshd(), startSshd()]);
  writeFileSync(join(gate.folder, 'authorized_keys'), readFileSync(`${host.key}.pub`));
  folder = mkdtempSync(join(tmpdir(), 'konverge-ways-'));
  mkdirSync(join(folder, '.ssh'));
}, 300_000);
afterAll(async () => {
  await Promise.all([host, gate, picky].map((each) => each.remove()));
  rmSync(folder, { recursive: true });
});

const known = (...servers: readonly Sshd[]): string =>
  servers.map(({ port, hostKey }) => `[127.0.0.1]:${port} ${hostKey}\n`).join('');
const knownHosts = (): string => join(folder, '.ssh/known_hosts');
// ssh is asked about a file once.
let configs = 0;
/** With these lines in ssh_config; without, it only says where host keys are. */
function configured(lines = `Host *\n UserKnownHostsFile ${knownHosts()}\n`): ConnectOptions {
  const sshConfig = join(folder, `config${configs++}`);
  writeFileSync(sshConfig, lines);
  return { sshConfig };
}
beforeEach(() => {
  vi.stubEnv('HOME', folder);
  writeFileSync(knownHosts(), known(host, gate, picky));
});

/** Whoever comes over a bastion is a process below its sshd. */
async function expectPassage(over: Sshd, target: Parameters<typeof connect>[0], options = configured()): Promise<void> {
  const session = await connect(target, options);
  try {
    await expect.poll(() => over.sessions().length).toBeGreaterThan(0);
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  } finally {
    await session.close();
  }
  await expect.poll(() => over.sessions().length).toBe(0);
}

function targetOf(text: string) {
  const file = join(folder, 'hosts.ini');
  writeFileSync(file, text);
  const { address, ssh = {} } = detectAnsibleInventory(file, own).hosts['n1'] ?? { address: '' };
  return { name: 'n1', address, ssh, become: { method: 'auto' } } as const;
}

const line = (args: string): string =>
  `[kube_control_plane]\nn1 ansible_host=127.0.0.1 ansible_port=${host.port} ansible_user=root ansible_ssh_private_key_file=${host.key} ${args}\n[kube_node]\n`;

describe('a ProxyCommand of an inventory', () => {
  it.each([
    ['of every day', () => `ssh -W %h:%p -q -p ${gate.port} ${users.plain}@127.0.0.1`],
    ['with brackets', () => `ssh -W [%h]:%p -l ${users.plain} -p ${gate.port} 127.0.0.1`],
    ['with the agent', () => `ssh -A -W %h:%p -p ${gate.port} ${users.plain}@127.0.0.1`],
    [
      'of a cloud',
      () =>
        `ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -W %h:%p -q -p ${gate.port} ${users.plain}@127.0.0.1`,
    ],
    ['without ssh_config', () => `ssh -F /dev/null -W %h:%p -p ${gate.port} ${users.plain}@127.0.0.1`],
    ['flags as options', () => `ssh -o Port=${gate.port} -o User=${users.plain} -W %h:%p 127.0.0.1`],
  ])('%s', async (_, command) => {
    await expectPassage(gate, targetOf(line(`ansible_ssh_common_args="-o ProxyCommand='${command()}'"`)));
  });

  it('with a key of its own, which the host does not take', async () => {
    const way = (key: string) => `ssh ${key} -W %h:%p -p ${picky.port} ${users.plain}@127.0.0.1`;
    const args = (key: string) => line(`ansible_ssh_common_args="-o ProxyCommand='${way(key)}'"`);
    await expectPassage(picky, targetOf(args(`-i ${picky.key}`)));
    await expect(connect(targetOf(args('')), configured())).rejects.toThrow(/^bastion .* is not let in/);
  });
});

it.each(['ansible_ssh_args', 'ansible_ssh_common_args', 'ansible_ssh_extra_args'])(
  'a ProxyJump of %s',
  async (name) => {
    await expectPassage(gate, targetOf(line(`${name}='-o ProxyJump=${users.plain}@127.0.0.1:${gate.port}'`)));
  },
);

describe("Kubespray's group bastion", () => {
  const bastion = (): string =>
    `[bastion]\ngate ansible_host=127.0.0.1 ansible_port=${picky.port} ansible_user=${users.plain} ansible_ssh_private_key_file=${picky.key}\n`;

  it('is jumped through, with its own key', async () => {
    await expectPassage(picky, targetOf(`${line('')}${bastion()}`));
  });

  it.each(['-o ProxyJump=none', '-o ProxyCommand=none'])('but not by a host that says %s', async (args) => {
    const target = targetOf(`${line(`ansible_ssh_common_args='${args}'`)}${bastion()}`);
    const session = await connect(target, configured());
    expect(picky.sessions()).toEqual([]);
    await session.close();
  });
});

describe('a ProxyCommand of ssh_config', () => {
  const config = (command: string): ConnectOptions =>
    configured(
      `Match host 127.0.0.1 exec "test %p = ${host.port}"\n ProxyCommand ${command}\nHost *\n UserKnownHostsFile ${knownHosts()}\n`,
    );
  const target = () => targetOf(line(''));

  it('is gone, with its key', async () => {
    const command = `ssh -i ${picky.key} -W %h:%p -p ${picky.port} ${users.plain}@127.0.0.1`;
    await expectPassage(picky, target(), config(command));
  });

  it('is not gone where the inventory says none', async () => {
    const direct = targetOf(line(`ansible_ssh_common_args='-o ProxyJump=none'`));
    const session = await connect(direct, config('false'));
    expect(picky.sessions()).toEqual([]);
    await session.close();
  });

  it('that is another program is refused', async () => {
    await expect(connect(target(), config('nc %h %p'))).rejects.toMatchObject({
      code: 'BadInput',
      message: expect.stringContaining('its ProxyCommand is not understood here'),
    });
  });
});

describe('a changed host key does not pass', () => {
  const lax = '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null';
  const viaGate = (): string => `ssh ${lax} -W %h:%p -p ${gate.port} ${users.plain}@127.0.0.1`;
  const other = (): string => {
    const file = join(folder, `other${Math.random()}`);
    keygen('ed25519', file);
    return readFileSync(`${file}.pub`, 'utf8').split(' ').slice(0, 2).join(' ');
  };

  it.each([
    ['of the host', () => host, () => line(`ansible_ssh_common_args='${lax}'`)],
    [
      'of the host, by the switch',
      () => host,
      () => line(`ansible_host_key_checking=false ansible_ssh_extra_args='-o UserKnownHostsFile=/dev/null'`),
    ],
    ['of the bastion', () => gate, () => line(`ansible_ssh_common_args="-o ProxyCommand='${viaGate()}'"`)],
  ])('%s, though new ones do, and are remembered', async (_, server, text) => {
    writeFileSync(knownHosts(), known(...[host, gate].filter((each) => each !== server())));
    await (await connect(targetOf(text()), configured())).close();
    expect(readFileSync(knownHosts(), 'utf8')).toContain(server().hostKey);
    writeFileSync(knownHosts(), known(host, gate).replace(server().hostKey, other()));
    await expect(connect(targetOf(text()), configured())).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
  });

  it('where ssh_config or hosts.ts names /dev/null', async () => {
    writeFileSync(knownHosts(), known(host).replace(host.hostKey, other()));
    const forgetful = configured('StrictHostKeyChecking accept-new\nUserKnownHostsFile /dev/null\n');
    await expect(connect(targetOf(line('')), forgetful)).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
    const ssh = { knownHosts: '/dev/null', hostKeys: 'accept-new' } as const;
    await expect(connect(host.target(ssh), configured())).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
  });
});
