import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { parseKubeconfig, refuseCollisions, withAccess } from '../../../commands/kubeconfig/merge.ts';
import { secret } from '../../../lib/core/secret.ts';

const access = {
  name: 'lab',
  server: 'https://192.0.2.10:8443',
  tlsServerName: undefined,
  authority: 'Q0E=',
  certificate: 'Q0VSVA==',
  key: secret('S0VZS0VZ'),
};

function merged(text: string, changes = {}): string {
  const config = parseKubeconfig('config', text);
  refuseCollisions(config, { ...access, ...changes });
  return withAccess(config, { ...access, ...changes });
}

const existing = `# my clusters
apiVersion: v1
clusters:
- cluster:
    server: https://prod.example:6443 # behind the VPN
  name: prod
contexts:
- context:
    cluster: prod
    user: me
  name: prod
current-context: prod
kind: Config
users:
# expires in May
- name: me
  user:
    token: "0123"
`;

test('every line of the existing file is kept, in order', () => {
  const lines = existing.split('\n');
  const text = merged(existing);
  let next = 0;
  for (const line of text.split('\n')) if (line === lines[next]) next += 1;
  expect(next).toBe(lines.length);
  expect(parse(text).contexts[1]).toEqual({ name: 'lab', context: { cluster: 'lab', user: 'lab-admin' } });
});

test.each(['', '# nothing yet\n', '---\n# nothing yet\n', '{}\n', 'clusters: null\nusers: []\ncurrent-context: ""\n'])(
  'an empty file %j gets the cluster as its current context',
  (text) => {
    const result = merged(text);
    expect(parse(result)).toMatchObject({
      'current-context': 'lab',
      users: [{ user: { 'client-key-data': 'S0VZS0VZ' } }],
    });
    expect(result.includes('# nothing yet')).toBe(text.includes('#'));
    expect(merged(result)).toBe(result);
  },
);

test('renewed credentials replace the old ones and keep the namespace', () => {
  const before = merged(existing, { tlsServerName: 'kubernetes' }).replace('user: lab-admin', '$&\n    namespace: web');
  const after = parse(merged(before, { certificate: 'TkVX' }));
  expect(after.users[1].user['client-certificate-data']).toBe('TkVX');
  expect(after.contexts[1].context.namespace).toBe('web');
  expect(after.clusters[1].cluster).toEqual({ server: access.server, 'certificate-authority-data': 'Q0E=' });
});

test('a name that YAML 1.1 reads as a boolean is quoted', () => {
  expect(parse(merged('', { name: 'no' }), { version: '1.1' })['current-context']).toBe('no');
});

test.each([
  ['clusters: [{ name: lab, cluster: { certificate-authority-data: T1RIRVI= } }]', "different cluster named 'lab'"],
  ['users: [{ name: lab-admin, user: { token: hunter22 } }]', "different user named 'lab-admin'"],
  ['contexts: [{ name: lab, context: { cluster: prod, user: me } }]', "different context named 'lab'"],
  ['clusters: [{ name: lab, cluster: &c { certificate-authority-data: Q0E= } }, { name: b, cluster: *c }]', 'anchor'],
  ['users: [{ token: hunter22', 'invalid YAML in line 1'],
  ['users: *hunter22', 'not a kubeconfig'],
  ['kind: Config\n---\nkind: Config\n', 'invalid YAML in line 2'],
  ['password: hunter22', 'unexpected content at the top level'],
  ['users: hunter22', 'unexpected content at users'],
])('%j is refused without quoting it', (text, message) => {
  expect(() => merged(text)).toThrow(message);
  expect(() => merged(text)).not.toThrow('hunter22');
});

test('any other entries survive a merge, in YAML and in JSON, and a second merge changes nothing', async () => {
  const names = fc.uniqueArray(
    fc.string().filter((name) => !name.startsWith('lab')),
    { maxLength: 3 },
  );
  const property = fc.property(names, fc.string(), fc.boolean(), (all, value, json) => {
    const config = {
      clusters: all.map((name) => ({ name, cluster: { server: value } })),
      users: all.map((name) => ({ name, user: { token: value } })),
      contexts: all.map((name) => ({ name, context: { cluster: name, user: name } })),
    };
    const text = merged(json ? JSON.stringify(config) : stringify(config, { version: '1.1' }));
    const after = json ? JSON.parse(text) : parse(text, { version: '1.1' });
    for (const [key, entries] of Object.entries(config)) expect(after[key].slice(0, -1)).toEqual(entries);
    expect(merged(text)).toBe(text);
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});
