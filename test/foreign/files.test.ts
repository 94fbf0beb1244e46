import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { isEncrypted, opensWith, publicHalf } from '../../lib/connection/ssh/key-file.ts';
import { asKonvergeError } from '../../lib/errors.ts';
import { expandHosts } from '../../lib/inventory/ansible/host-range.ts';
import { readIni } from '../../lib/inventory/ansible/ini.ts';
import { membershipIn } from '../../lib/inventory/ansible/membership.ts';
import { readYaml } from '../../lib/inventory/ansible/yaml.ts';
import { readVars } from '../../lib/inventory/yaml-tree.ts';
import { lastRun } from '../../lib/record/journal.ts';
import { readPlan } from '../../lib/record/plan-file.ts';
import { osOf } from '../../lib/resources/facts/os.ts';
import { kubeObjects } from '../../lib/resources/manifests/kube-object.ts';
import { secret } from '../../lib/secret.ts';
import { openerFor } from '../../lib/secrets/index.ts';
import { putAgeValue } from '../../lib/secrets/put-value.ts';
import { holds, oddText } from './holds.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-foreign-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The code of what was thrown; undefined = nothing was. @throws what is no failure of ours */
async function refusal(work: () => unknown): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    const { code } = asKonvergeError(error);
    if (code === 'Unexpected') throw error;
    return code;
  }
}

const yamlWords = fc.constantFrom(
  'a: ',
  'b:\n',
  '  ',
  '- ',
  '? ',
  '&a ',
  '*a',
  '<<: *a\n',
  '!env A ',
  '!age |\n',
  '!x ',
  '{',
  '}',
  '[',
  ']',
  ',',
  '"',
  "'",
  '|\n',
  '\n',
  '\n',
  '\n',
  '#',
  '1.30',
  '0x1f',
  '~',
);
const yaml = fc.oneof(
  fc.array(yamlWords, { maxLength: 25 }).map((parts) => parts.join('')),
  oddText(12),
);

const bomb = [
  'a0: &a0 [x,x,x,x,x,x,x,x,x]',
  ...Array.from(
    { length: 9 },
    (_, i) => `a${i + 1}: &a${i + 1} [${Array.from({ length: 9 }, () => `*a${i}`).join(',')}]`,
  ),
].join('\n');

test.each([
  ['aliases that stand for a billion values', bomb, 'its aliases (*name) stand for far more than the text itself'],
  [
    'a chain of aliases',
    Array.from({ length: 5000 }, (_, i) => `a${i}: &a${i} [*a${i - 1}]`)
      .join('\n')
      .replace('[*a-1]', 'x'),
    'its aliases',
  ],
  ['brackets without end', `a: ${'['.repeat(100_000)}`, 'more than 200 levels, one in another'],
  ['dashes without end', '- '.repeat(100_000), 'more than 200 levels, one in another'],
])('vars with %s are refused', (_, text, words) => {
  expect(
    readVars(text, 'v.yaml', {})
      .problems.map(({ message }) => message)
      .join('; '),
  ).toContain(words);
});

test('any text of vars is a map or a list of problems', async () => {
  await holds([yaml], (text) => {
    const { tree, problems } = readVars(text, 'v.yaml', {});
    expect(tree !== undefined || problems.length > 0).toBe(true);
    for (const { origin } of problems) expect(origin.file).toBe('v.yaml');
  });
});

test('a value is put into any vars file, or that is refused', async () => {
  await holds([yaml], async (text) => {
    expect([undefined, 'BadInput']).toContain(await refusal(() => putAgeValue(text, 'v.yaml', ['a', 'b'], 'x\n')));
  });
});

test('any text of manifests holds objects of Kubernetes or is refused', async () => {
  await holds([yaml], async (text) => {
    expect([undefined, 'BadInput']).toContain(await refusal(() => kubeObjects(text)));
  });
  expect(await refusal(() => kubeObjects(bomb))).toBe('BadInput');
  expect(await refusal(() => kubeObjects('a: &a [*a]'))).toBe('BadInput');
});

const iniWords = fc.constantFrom(
  '[a]',
  '[b:children]',
  '[a:vars]',
  '[all]',
  'a',
  'b',
  'h[01:03]',
  'h[a:c].x',
  '[::1]:22',
  '[::::',
  ' ',
  '=',
  'x=',
  "'",
  '"',
  '#',
  ';',
  '\n',
  '\n',
  '\n',
  '\t',
  "{'a': True}",
  '1.30',
  '\\',
);

test('any inventory of Ansible has hosts and groups, or problems', async () => {
  await holds([fc.array(iniWords, { maxLength: 25 }), oddText(8), yaml], (parts, text, more) => {
    for (const outline of [
      readIni(parts.join(''), 'hosts', {}),
      readIni(text, 'hosts', {}),
      readYaml(more, 'hosts.yaml', {}),
    ]) {
      for (const host of outline.hosts.keys()) expect(membershipIn(outline).groupsOf(host)).toContain('all');
    }
  });
});

test('any host pattern stands for names or is refused', async () => {
  await holds([oddText(8)], (text) => {
    const { names, problem } = { problem: undefined, ...expandHosts(text) };
    expect(names === undefined).toBe(problem !== undefined);
  });
});

test('any os-release is a system that is known, or refused', async () => {
  const line = fc.constantFrom(
    'ID=debian',
    'ID="rocky"',
    'ID_LIKE="rhel centos"',
    'VERSION_ID=12',
    "VERSION_ID='9.3'",
    '#x',
    'ID=constructor',
    'ID=',
    '=',
  );
  await holds([fc.array(fc.oneof(line, oddText(3)))], async (lines) => {
    expect([undefined, 'Refused']).toContain(await refusal(() => osOf(lines.join('\n'))));
  });
});

const json = fc.oneof(
  fc.json(),
  oddText(6),
  fc.constantFrom('{"konvergePlan":1,"playbook":"site"}', '{"type":"run","v":1}', '{"type":"end"}'),
);

test('any journal is a run or none, any plan is one or refused', async () => {
  await holds([fc.array(json, { maxLength: 5 })], async (lines) => {
    const path = join(folder, 'a.jsonl');
    writeFileSync(path, lines.join('\n'));
    expect(lastRun(folder, 'site', 'hosts.ts')).toBeUndefined();
    expect(await refusal(() => readPlan(path, 'site'))).toBe('BadInput');
  });
});

test('any encrypted text that is none is a problem with a mend', async () => {
  const open = openerFor({
    KONVERGE_AGE_IDENTITY: 'AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX',
  });
  await holds(
    [oddText(6), fc.constantFrom('', 'age-encryption.org/v1\n', '-----BEGIN AGE ENCRYPTED FILE-----\n')],
    async (text, head) => {
      expect(await open(Buffer.from(head + text), 'value')).toMatchObject({
        problem: expect.any(String),
        fix: expect.any(String),
      });
    },
  );
});

test('any private key, also one cut short, can be used or not', async () => {
  const head = '-----BEGIN OPENSSH PRIVATE KEY-----\n';
  const body = Buffer.from(
    `openssh-key-v1\0\0\0\0\u0004none\0\0\0\u0004none\0\0\0\0\0\0\0\u0001\0\0\0\u0033`,
    'latin1',
  ).toString('base64');
  await holds([fc.nat(body.length), oddText(3)], async (length, rest) => {
    const text = `${head}${body.slice(0, length)}${rest}\n-----END OPENSSH PRIVATE KEY-----\n`;
    expect([true, false]).toContain(isEncrypted(text));
    expect(await opensWith(Buffer.from(text), secret('a passphrase'))).toBe(false);
    expect(await publicHalf(join(folder, 'none'), text)).toSatisfy(
      (half) => half === undefined || typeof half === 'string',
    );
  });
});
