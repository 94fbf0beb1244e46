import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { connect } from '../../../lib/connection/index.ts';
import type { ConnectOptions } from '../../../lib/connection/target.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { sh } from '../../../lib/script/sh.ts';
import { keygen, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

// Tests bastion settings from Ansible inventories and ssh_config against real sshd servers.

let host: Sshd;
/** A bastion that accepts the host's client key. */
let bastionServer: Sshd;
/** A bastion that accepts only its own client key. */
let keyedBastion: Sshd;
let folder: string;
const inventoryOptions = { groups: { controlPlane: [], workers: [] }, vars: groupVars('.', z.looseObject({})) };

beforeAll(async () => {
  prepareMachine();
  [host, bastionServer, keyedBastion] = await Promise.all([startSshd(), startSshd(), startSshd()]);
  writeFileSync(join(bastionServer.folder, 'authorized_keys'), readFileSync(`${host.key}.pub`));
  folder = mkdtempSync(join(tmpdir(), 'konverge-ways-'));
  mkdirSync(join(folder, '.ssh'));
}, 300_000);
afterAll(async () => {
  await Promise.all([host, bastionServer, keyedBastion].map((server) => server.remove()));
  rmSync(folder, { recursive: true });
});

const known = (...servers: readonly Sshd[]): string =>
  servers.map(({ port, hostKey }) => `[127.0.0.1]:${port} ${hostKey}\n`).join('');
const knownHosts = (): string => join(folder, '.ssh/known_hosts');
// `ssh -G` results are cached by file name, so each config needs a new file.
let configs = 0;
/** Writes an ssh_config, which by default only sets the known_hosts file. */
function configured(lines = `Host *\n UserKnownHostsFile ${knownHosts()}\n`): ConnectOptions {
  const sshConfig = join(folder, `config${configs++}`);
  writeFileSync(sshConfig, lines);
  return { sshConfig };
}
beforeEach(() => {
  vi.stubEnv('HOME', folder);
  writeFileSync(knownHosts(), known(host, bastionServer, keyedBastion));
});

/** Asserts that the connection uses the bastion, which shows as a child process of its sshd. */
async function expectRoutedThrough(
  via: Sshd,
  target: Parameters<typeof connect>[0],
  options = configured(),
): Promise<void> {
  const session = await connect(target, options);
  try {
    await expect.poll(() => via.sessions().length).toBeGreaterThan(0);
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  } finally {
    await session.close();
  }
  await expect.poll(() => via.sessions().length).toBe(0);
}

function parseTarget(text: string) {
  const file = join(folder, 'hosts.ini');
  writeFileSync(file, text);
  const { address, ssh = {} } = detectAnsibleInventory(file, inventoryOptions, [], kubernetesHooks.conventions).hosts[
    'n1'
  ] ?? { address: '' };
  return { name: 'n1', address, ssh, become: { method: 'auto' } } as const;
}

const line = (args: string): string =>
  `[kube_control_plane]\nn1 ansible_host=127.0.0.1 ansible_port=${host.port} ansible_user=root ansible_ssh_private_key_file=${host.key} ${args}\n[kube_node]\n`;

describe('a ProxyCommand in an inventory', () => {
  it.each([
    ['in its common form', () => `ssh -W %h:%p -q -p ${bastionServer.port} ${users.plain}@127.0.0.1`],
    ['with brackets', () => `ssh -W [%h]:%p -l ${users.plain} -p ${bastionServer.port} 127.0.0.1`],
    ['with the agent', () => `ssh -A -W %h:%p -p ${bastionServer.port} ${users.plain}@127.0.0.1`],
    [
      'without host key checks',
      () =>
        `ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -W %h:%p -q -p ${bastionServer.port} ${users.plain}@127.0.0.1`,
    ],
    ['without ssh_config', () => `ssh -F /dev/null -W %h:%p -p ${bastionServer.port} ${users.plain}@127.0.0.1`],
    [
      'with -o options instead of flags',
      () => `ssh -o Port=${bastionServer.port} -o User=${users.plain} -W %h:%p 127.0.0.1`,
    ],
  ])('routes through the bastion %s', async (_, command) => {
    await expectRoutedThrough(
      bastionServer,
      parseTarget(line(`ansible_ssh_common_args="-o ProxyCommand='${command()}'"`)),
    );
  });

  it('uses its own key for the bastion', async () => {
    const proxyCommand = (key: string) => `ssh ${key} -W %h:%p -p ${keyedBastion.port} ${users.plain}@127.0.0.1`;
    const args = (key: string) => line(`ansible_ssh_common_args="-o ProxyCommand='${proxyCommand(key)}'"`);
    await expectRoutedThrough(keyedBastion, parseTarget(args(`-i ${keyedBastion.key}`)));
    await expect(connect(parseTarget(args('')), configured())).rejects.toThrow(/^bastion .* authentication failed/);
  });
});

it.each(['ansible_ssh_args', 'ansible_ssh_common_args', 'ansible_ssh_extra_args'])(
  'ProxyJump in %s routes through the bastion',
  async (name) => {
    await expectRoutedThrough(
      bastionServer,
      parseTarget(line(`${name}='-o ProxyJump=${users.plain}@127.0.0.1:${bastionServer.port}'`)),
    );
  },
);

describe("Kubespray's bastion group", () => {
  const bastion = (): string =>
    `[bastion]\ngate ansible_host=127.0.0.1 ansible_port=${keyedBastion.port} ansible_user=${users.plain} ansible_ssh_private_key_file=${keyedBastion.key}\n`;

  it('is used as the jump host, with its own key', async () => {
    await expectRoutedThrough(keyedBastion, parseTarget(`${line('')}${bastion()}`));
  });

  it.each(['-o ProxyJump=none', '-o ProxyCommand=none'])('is bypassed by a host with %s', async (args) => {
    const target = parseTarget(`${line(`ansible_ssh_common_args='${args}'`)}${bastion()}`);
    const session = await connect(target, configured());
    expect(keyedBastion.sessions()).toEqual([]);
    await session.close();
  });
});

describeTransports('a ProxyCommand in ssh_config', (transport) => {
  const config = (command: string): ConnectOptions =>
    configured(
      `Match host 127.0.0.1 exec "test %p = ${host.port}"\n ProxyCommand ${command}\nHost *\n UserKnownHostsFile ${knownHosts()}\n`,
    );
  const target = () => parseTarget(line(''));

  it('is used, with its key', async () => {
    const command = `ssh -i ${keyedBastion.key} -W %h:%p -p ${keyedBastion.port} ${users.plain}@127.0.0.1`;
    await expectRoutedThrough(keyedBastion, target(), config(command));
  });

  it('is ignored if the inventory sets ProxyJump=none', async () => {
    const direct = parseTarget(line(`ansible_ssh_common_args='-o ProxyJump=none'`));
    const session = await connect(direct, config('false'));
    expect(keyedBastion.sessions()).toEqual([]);
    await session.close();
  });

  it('that is not ssh -W needs OpenSSH, and its output explains a failure', async () => {
    const expected = {
      'node-ssh': { code: 'BadInput', message: expect.stringContaining('unsupported ProxyCommand') },
      openssh: { code: 'Unreachable', details: { said: expect.stringContaining('no tunnel') } },
    };
    await expect(connect(target(), config('sh -c "echo no tunnel >&2"'))).rejects.toMatchObject(expected[transport]);
  });
});

describeTransports('a changed host key is rejected', () => {
  const noKeyChecks = '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null';
  const viaBastion = (): string => `ssh ${noKeyChecks} -W %h:%p -p ${bastionServer.port} ${users.plain}@127.0.0.1`;
  const generateHostKey = (): string => {
    const file = join(folder, `generateHostKey${Math.random()}`);
    keygen('ed25519', file);
    return readFileSync(`${file}.pub`, 'utf8').split(' ').slice(0, 2).join(' ');
  };

  it.each([
    ['for the host', () => host, () => line(`ansible_ssh_common_args='${noKeyChecks}'`)],
    [
      'for the host, with ansible_host_key_checking=false',
      () => host,
      () => line(`ansible_host_key_checking=false ansible_ssh_extra_args='-o UserKnownHostsFile=/dev/null'`),
    ],
    ['for the bastion', () => bastionServer, () => line(`ansible_ssh_common_args="-o ProxyCommand='${viaBastion()}'"`)],
  ])('%s, although a new key is accepted and recorded', async (_, server, text) => {
    writeFileSync(knownHosts(), known(...[host, bastionServer].filter((sshd) => sshd !== server())));
    await (await connect(parseTarget(text()), configured())).close();
    expect(readFileSync(knownHosts(), 'utf8')).toContain(server().hostKey);
    writeFileSync(knownHosts(), known(host, bastionServer).replace(server().hostKey, generateHostKey()));
    await expect(connect(parseTarget(text()), configured())).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
  });

  it('even if ssh_config or hosts.ts sets known_hosts to /dev/null', async () => {
    writeFileSync(knownHosts(), known(host).replace(host.hostKey, generateHostKey()));
    const nullKnownHosts = configured('StrictHostKeyChecking accept-new\nUserKnownHostsFile /dev/null\n');
    await expect(connect(parseTarget(line('')), nullKnownHosts)).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
    const ssh = { knownHosts: '/dev/null', hostKeys: 'accept-new' } as const;
    await expect(connect(host.target(ssh), configured())).rejects.toThrow(/THE HOST KEY HAS CHANGED/);
  });
});
