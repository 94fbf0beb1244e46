import { chmodSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { shell } from '../package/project.ts';
import { ageBlock, createTestIdentity } from '../support/age-identities.ts';
import { withOwnState } from '../support/own-state.ts';
import { freePort, password, prepareMachine, type Sshd, startSshd, users } from '../support/sshd.ts';
import { page, repository } from './pages.ts';
import { program } from './tutorial.ts';

// Runs the page's job against a real sshd, with sudo and an encrypted var. npx is a stub that starts the checkout's CLI.

const text = page('operations/drift-checks.md');
const job = /^ssh-agent .*/m.exec(text)?.[0] ?? '';
const token = 'example-token';

const hosts = `import { defineInventory, groupVars, secret, secretString, z } from 'konverge';
const entry = (port) => ({
  address: '127.0.0.1',
  ssh: { port: Number(port), user: '${users.asking}', knownHosts: process.env.KNOWN_HOSTS },
  become: { method: 'sudo', password: secret(process.env.SUDO_PASSWORD) },
});
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({ token: secretString() })),
  hosts: Object.fromEntries(process.env.PORTS.split(',').map((port, i) => ['web' + i, entry(port)])),
  groups: {},
});`;

const site = `import { file, main, play, playbook, refused, sh, tasks, waitFor } from 'konverge';
const app = tasks('app', async ({ ensure, read }, { token }) => {
  await ensure(
    file(process.cwd() + '/app.conf', { content: 'port=80\\n' }),
    file(process.cwd() + '/token', { content: token, mode: 0o600 }),
    waitFor('the application', { until: sh\`false\`, seconds: 0, fix: 'start it' }),
  );
  const state = await read({ script: sh\`cat \${process.cwd()}/state\`, parse: String, assumed: '' });
  if (state === 'broken') throw refused('the host is broken', { fix: 'repair it' });
});
await main(import.meta, playbook('site', ({ all }) => [play('App', all, [app])]));`;

let folder: string;
let sshd: Sshd;
let variables: NodeJS.ProcessEnv;

const read = (name: string) => readFileSync(join(folder, name), 'utf8');
const write = (name: string, content: string, mode = 0o644) => writeFileSync(join(folder, name), content, { mode });
const run = (overrides = {}, command = job) => shell(folder, command, { ...variables, ...overrides });

beforeAll(async () => {
  prepareMachine();
  // The records that other tests leave on this machine would be leftovers.
  sshd = await startSshd({ wrap: withOwnState });
  const identity = await createTestIdentity();
  folder = repository(
    new Map([
      ['hosts.ts', hosts],
      ['playbooks/site.ts', site],
      ['.age-recipients', identity.recipient],
      ['group_vars/all.yaml', `token: ${ageBlock(await identity.encrypt(token))}\n`],
      ['bin/npx', `#!/bin/sh\nshift\nexec '${process.execPath}' ${program} "$@"\n`],
      ['no_hosts', ''],
    ]),
  );
  // A file below a private directory would count as private.
  for (const path of ['.', 'bin/npx']) chmodSync(join(folder, path), 0o755);
  variables = {
    PATH: `${folder}/bin:${process.env['PATH']}`,
    HOME: folder,
    KONVERGE_TYPE_CHECK: '0',
    KONVERGE_AGE_IDENTITY: identity.key,
    SSH_KEY: readFileSync(sshd.key, 'utf8').trimEnd(),
    SUDO_PASSWORD: password,
    KNOWN_HOSTS: sshd.knownHosts,
    PORTS: String(sshd.port),
  };
});
afterAll(async () => {
  await sshd.remove();
  rmSync(folder, { recursive: true });
});
beforeEach(() => {
  write('app.conf', 'port=80\n');
  write('token', token, 0o600);
  write('state', '');
});

it('exits with 0 without drift, although the application does not answer', async () => {
  expect(await run()).toMatchObject({ code: 0 });
  expect(read('drift.xml')).not.toContain('<failure');
});

it('exits with 5 for drift, reports it, and leaves it', async () => {
  write('app.conf', 'port=81\n');
  expect(await run()).toMatchObject({ code: 5, stdout: expect.stringContaining('app.conf') });
  expect(read('drift.xml')).toMatch(/app\.conf.*<failure type="Drift"/);
  expect(read('app.conf')).toBe('port=81\n');
});

it('lets a failed or unreachable host take precedence over drift', async () => {
  write('app.conf', 'port=81\n');
  write('state', 'broken');
  expect(await run()).toMatchObject({ code: 2, stdout: expect.stringContaining('the host is broken') });
  expect(await run({ PORTS: `${sshd.port},${await freePort()}` })).toMatchObject({ code: 4 });
});

it.each([
  ['an unknown host key', { KNOWN_HOSTS: 'no_hosts' }, 4, /host key/],
  ['a wrong sudo password', { SUDO_PASSWORD: 'not-the-password' }, 4, /sudo/],
  ['no age identity', { KONVERGE_AGE_IDENTITY: undefined }, 3, /age identity/],
])('fails with %s', async (_, overrides, expected, message) => {
  const { code, stdout, stderr } = await run(overrides);
  expect({ code, output: stdout + stderr }).toEqual({ code: expected, output: expect.stringMatching(message) });
});

it('exposes the text of a public file only in the report and the events, and a secret nowhere', async () => {
  write('app.conf', 'port=80\nadded-by-hand\n');
  write('token', 'previous-token');
  const { code, stdout, stderr } = await run({}, job.replace('--junit', '--report run.html --log run.jsonl --junit'));
  expect(code).toBe(5);
  const outputs = [stdout + stderr, read('drift.xml'), read('run.html'), read('run.jsonl')];
  expect(outputs.map((output) => output.includes('added-by-hand'))).toEqual([false, false, true, true]);
  expect(outputs.join('')).not.toMatch(/(example|previous)-token/);
});
