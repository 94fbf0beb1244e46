import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { clearKnownSecrets, redact, secret } from '../../lib/core/secret.ts';
import { assertProperty, seed } from './property.ts';

const mask = '•••••';

/** Generates printable passwords, including ones full of special characters. */
const password = fc
  .oneof(
    fc.string({ minLength: 6, maxLength: 24 }),
    fc.string({ minLength: 6, maxLength: 24, unit: fc.constantFrom(...Array.from('&<>"\'\\/+=!$%# `*;|~aB7äß€😀')) }),
  )
  .map((text) => text.trim())
  .filter((text) => text.length >= 6);

const goJson = (text: string): string =>
  JSON.stringify(text).replaceAll(
    /[<>&\u2028\u2029]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
const html = (text: string, names: Readonly<Record<string, string>>): string =>
  text.replaceAll(/[&<>"']/g, (char) => names[char] ?? char);
const inner = (text: string): string => text.slice(1, -1);

const encoders: readonly (readonly [string, (text: string) => string])[] = [
  ['plain', (text) => text],
  ['JSON', (text) => inner(JSON.stringify(text))],
  ["Go's and kubectl's JSON", (text) => inner(goJson(text))],
  ['JSON within JSON', (text) => inner(goJson(inner(goJson(text))))],
  ['quoted by sh -x', (text) => text.replaceAll("'", `'\\''`)],
  [
    'browser HTML escaping',
    (text) => html(text, { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' }),
  ],
  ['Go HTML escaping', (text) => html(text, { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&#34;', "'": '&#39;' })],
  [
    'Python HTML escaping',
    (text) => html(text, { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#x27;' }),
  ],
  ['a URL', encodeURIComponent],
  ['a URL with lowercase escapes', (text) => encodeURIComponent(text).replaceAll(/%../g, (byte) => byte.toLowerCase())],
  ["YAML's apostrophes", (text) => text.replaceAll("'", "''")],
  ['CSV', (text) => text.replaceAll('"', '""')],
  ['a systemd unit', (text) => text.replaceAll(/[%$]/g, '$&$&')],
  ['a form', (text) => new URLSearchParams({ text }).toString().slice(5)],
];

test.each(encoders)('a secret is masked in this encoding: %s', async (_, encode) => {
  await assertProperty([password], (text) => {
    clearKnownSecrets();
    secret(text);
    expect(redact(`a [${encode(text)}] z`)).toBe(`a [${mask}] z`);
  });
});

test('a secret is masked in base64 regardless of the surrounding data', async () => {
  const encodings = fc.constantFrom<BufferEncoding>('base64', 'base64url');
  await assertProperty(
    [password, fc.string({ maxLength: 12 }), fc.string({ maxLength: 12 }), encodings],
    (text, before, after, encoding) => {
      clearKnownSecrets();
      secret(text);
      const encoded = Buffer.from(`${before}${text}${after}`).toString(encoding);
      const clean = redact(`Basic ${encoded}`);
      expect(clean).toContain(mask);
      // The unmasked part encodes only the prefix.
      const unmasked = Buffer.from(clean.slice('Basic '.length).split('•')[0] ?? '', 'base64');
      expect(Buffer.from(before).subarray(0, unmasked.length)).toEqual(unmasked);
      expect(clean.endsWith(mask)).toBe(true);
    },
  );
});

const wrapped = (columns: number, end: string) => (base64: string) =>
  (base64.match(new RegExp(`.{1,${columns}}`, 'g')) ?? []).join(end);
const lineWrappers: readonly (readonly [string, (base64: string) => string])[] = [
  ['coreutils, Python', wrapped(76, '\n')],
  ['openssl, PEM', wrapped(64, '\n')],
  ['mail', wrapped(76, '\r\n')],
  ['a YAML block', wrapped(76, '\n    ')],
  ['JSON', wrapped(76, '\\n')],
  ['JSON within JSON', wrapped(64, '\\\\r\\\\n')],
  ['a Makefile, indented by tabs', wrapped(76, '\n\t')],
  ['one line', (base64) => base64],
];
const token = fc.stringMatching(/^[!-~]{50,600}$/);
const pem = fc
  .array(fc.stringMatching(/^[A-Za-z0-9+/]{64}$/), { minLength: 2, maxLength: 27 })
  .map((rows) => ['-----BEGIN PRIVATE KEY-----', ...rows, '-----END PRIVATE KEY-----', ''].join('\n'));

test.each(lineWrappers)('a long secret is masked in base64 over several lines: %s', async (_, wrap) => {
  await assertProperty(
    [fc.oneof(token, pem), fc.string({ unit: fc.constantFrom('a', 'B', ':'), maxLength: 90 })],
    (text, before) => {
      clearKnownSecrets();
      secret(text);
      const clean = redact(`key is\n${wrap(Buffer.from(before + text).toString('base64'))}\n\nhost a is well`);
      // A key's trailing newline is not secret, and may be encoded on a base64 line of its own.
      const [, lineEnd] = /^key is\n[^]*•••••([^•]*)\n\nhost a is well$/.exec(clean) ?? [];
      expect(Buffer.from((lineEnd ?? clean).replaceAll(/\\+[rn]|\s/g, ''), 'base64').toString()).toMatch(/^\n?$/);
      const unmasked = Buffer.from(
        clean
          .slice('key is\n'.length)
          .replaceAll(/\\+[rn]|\s/g, '')
          .split('•')[0] ?? '',
        'base64',
      );
      expect(Buffer.from(before).subarray(0, unmasked.length)).toEqual(unmasked);
    },
    10,
  );
});

const codes = fc.constantFrom(
  '\u001b[31m',
  '\u001b[0m',
  '\u001b]0;a title\u0007',
  '\u001b]8;;http://x/\u001b\\',
  '\u009b1m',
  '\u007f',
  '\b',
  '\u202e',
  '\u200b',
);

test('a secret is masked when terminal escapes split it', async () => {
  await assertProperty(
    [password, fc.array(fc.tuple(fc.nat(30), codes), { minLength: 1, maxLength: 4 })],
    (text, insertions) => {
      clearKnownSecrets();
      secret(text);
      const chars = Array.from(text);
      for (const [at, code] of insertions) chars.splice(1 + (at % (chars.length - 1)), 0, code);
      expect(redact(`a [${chars.join('')}] z`)).toContain(`[${mask}] z`);
    },
  );
});

const values = await fc.sample(
  password.filter((text) => !/[\0\n]/.test(text)),
  { numRuns: 60, seed },
);
const trace = 'set -x; for each; do : "$each"; done';

test.each<readonly [string, readonly string[]]>([
  ['bash -x', ['bash', '-c', trace, 'bash']],
  ['bash -x in the C locale', ['env', 'LC_ALL=C', 'bash', '-c', trace, 'bash']],
  ['dash -x', ['dash', '-c', trace, 'dash']],
  ['busybox sh -x', ['busybox', 'sh', '-c', trace, 'sh']],
  ['bash printf %q', ['bash', '-c', 'printf "%q\\n" "$@"', 'bash']],
  ['coreutils printf %q', ['env', 'LC_ALL=C.UTF-8', 'printf', '%q\\n']],
  ['coreutils printf %q in the C locale', ['env', 'LC_ALL=C', 'printf', '%q\\n']],
  [
    'Python',
    [
      '/usr/bin/python3',
      '-c',
      'import json, sys\nfor each in sys.argv[1:]: print(repr(each)); print(json.dumps(each))',
    ],
  ],
])('secrets are masked as real programs print them: %s', (_, [program = '', ...args]) => {
  const { stdout, stderr } = spawnSync(program, [...args, ...values], { encoding: 'utf8' });
  for (const value of values) secret(value);
  const unmasked = redact(`${stdout}${stderr}`)
    .split('\n')
    .filter((line) => !/^\+ for each|^(?:\+ : )?[$'"]*•••••['"]*$/.test(line));
  expect(unmasked, `seed ${seed}`).toEqual(['']);
});
