import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { takeFaults } from '../../../lib/core/faults.ts';
import { command, edit, file, jsonKeys, line, lines, secretText, service, sh } from '../../../lib/index.ts';
import { renderTemplate } from '../../../lib/play/template.ts';
import { converge, currentOwner, tempDir } from '../../support/resource-harness.ts';
import { captureWarnings } from './warnings.ts';

beforeEach(() => {
  captureWarnings();
});

const toText = (value: unknown): string => String(value);
const found = (tag: string, fix = '') => [
  {
    id: 'object-as-text',
    message: expect.stringContaining(tag),
    fix: expect.stringContaining(fix),
    at: expect.stringMatching(/object-text\.test\.ts:\d+$/),
  },
];

async function render(source: string, data: object): Promise<string> {
  const dir = await tempDir();
  mkdirSync(join(dir, 'templates'));
  writeFileSync(join(dir, 'templates', 'a.ejs'), source);
  return renderTemplate(dir, 'a.ejs', data);
}

test.each([
  [`port=${toText({})}`, '[object Object]', 'fields'],
  [`token = "${toText(Promise.resolve())}"`, '[object Promise]', 'await'],
  [JSON.stringify({ users: toText(new Map()) }), '[object Map]', 'fields'],
  [toText([].values()), '[object Array Iterator]', 'fields'],
  [`ExecStart=${toText(sh`true`)}`, '[object Object]', 'sh`'],
  [`https://example.test/?${new URLSearchParams({ a: toText({}) }).toString()}`, '[object Object]', 'fields'],
])('reports %s once, with its line', (content, tag, fix) => {
  file('/etc/app.conf', { content });
  expect(takeFaults().map(({ fault }) => fault)).toEqual(found(tag, fix));
});

test('the report does not quote a secret', () => {
  file('/etc/app.conf', { content: secretText`hunter2${toText({})}` });
  expect(JSON.stringify(takeFaults().map(({ fault }) => fault))).toMatch(/^(?!.*hunter2).*\[object Object\]/);
});

test.each([
  'function t(e){return"[object Object]"===Object.prototype.toString.call(e)}',
  "var tag = '[object Map]', name = proto.toString;",
  "if (type(a) == '[object Array]') {}",
  '[object storage]\nbucket = a',
  Buffer.from('Fixed: [object Object] in messages'),
])('accepts %s', (content) => {
  file('/srv/app', { content });
  expect(takeFaults().map(({ fault }) => fault)).toEqual([]);
});

test("accepts a template's own text, and reports what the template converts", async () => {
  const source = 'location = /[object Object] { return <%- code %>; }';
  file('/etc/a', { content: await render(source, { code: 404 }) });
  expect(takeFaults().map(({ fault }) => fault)).toEqual([]);
  file('/etc/a', { content: await render(source, { code: {} }) });
  expect(takeFaults().map(({ fault }) => fault)).toEqual(found('[object Object]'));
});

test("accepts the text of a copied file and of the host's file, and reports what an edit adds", async () => {
  const dir = await tempDir();
  const [from, path] = [join(dir, 'source'), join(dir, 'a.json')];
  writeFileSync(from, '{ "a": "was [object Set]!" }\n');
  await converge('dash', file(path, { from, ...currentOwner }));
  await converge('dash', jsonKeys(path, { values: { b: 1 } }));
  await converge('dash', edit(path, { name: 'a', each: (text) => text.replace('was', 'is') }));
  await converge('dash', line(path, { line: 'port=1' }));
  expect(takeFaults().map(({ fault }) => fault)).toEqual([]);
  const adding = edit(path, { name: 'a', each: (text) => text.replace('port=1', `port=${toText({})}`) });
  await expect(converge('dash', adding)).rejects.toThrow('[object Object]');
});

test('reports the input of a custom resource', async () => {
  const path = join(await tempDir(), 'input');
  const base = command('x', { run: sh`:`, unless: sh`test -s ${path}` });
  const custom = { ...base, apply: (host) => host.run(sh`cat >${path}`, { stdin: `a=${toText({})}` }) };
  await expect(converge('dash', custom)).rejects.toThrow('[object Object]');
});

test.each<[string, (...args: never) => unknown, unknown[]]>([
  ['run', command, ['a', { run: 'touch /a', unless: sh`:` }]],
  ['unless', command, ['a', { run: sh`:`, unless: 'test -e /a', shell: 'bash' }]],
  ['a part of lines', lines, [sh`:`, 'touch /a']],
  ['the validator of a file', file, ['/a', { content: '', validate: () => 'visudo -c' }]],
  ['the validator of a service', service, ['a', { validate: 'nginx -t' }]],
])('a string is refused as %s', (_, create, args) => {
  expect(() => Reflect.apply(create, undefined, args)).toThrow('must be a script, but is a value of type string');
});
