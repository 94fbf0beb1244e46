import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command, edit, file, redact, reveal, secret, secretText, sh } from '../../../lib/index.ts';
import { renderSecretTemplate } from '../../../lib/play/template.ts';
import type { Content } from '../../../lib/resources/files/atomic-write.ts';
import { converge, currentOwner, tempDir } from '../../support/resource-harness.ts';

const password = secret('correct-horse');
const toText = (value: unknown): string => String(value);
const mask = toText(password);
const refusal = { code: 'BadInput', message: expect.stringContaining('contains the mask of a secret') };

test.each<[string, Content]>([
  ['a string', `PW=${mask}\n`],
  ['JSON', JSON.stringify({ password })],
  ['a Buffer', Buffer.from(mask)],
  ['a Secret', secret(`PW=${mask}`)],
  ['a URL', new URL(`postgres://ada:${mask}@db/`).href],
  ...['', 'a:', 'ada:'].map((user): [string, string] => [
    `base64 after '${user}'`,
    Buffer.from(user + mask).toString('base64'),
  ]),
])('the mask is refused in %s', (_, content) => {
  expect(() => file('/etc/app.env', { content })).toThrow(expect.objectContaining(refusal));
});

test('the mask is refused in a script, an edit, a template and the input of a custom resource', async () => {
  const dir = await tempDir();
  mkdirSync(join(dir, 'templates'));
  const path = join(dir, 'templates', 'raw.ejs');
  writeFileSync(path, '<%- password %>');
  const custom = command('x', { run: sh`:`, unless: sh`false` });
  expect(() => sh`echo ${mask}`).toThrow(expect.objectContaining(refusal));
  expect(() => renderSecretTemplate(dir, 'raw.ejs', { password })).toThrow(expect.objectContaining(refusal));
  await expect(converge('dash', edit(path, { name: 'x', each: () => mask }))).rejects.toMatchObject(refusal);
  await expect(
    converge('dash', { ...custom, apply: (host) => host.run(sh`cat`, { stdin: mask }) }),
  ).rejects.toMatchObject(refusal);
});

test('secretText arrives revealed, along with bullets that the user wrote', async () => {
  const path = join(await tempDir(), 'app.env');
  await converge(
    'dash',
    file(path, { content: secretText`•••••\t${password}:${5432}\n`, mode: 0o600, ...currentOwner }),
  );
  expect(readFileSync(path, 'utf8')).toBe('•••••\tcorrect-horse:5432\n');
  expect(reveal(secretText`a${secretText`b${password}`}`)).toBe('abcorrect-horse');
  expect(() => Reflect.apply(secretText, undefined, [['a', ''], undefined])).toThrow('value 1 is not a string');
});

test('output has the plain mask', () => {
  expect(redact(`${mask} ${JSON.stringify({ password })}`)).toBe('••••• {"password":"•••••"}');
});
