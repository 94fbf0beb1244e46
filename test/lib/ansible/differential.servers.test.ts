// Compares inventories, vars and vaults with the real ansible-core. No host is contacted.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { assert, expect, it } from 'vitest';
import { createContext } from '../../../lib/ansible/context.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import { seed } from '../../fuzz/property.ts';
import { ansibleVersions, runAnsible } from '../../support/ansible.ts';
import {
  createRepository,
  encryptVault,
  printingScript,
  vaultFiles,
  vaultValue,
} from '../../support/ansible-repository.ts';
import { connections, lookups, yamlFiles } from './cases.ts';
import { ansibleConnection, konvergeConnection, type OracleResult, oracle } from './oracle.ts';
import { loadProject } from './project.ts';

const numRuns = Math.ceil(Number(process.env['KONVERGE_RUNS'] ?? 100) / 4);

async function readOut(folder: string, ansibleVersion: string, paths = ['inventory']) {
  const { hosts } = await loadProject(folder, { ansibleVersion, paths });
  return hosts.map((host) => ({ name: host.name, out: revealAll(host.vars['out']), ...konvergeConnection(host) }));
}

/** Compares the order of the hosts, their connection settings and their var `out`. */
async function expectSame(version: string, repositories: readonly Record<string, string>[], paths = ['inventory']) {
  const folders = repositories.map((files) => createRepository({ ...vaultFiles, ...files }));
  const input = JSON.stringify(folders.map((folder) => ({ folder, paths })));
  const results: OracleResult[] = JSON.parse(await runAnsible('python', [oracle], { version, input }));
  for (const [index, { error, groups, hosts }] of results.entries()) {
    const title = `repository ${index}, seed ${seed}: ${JSON.stringify(repositories[index]).slice(0, 200)}`;
    const expected = (groups?.['all'] ?? []).map((name) => {
      const { connection, vars } = hosts[name] ?? assert.fail();
      const out = vars['out']?.error ?? vars['out']?.value;
      return { name, out, ...(connection.value ? ansibleConnection(connection.value) : connection) };
    });
    expect.soft(await readOut(folders[index] ?? '', version, paths).catch(String), title).toEqual(error ?? expected);
  }
}

const hostNames = ['web_01', 'WEB02', 'db.example.test', '127.0.0.9', '::1'];
const groupNames = ['all', 'prod', 'eu', 'Web', 'db-1'];
const varNames = ['a', 'b', 'c', 'd', 'e', 'f'];
const someVars = fc.subarray(varNames, { maxLength: 2 });
/** Each value names the place that sets it. */
const setAt = (names: string[], place: string) => Object.fromEntries(names.map((name) => [name, `at/${place}`]));

const source = fc.record({
  format: fc.constantFrom('ini', 'yaml', 'script'),
  hostVars: someVars,
  groups: fc.shuffledSubarray(groupNames, { minLength: 1 }).chain((names) =>
    fc.tuple(
      ...names.map((name) =>
        fc.record({
          name: fc.constant(name),
          hosts: fc.shuffledSubarray(hostNames, { maxLength: 2 }),
          children: fc.subarray(names.filter((child) => groupNames.indexOf(child) > groupNames.indexOf(name))),
          vars: someVars,
        }),
      ),
    ),
  ),
});

/** Ansible reads YAML only from a file with its extension, or with none. */
const iniSource = source.map((data) => ({ ...data, format: 'ini' as const }));

function formatSource(
  { format, groups, hostVars }: typeof source extends fc.Arbitrary<infer T> ? T : never,
  file: string,
) {
  const own = setAt(hostVars, file);
  const keyed = (keys: string[], value: unknown) => Object.fromEntries(keys.map((key) => [key, value]));
  const pairs = (vars: object) => Object.entries(vars).map((pair) => pair.join('='));
  const all = groups.map((group) => ({ ...group, vars: setAt(group.vars, `${file}/${group.name}`) }));
  if (format === 'script')
    return printingScript({
      ...Object.fromEntries(all.map(({ name, ...rest }) => [name, rest])),
      _meta: { hostvars: keyed(hostNames, own) },
    });
  if (format === 'yaml')
    return JSON.stringify(
      Object.fromEntries(
        all.map(({ name, hosts, children, vars }) => [
          name,
          { hosts: keyed(hosts, own), children: keyed(children, null), vars },
        ]),
      ),
    );
  return all
    .flatMap(({ name, hosts, children, vars }) => [
      [`[${name}]`, ...hosts.map((host) => [host, ...pairs(own)].join(' '))],
      [`[${name}:children]`, ...children, `[${name}:vars]`, ...pairs(vars)],
    ])
    .flat()
    .join('\n');
}

it.each(ansibleVersions)(
  'generated inventories have the hosts, order and precedence of vars of %s',
  async (version) => {
    const owners = [
      ...[...groupNames, 'ungrouped'].map((name) => `group_vars/${name}`),
      ...hostNames.map((name) => `host_vars/${name}`),
    ];
    const places = ['', 'inventory/', 'other/'].flatMap((folder) =>
      owners.flatMap((owner) => ['.yml', '/a', '/b.json'].map((end) => folder + owner + end)),
    );
    const repository = fc.tuple(
      fc.record({
        'inventory/10': source,
        'inventory/2/x': source,
        'inventory/x.ini': iniSource,
        'other/hosts': source,
      }),
      fc.dictionary(fc.constantFrom(...places), someVars, { minKeys: 15, maxKeys: 30 }),
    );
    const out = [
      ...varNames.map((name) => `{{ ${name} | default('unset') }}`),
      ...[
        'groups',
        'groups | list',
        'hostvars | list',
        'group_names',
        'inventory_hostname_short',
        'inventory_dir',
        'inventory_file',
      ].map((name) => `{{ ${name} }}`),
    ];
    const repositories = (await fc.sample(repository, { seed, numRuns })).map(([sources, vars]) =>
      Object.fromEntries([
        ['inventory/out.json', JSON.stringify({ all: { hosts: { last: null }, vars: { out } } })],
        ...Object.entries(sources).map(([file, data]) => [file, formatSource(data, file)]),
        ...Object.entries(vars).map(([file, names]) => [file, JSON.stringify(setAt(names, file))]),
      ]),
    );
    await expectSame(version, repositories, ['inventory', 'other/hosts']);
  },
);

const expressions = {
  'inventory/hosts': 'lone\n[eu]\nw[1:2] port=81\n[web:children]\neu\n[db]\nd1 port=5432\n[prod:children]\nweb\ndb\n',
  'inventory/group_vars/all/vault.yml': encryptVault('vault_token: t0ken-of-{{ inventory_hostname }}\n'),
  'inventory/group_vars/all/vars.yml': `
port: 80
url: "http://{{ inventory_hostname }}:{{ port }}"
raw: !unsafe "{{ text }}"
login: { user: app, password: ${vaultValue('pä$$ "word"\n')} }
braces: ${vaultValue('a{{ port }}b')}
out:
  - "{{ url }}/x"
  - "{{ port }}"
  - "{{ port + 1 }}"
  - "{{ 'web' in group_names }}"
  - "{{ groups }}"
  - "{{ hostvars[groups.db[0]].url }}"
  - "{{ groups.web | map('extract', hostvars, 'port') | list }}"
  - "{{ raw }}"
  - "a{# comment #}b"
  - "{{ login }}"
  - "{{ login | combine({'port': port}) }}"
  - "{{ login.password | b64encode }}:{{ vault_token }}"
  - "{{ braces }}"
`,
};

it.each(ansibleVersions)(
  'expressions, scalars, YAML, lookups and connection vars have the values of %s',
  async (version) => {
    const generated = await fc.sample(fc.stringMatching(/^[-+]?(0[xob])?[01][0189_.:e+]{0,4}[07]$/), {
      seed,
      numRuns: numRuns * 8,
    });
    // Without negative zero, which konverge reads as 0 or -0 regardless of its type in Python.
    const scalars = [
      ...'yes No ON y ~ 0644 0o7 08 1e3 1.0e+3 1.0 .5 -.5 1_000 22:22 0x1F 2024-01-31'.split(' '),
      ...generated,
    ].filter((text) => !/^-0[^1-9]*(e|$)/.test(text));
    const iniValues = ['yes', 'true', 'True', '0644', '1.50', '"80"', '[1, "a"]', 'a b'];
    await expectSame(version, [
      expressions,
      ...lookups,
      ...connections,
      ...yamlFiles.map((text) => ({ inventory: 'a', 'group_vars/all.yml': text })),
      {
        inventory: 'a',
        'group_vars/all': `v: &v\n${scalars.map((text) => `- ${text}\n`).join('')}out: [*v, "{{ v | join(' ') }}"]`,
      },
      { inventory: 'a', 'group_vars/all': 'v: { 80: a, "81": b, on: c, 2: d }\nout: "is {{ v }}"' },
      { inventory: 'a', 'group_vars/all.json': '{"v": 1e3, "out": [1e3, "is {{ v }}"]}' },
      ...iniValues.map((value) => ({ inventory: `a\n[all:vars]\nv=${value}\nout=is {{ [v] }}` })),
      { inventory: '[g]\na\n[g:vars]\nansible_group_priority=4\nout=is {{ ansible_group_priority | default(0) }}' },
      { inventory: encryptVault('a out=1') },
      { inventory: encryptVault('all: { hosts: { a: { out: yes } } }') },
      {
        inventory: `#!/bin/sh\n[ "$1" = --list ] && echo '{"g": ["a b"], "c": {"x": 1}}' || echo "{\\"out\\": \\"$2\\"}"`,
      },
    ]);
  },
);

it.each(ansibleVersions)('the JSON of ansible-inventory %s gives the values of the original', async (version) => {
  const cwd = createRepository({ ...vaultFiles, ...expressions });
  await runAnsible('ansible-inventory', ['-i', 'inventory', '--list', '--output', 'list.json'], { cwd, version });
  expect(await readOut(cwd, version, ['list.json'])).toEqual(await readOut(cwd, version));
});

it.each([
  ['vault_password_file = pw ; comment', { pw: ' \tpäss wörd\u00A0 \r\n' }],
  ['vault_identity_list = prod@pw-client.sh', { 'pw-client.sh': '#!/bin/sh\necho " $* "' }],
])('decrypts what ansible-vault encrypts with %s', async (setting, files) => {
  const cwd = createRepository({ 'ansible.cfg': `[defaults]\n${setting}\n`, ...files });
  const contents = [];
  for (const length of [0, 1, 15, 16, 17, 5000])
    contents.push(...(await fc.sample(fc.uint8Array({ minLength: length, maxLength: length }), { seed, numRuns: 1 })));
  for (const bytes of contents) writeFileSync(join(cwd, `f${bytes.length}`), bytes);
  await runAnsible('ansible-vault', ['encrypt', ...contents.map(({ length }) => `f${length}`)], { cwd });
  const { decryptVault } = createContext(cwd);
  for (const bytes of contents)
    expect(decryptVault(readFileSync(join(cwd, `f${bytes.length}`), 'utf8'))).toEqual(Buffer.from(bytes));
});
