import { hash, scryptSync } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { ansibleModule, ansibleRole } from '../../../entries/ansible.ts';
import { waitForCrds, waitForNodesReady, waitForRollout } from '../../../entries/kubernetes.ts';
import { host, planRole } from '../../../entries/testing.ts';
import { takeFaults } from '../../../lib/core/faults.ts';
import { clearKnownSecrets } from '../../../lib/core/secret.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import {
  command,
  edit,
  file,
  hostSet,
  masked,
  play,
  redact,
  reveal,
  type Step,
  secret,
  secretText,
  sh,
  tasks,
} from '../../../lib/index.ts';
import { renderSecretTemplate, renderTemplate } from '../../../lib/play/template.ts';
import type { Content } from '../../../lib/resources/files/atomic-write.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { converge, currentOwner, tempDir } from '../../support/resource-harness.ts';
import { captureWarnings } from './warnings.ts';

beforeEach(() => {
  clearKnownSecrets();
  captureWarnings();
});

const password = secret('correct-horse');
const toText = (value: unknown): string => String(value);
const mask = (): string => toText(password);
const problem = 'contains the mask of a secret';
const thisFile = expect.stringMatching(/secret-mask\.test\.ts:\d+$/);

function validate(step: Step) {
  const hosts = [host('web1', '192.0.2.11')];
  return preparePlays([play('test', hostSet(hosts), [step])], hosts);
}

const refusal = { code: 'BadInput', message: expect.stringContaining(problem), details: { place: { at: thisFile } } };

async function write(content: Content, mode = 0o644): Promise<string> {
  const path = join(await tempDir(), 'file');
  await converge('dash', file(path, { content, mode, ...currentOwner }));
  return readFileSync(path, 'utf8');
}

test.each<[string, () => Content]>([
  ['a string', () => `PW=${mask()}\n`],
  ['JSON of the secret alone', () => `PW=${JSON.stringify(password)}\n`],
  ['JSON of a string', () => JSON.stringify({ password: mask() })],
  ['JSON in ASCII', () => mask().replaceAll(/./g, (char) => `\\u${char.charCodeAt(0).toString(16)}`)],
  ['YAML', () => stringify({ password: mask() })],
  ['trimmed text in upper case', () => ` ${mask()} `.trim().toUpperCase().normalize('NFKC')],
  ['a Buffer', () => Buffer.from(mask())],
  ['UTF-16', () => Buffer.from(mask(), 'utf16le')],
  ['base64 in a Buffer', () => Buffer.from(Buffer.from(mask()).toString('base64'))],
  ['a Secret', () => secret(`PW=${mask()}`)],
  ['secretText', () => secretText`PW=${mask()}`],
  ['a URL', () => new URL(`postgres://ada:${mask()}@db/`).href],
  ['a form in lower case', () => new URLSearchParams({ password: mask() }).toString().toLowerCase()],
  ['hex', () => Buffer.from(`ada:${mask()}`).toString('hex')],
  ['a sha256', () => `user ada on #${hash('sha256', mask())}`],
  ['a sha1 for htpasswd', () => `ada:{SHA}${hash('sha1', mask(), 'base64')}`],
  ['an md5', () => hash('md5', mask()).toUpperCase()],
  ['a dump in base64', () => Buffer.from(JSON.stringify({ password })).toString('base64')],
  ['a dump in a Secret', () => secret(JSON.stringify({ password }))],
  ...['', 'a:', 'ada:'].map((name): [string, () => string] => [
    `base64 after '${name}'`,
    () => Buffer.from(name + mask()).toString('base64'),
  ]),
])('the mask in %s is refused before connecting, with its line', async (_, content) => {
  const step = tasks('test', ({ ensure }) => ensure(file('/etc/app.env', { content: content() })));
  await expect(validate(step)).rejects.toMatchObject(refusal);
});

test.each<[string, () => Step]>([
  ['a value of sh', () => tasks('test', ({ read }) => read({ script: sh`echo ${[mask()]}`, parse: String }))],
  [
    'a validator',
    () => tasks('test', ({ ensure }) => ensure(file('/a', { content: '', validate: () => sh`check ${mask()}` }))),
  ],
  [
    'a field of a custom resource',
    () => tasks('test', ({ ensure }) => ensure({ ...command('a', { run: sh`:`, unless: sh`:` }), body: [mask()] })),
  ],
  ['the arguments of an Ansible module', () => ansibleModule('ping', { data: JSON.stringify(password) })],
  ['the vars of an Ansible role', () => ansibleRole('app', { vars: () => ({ db: { url: `db:${mask()}` } }) })],
])('the mask is refused in %s', async (_, createStep) => {
  await expect(validate(createStep())).rejects.toMatchObject(refusal);
});

test('the mask is refused in a template, an edit and the input of a custom resource', async () => {
  const dir = await tempDir();
  mkdirSync(join(dir, 'templates'));
  const path = join(dir, 'templates', 'raw.ejs');
  writeFileSync(path, 'a=<%- password %>');
  const custom = command('x', { run: sh`:`, unless: sh`test -s ${dir}/input` });
  expect(() => renderSecretTemplate(dir, 'raw.ejs', { password })).toThrow(`template raw.ejs ${problem}`);
  await expect(converge('dash', edit(path, { name: 'x', each: mask }))).rejects.toThrow(problem);
  await expect(
    converge('dash', { ...custom, apply: (writer) => writer.run(sh`cat >${dir}/input`, { stdin: `in ${mask()}` }) }),
  ).rejects.toThrow(problem);
  expect([readFileSync(path, 'utf8'), existsSync(`${dir}/input`)]).toEqual(['a=<%- password %>', false]);
});

test('after a read, the mask is refused before any resource of the call changes', async () => {
  const dir = await tempDir();
  const step = tasks('test', async ({ ensure, read }) => {
    await read({ script: sh`:`, parse: String });
    await ensure(file(`${dir}/a`, { content: '', ...currentOwner }), file(`${dir}/b`, { content: mask() }));
  });
  const events = await runLocalPlay(step);
  expect(events.find(({ type }) => type === 'host-failed')).toMatchObject({ error: refusal });
  expect(existsSync(`${dir}/a`)).toBe(false);
});

test('the waits for Kubernetes refuse the mask', () => {
  const api = { address: '192.0.2.11', port: 6443 };
  const rollout = { namespace: 'a', workloads: ['deployment/a'], seconds: 1, fix: 'wait' };
  expect(() => waitForCrds([mask()], api)).toThrow(problem);
  expect(() => waitForNodesReady(1, { ...api, address: mask() })).toThrow(problem);
  expect(() => waitForRollout({ ...rollout, namespace: mask() }, api)).toThrow(problem);
  expect(() => waitForRollout({ ...rollout, workloads: [`deployment/${mask()}`] }, api)).toThrow(problem);
});

test('the refusal does not show a secret', () => {
  secret('in-the-path');
  expect(() => file('/etc/in-the-path', { content: mask() })).toThrow(`file /etc/••••• ${problem}`);
});

test.each<[string, () => Content, string]>([
  ['JSON', () => JSON.stringify({ port: 1, password }), '{"port":1,"password":"•••••"}'],
  ['YAML', () => stringify({ password }), 'password: •••••\n'],
  ['a Buffer', () => Buffer.from(JSON.stringify([password])), '["•••••"]'],
])(
  'a dump in %s is written to a public file with a note, and refused for a private one',
  async (_, content, written) => {
    expect(await write(content())).toBe(written);
    expect(takeFaults().map(({ fault }) => fault)).toMatchObject([
      { message: expect.stringContaining('gets the mask'), at: thisFile },
    ]);
    await expect(write(content(), 0o640)).rejects.toThrow(problem);
  },
);

test('a template may dump the vars into a public file', async () => {
  const dir = await tempDir();
  mkdirSync(join(dir, 'templates'));
  writeFileSync(join(dir, 'templates', 'dump.ejs'), '<%- JSON.stringify(vars) %>');
  expect(await write(renderTemplate(dir, 'dump.ejs', { vars: [password] }))).toBe('["•••••"]');
});

test('masked gives a mask that any file accepts without a note', async () => {
  const vars = { users: [{ password }], since: new Date(0), port: 1 };
  const content = `${masked(password)} ${masked(`PW=${mask()}`)} ${JSON.stringify(masked(vars))}`;
  await planRole(tasks('test', ({ ensure }) => ensure(file('/a', { content }))));
  expect(await write(content, 0o600)).toBe(
    '••••• PW=••••• {"users":[{"password":"•••••"}],"since":"1970-01-01T00:00:00.000Z","port":1}',
  );
  expect(takeFaults().map(({ fault }) => fault)).toEqual([]);
});

test("a note may show a mask, and the user's own bullets pass afterwards", async () => {
  const { notes } = await planRole(
    tasks('test', async ({ ensure, note }) => {
      note(`using ${mask()} ${JSON.stringify({ password })}`);
      await ensure(file('/a', { content: '<input placeholder="••••••••"> •••••', mode: 0o600 }));
    }),
  );
  expect([notes, takeFaults().map(({ fault }) => fault)]).toEqual([['using ••••• {"password":"•••••"}'], []]);
});

test.each<[string, () => string]>([
  ['a salted hash', () => scryptSync(mask(), 'salt', 8, { N: 2 }).toString('hex')],
  ['a part', () => mask().slice(0, 4)],
])('%s of the mask cannot be recognized, so its conversion is reported', async (_, content) => {
  await expect(
    validate(tasks('test', ({ ensure }) => ensure(file('/a', { content: content() })))),
  ).rejects.toMatchObject({
    message: expect.stringContaining('converted to text'),
    details: { place: { at: thisFile } },
  });
});

test('secretText arrives revealed, along with bullets that the user wrote', async () => {
  expect(await write(secretText`•••••\t${password}:${5432}\n`, 0o600)).toBe('•••••\tcorrect-horse:5432\n');
  expect(reveal(secretText`a${secretText`b${password}`}`)).toBe('abcorrect-horse');
  expect(() => Reflect.apply(secretText, undefined, [['a', ''], undefined])).toThrow('value 1 is not a string');
});

test('output has the plain mask', () => {
  expect(redact(`${mask()} ${JSON.stringify({ password })}`)).toBe('••••• {"password":"•••••"}');
});
