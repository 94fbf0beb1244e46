/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/engine/undeclared, lib/resources/subjects]
proves:
  Pasted removal code keeps the login, and what konverge has found: hosts without a cluster
*/

import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fakeFacts, host as hostView, realHosts } from '../../entries/testing.ts';
import * as k from '../../lib/index.ts';
import { formatRemovalLine } from '../../lib/report/undeclared.ts';
import { repository } from '../docs/pages.ts';
import { lab, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { sshArguments } from '../lab/identity.ts';
import { podmanMachine } from '../lib/resources/podman.ts';
import { sessionOn } from '../support/resource-harness.ts';
import { recordedKinds } from './recorded-kinds.ts';

const host = 'en30';
const konverge = { id: 'shop', accept: ['undeclared-key'] };
const project = repository(
  new Map([
    ['package.json', JSON.stringify({ type: 'module', konverge })],
    ['group_vars/all.yaml', '{}'],
  ]),
);

const kinds = Object.entries(recordedKinds).map(([type, kind]) => ({ type, ...kind }));
const labKinds = kinds.filter(({ needsPodman }) => !needsPodman);

const readLabKey = (): string =>
  `-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n${ssh(host, 'base64 -w 64 /usr/share/keyrings/konverge-lab.gpg')}\n-----END PGP PUBLIC KEY BLOCK-----\n`;

/** Runs a playbook with one `ensure` call as this user, through sudo. Returns the list of what is no longer declared. */
function site(user: string, code: readonly string[]): readonly string[] {
  const { address, ssh: login } = hostEntry(host);
  const definition = { hosts: { [host]: { address, ssh: { ...login, user } } }, groups: {} };
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), ...${JSON.stringify(definition)} });`,
  );
  writeFileSync(
    join(project, `${user}.ts`),
    `import * as k from 'konverge';
Object.assign(globalThis, k);
const labKey = ${JSON.stringify(readLabKey())};
await main(import.meta, playbook('${user}', ({ all }) => [play('Configure', all, [tasks('app', ({ ensure }) => ensure(
${code.join('\n')}
))])]));`,
  );

  const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', 'tsx', `${user}.ts`], {
    cwd: project,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1' },
  });
  if (status !== 0) throw new Error(`exit code ${status}:\n${stdout}${stderr}`);
  return /^No longer declared.*\n((?: {2}.*\n)*)/m.exec(stdout)?.[1]?.trimEnd().split('\n') ?? [];
}

const succeeds = (script: string, user = 'root'): boolean =>
  spawnSync('ssh', [...sshArguments(host, user), script]).status === 0;
const isComment = (line: string): boolean => line.startsWith('  //');

beforeAll(() => {
  lab('reset', host);
  ssh(host, 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends ufw');
});

afterAll(() => rmSync(project, { recursive: true }));

describe('after all printed lines are pasted, the new item is gone and the old one is intact', () => {
  let lines: readonly string[] = [];

  beforeAll(() => {
    ssh(host, ['set -e', ...labKinds.map(({ create }) => create)].join('\n'));
    site(
      'ops',
      labKinds.map(({ declare }) => `${declare('old')}, ${declare('new')},`),
    );
    // This throws if an item is missing.
    for (const { exists } of labKinds) ssh(host, `${exists('old')} && ${exists('new')}`);

    lines = site('ops', []);
    site('ops', lines);
  });

  test.each(labKinds)('$type', ({ type, exists }) => {
    expect({ old: succeeds(exists('old')), new: succeeds(exists('new')) }).toEqual({ old: true, new: false });
    expect(lines.filter(isComment)).toContainEqual(expect.stringMatching(`// ${type} .*it was there before`));
  });

  test('a new login can use sudo', () => {
    expect(succeeds('sudo -n true', 'ops')).toBe(true);
  });
});

test.each(kinds.filter(({ needsPodman }) => needsPodman))('the same for $type, in a sandbox', async (kind) => {
  const machine = await podmanMachine();
  const shell = (script: string) => machine.sh(k.sh`sh -ec ${script}`);
  const exists = async (name: string) => (await shell(`${kind.exists(name)} || :`)) !== '';
  const hosts = realHosts([hostView('web1', '192.0.2.11')], async (view) => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', machine.environment),
    facts: fakeFacts(view, 'debian'),
  }));
  const run = (code: string) =>
    hosts.run(
      k.tasks('app', ({ ensure }) => ensure(...runInNewContext(`[${code}\n]`, { ...k }))),
      'web1',
      { playbook: 'site' },
    );

  await shell(kind.create);
  await run(`${kind.declare('old')}, ${kind.declare('new')}`);
  expect([await exists('old'), await exists('new')]).toEqual([true, true]);

  const { undeclared = [] } = await run('');
  await run(undeclared.map(formatRemovalLine).join('\n'));
  expect([undeclared.length, await exists('old'), await exists('new')]).toEqual([2, true, false]);
});

test("a user's service can be disabled after its file was removed", () => {
  const path = '/home/ops/.config/systemd/user/job.service';
  const content = '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=default.target\n';
  ssh(host, 'runuser -u ops -- mkdir -p /home/ops/.config/systemd/user');
  site('root', [
    `file('${path}', { content: ${JSON.stringify(content)}, owner: 'ops', group: 'ops' }),`,
    `service('job', { user: 'ops', enabled: true, running: true }),`,
  ]);

  const lines = site('root', [`absent('${path}')`]);
  expect(lines).toEqual([expect.stringMatching(/^ {2}service\('job.service'/)]);
  expect(site('root', lines)).toEqual([]);
  expect(succeeds('pgrep -u ops -x sleep')).toBe(false);
});

test('what the login needs, and what holds data, stays even if konverge has created it', () => {
  const key = ssh(host, 'head -n 1 /root/.ssh/authorized_keys');
  const access = [
    `group('admins'), user('admin', { groups: ['admins'] }), authorizedKeys('admin', [${JSON.stringify(key)}]),`,
    `file('/etc/sudoers.d/admins', { content: '%admins ALL=(ALL) NOPASSWD: ALL\\n', mode: 0o440 }),`,
  ];
  site('ops', access);
  // The declarations move to a playbook that logs in with them.
  rmSync(join(project, 'ops.ts'));
  site('admin', [
    ...access,
    `file('/srv/authorities', { content: '' }),`,
    `file('/etc/ssh/sshd_config.d/ca.conf', { content: 'TrustedUserCAKeys /srv/authorities\\n' }),`,
    `service('ssh', { enabled: true, running: true }), firewallRule('22/tcp'),`,
    `mount('/srv/volume', { source: 'tmpfs', type: 'tmpfs' }), file('/srv/volume/db', { content: '', replace: false }),`,
  ]);

  const lines = site('admin', []);
  expect(lines.filter((line) => !isComment(line))).toEqual([]);
  expect(lines.filter((line) => /there before|who created/.test(line))).toEqual([
    expect.stringContaining('ssh.service'),
  ]);
  expect(site('admin', lines)).toHaveLength(10);
  expect(succeeds('sudo -n test -e /srv/volume/db', 'admin')).toBe(true);
});
