import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { parseKubeObjects } from '../../kube/manifests/kube-object.ts';
import { expandHosts } from '../../lib/ansible/host-range.ts';
import { parseIniInventory } from '../../lib/ansible/ini.ts';
import { parseYamlInventory } from '../../lib/ansible/inventory-file.ts';
import { resolveMembership } from '../../lib/ansible/membership.ts';
import { canDecryptKey, isEncrypted, readPublicKey } from '../../lib/connection/ssh/key-file.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { secret } from '../../lib/core/secret.ts';
import { parseVarsYaml } from '../../lib/inventory/yaml-tree.ts';
import { detectOs } from '../../lib/resources/facts/os.ts';
import { createDecryptor } from '../../lib/secrets/decryptor.ts';
import { putAgeValue } from '../../lib/secrets/put-value.ts';
import { readLastRun } from '../../lib/state/journal.ts';
import { readPlan } from '../../lib/state/plan-file.ts';
import { assertProperty, hostileText } from './property.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-fuzz-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns the error code, or undefined on success. Rethrows unexpected errors. */
async function captureErrorCode(action: () => unknown): Promise<string | undefined> {
  try {
    await action();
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
  hostileText(12),
);

const bomb = [
  'a0: &a0 [x,x,x,x,x,x,x,x,x]',
  ...Array.from(
    { length: 9 },
    (_, i) => `a${i + 1}: &a${i + 1} [${Array.from({ length: 9 }, () => `*a${i}`).join(',')}]`,
  ),
].join('\n');

test.each([
  ['aliases that expand to a billion values', bomb, 'its aliases (*name) expand to too much data'],
  [
    'a chain of aliases',
    Array.from({ length: 5000 }, (_, i) => `a${i}: &a${i} [*a${i - 1}]`)
      .join('\n')
      .replace('[*a-1]', 'x'),
    'its aliases',
  ],
  ['deeply nested brackets', `a: ${'['.repeat(100_000)}`, 'more than 200 levels'],
  ['deeply nested dashes', '- '.repeat(100_000), 'more than 200 levels'],
])('vars with %s are rejected', (_, text, expected) => {
  expect(
    parseVarsYaml(text, 'v.yaml', {})
      .problems.map(({ message }) => message)
      .join('; '),
  ).toContain(expected);
});

test('any vars file yields a tree or a list of problems', async () => {
  await assertProperty([yaml], (text) => {
    const { tree, problems } = parseVarsYaml(text, 'v.yaml', {});
    expect(tree !== undefined || problems.length > 0).toBe(true);
    for (const { origin } of problems) expect(origin.file).toBe('v.yaml');
  });
});

test('putAgeValue edits any vars file or rejects it as bad input', async () => {
  await assertProperty([yaml], async (text) => {
    expect([undefined, 'BadInput']).toContain(
      await captureErrorCode(() => putAgeValue(text, 'v.yaml', ['a', 'b'], 'x\n')),
    );
  });
});

test('any manifest yields Kubernetes objects or is rejected as bad input', async () => {
  await assertProperty([yaml], async (text) => {
    expect([undefined, 'BadInput']).toContain(await captureErrorCode(() => parseKubeObjects(text)));
  });
  expect(await captureErrorCode(() => parseKubeObjects(bomb))).toBe('BadInput');
  expect(await captureErrorCode(() => parseKubeObjects('a: &a [*a]'))).toBe('BadInput');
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

test('every host parsed from any Ansible inventory belongs to the group all', async () => {
  await assertProperty([fc.array(iniWords, { maxLength: 25 }), hostileText(8), yaml], (parts, text, yamlText) => {
    for (const outline of [
      parseIniInventory(parts.join(''), 'hosts', {}),
      parseIniInventory(text, 'hosts', {}),
      parseYamlInventory(yamlText, 'hosts.yaml', {}),
    ]) {
      for (const host of outline.hosts.keys()) expect(resolveMembership(outline).groupsOf(host)).toContain('all');
    }
  });
});

test('any host range yields either names or a problem', async () => {
  await assertProperty([hostileText(8)], (text) => {
    const { names, problem } = { problem: undefined, ...expandHosts(text) };
    expect(names === undefined).toBe(problem !== undefined);
  });
});

test('any os-release is a supported system or is refused', async () => {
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
  await assertProperty([fc.array(fc.oneof(line, hostileText(3)))], async (lines) => {
    expect([undefined, 'Refused']).toContain(await captureErrorCode(() => detectOs(lines.join('\n'))));
  });
});

const json = fc.oneof(
  fc.json(),
  hostileText(6),
  fc.constantFrom('{"konvergePlan":1,"playbook":"site"}', '{"type":"run","v":1}', '{"type":"end"}'),
);

test('an invalid journal is ignored and an invalid plan is rejected', async () => {
  await assertProperty([fc.array(json, { maxLength: 5 })], async (lines) => {
    const path = join(folder, 'a.jsonl');
    writeFileSync(path, lines.join('\n'));
    expect(readLastRun(folder, 'site', 'hosts.ts')).toBeUndefined();
    expect(await captureErrorCode(() => readPlan(path, 'site'))).toBe('BadInput');
  });
});

test('invalid ciphertext yields a problem with a fix', async () => {
  const decrypt = createDecryptor({
    KONVERGE_AGE_IDENTITY: 'AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX',
  });
  await assertProperty(
    [hostileText(6), fc.constantFrom('', 'age-encryption.org/v1\n', '-----BEGIN AGE ENCRYPTED FILE-----\n')],
    async (text, head) => {
      expect(await decrypt(Buffer.from(head + text), 'value')).toMatchObject({
        problem: expect.any(String),
        fix: expect.any(String),
      });
    },
  );
});

test('a truncated or corrupt private key does not crash the key parsers', async () => {
  const head = '-----BEGIN OPENSSH PRIVATE KEY-----\n';
  const body = Buffer.from(
    `openssh-key-v1\0\0\0\0\u0004none\0\0\0\u0004none\0\0\0\0\0\0\0\u0001\0\0\0\u0033`,
    'latin1',
  ).toString('base64');
  await assertProperty([fc.nat(body.length), hostileText(3)], async (length, rest) => {
    const text = `${head}${body.slice(0, length)}${rest}\n-----END OPENSSH PRIVATE KEY-----\n`;
    expect([true, false]).toContain(isEncrypted(text));
    expect(await canDecryptKey(Buffer.from(text), secret('a passphrase'))).toBe(false);
    expect(await readPublicKey(join(folder, 'none'), text)).toSatisfy(
      (publicKey) => publicKey === undefined || typeof publicKey === 'string',
    );
  });
});
