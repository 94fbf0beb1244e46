import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { clearKnownSecrets } from '../../../lib/core/secret.ts';
import { command, download, edit, file, redact, reveal, secret, secretText, sh, user } from '../../../lib/index.ts';
import { renderSecretTemplate, renderTemplate } from '../../../lib/play/template.ts';
import type { Content } from '../../../lib/resources/files/atomic-write.ts';
import { converge, currentOwner, tempDir } from '../../support/resource-harness.ts';
import { captureWarnings } from './warnings.ts';

beforeEach(clearKnownSecrets);

const password = secret('correct-horse');
const toText = (value: unknown): string => String(value);
const mask = (): string => toText(password);
const problem = 'contains the mask of a secret';

test('a secret converts to five bullets', () => {
  expect([mask(), JSON.stringify({ password })]).toEqual(['•••••', '{"password":"•••••"}']);
});

test.each<[string, () => Content, string]>([
  ['a string', () => `PW=${mask()}\n`, 'PW=•••••\n'],
  ['JSON', () => JSON.stringify({ port: 1, password }), '{"port":1,"password":"•••••"}'],
  ['a Buffer', () => Buffer.from(mask()), '•••••'],
  ['a Secret', () => secret(`PW=${mask()}`), 'PW=•••••'],
  ['a URL', () => new URL(`postgres://ada:${mask()}@db/`).href, `postgres://ada:${'%E2%80%A2'.repeat(5)}@db/`],
  ...['', 'a:', 'ada:'].map((name): [string, () => string, string] => [
    `base64 after '${name}'`,
    () => Buffer.from(name + mask()).toString('base64'),
    Buffer.from(`${name}•••••`).toString('base64'),
  ]),
])('the mask in %s is written, with one warning', async (_, content, written) => {
  const warnings = captureWarnings();
  const path = join(await tempDir(), 'dump');
  await converge('dash', file(path, { content: content(), ...currentOwner }));
  expect(readFileSync(path, 'utf8')).toBe(written);
  expect(warnings).toEqual([expect.stringContaining(`${path} ${problem}`)]);
});

test('the mask gives a warning in a script, an edit, a template and the input of a custom resource', async () => {
  const warnings = captureWarnings();
  const dir = await tempDir();
  mkdirSync(join(dir, 'templates'));
  const path = join(dir, 'templates', 'raw.ejs');
  writeFileSync(path, 'a=<%- password %>');
  writeFileSync(join(dir, 'templates', 'dump.ejs'), '<%- JSON.stringify(vars) %>');
  const custom = command('x', { run: sh`:`, unless: sh`test -s ${dir}/input` });
  expect(sh`echo ${`token ${mask()}`}`.text).toContain('token •••••');
  expect(reveal(renderSecretTemplate(dir, 'raw.ejs', { password }))).toBe('a=•••••');
  file('/etc/dump', { content: renderTemplate(dir, 'dump.ejs', { vars: [password] }) });
  await converge('dash', edit(path, { name: 'x', each: mask }));
  await converge('dash', { ...custom, apply: (host) => host.run(sh`cat >${dir}/input`, { stdin: `in ${mask()}` }) });
  const subjects = ['sh: a value', 'template raw.ejs', 'template dump.ejs', 'the text for a file', 'the input of'];
  expect(warnings).toEqual(subjects.map((subject) => expect.stringContaining(subject)));
});

test('the warning does not show a secret', () => {
  const warnings = captureWarnings();
  secret('in-the-path');
  file('/etc/in-the-path', { content: mask() });
  expect(warnings).toEqual([expect.stringContaining(`file /etc/••••• ${problem}`)]);
});

test.each<[string, () => unknown]>([
  ['a password', () => user('ada', { password: secret(mask()) })],
  ['a user name', () => user(mask())],
  ['an owner', () => file('/etc/a', { content: '', owner: mask() })],
  ['a URL to download', () => download('/a', { urls: [`https://ada:${mask()}@example.com/a`], sha256: false })],
])('the mask is refused as %s', (_, create) => {
  expect(create).toThrow(expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(problem) }));
});

test('secretText arrives revealed, along with bullets that the user wrote', async () => {
  const warnings = captureWarnings();
  const path = join(await tempDir(), 'app.env');
  await converge(
    'dash',
    file(path, { content: secretText`•••••\t${password}:${5432}\n`, mode: 0o600, ...currentOwner }),
  );
  expect(readFileSync(path, 'utf8')).toBe('•••••\tcorrect-horse:5432\n');
  expect(warnings).toEqual([]);
  expect(reveal(secretText`a${secretText`b${password}`}`)).toBe('abcorrect-horse');
  expect(() => Reflect.apply(secretText, undefined, [['a', ''], undefined])).toThrow('value 1 is not a string');
});

test('output has the plain mask', () => {
  expect(redact(`${mask()} ${JSON.stringify({ password })}`)).toBe('••••• {"password":"•••••"}');
});
