// Compares inventories, vars and vaults with the real ansible-core. No host is contacted.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createContext } from '../../../lib/ansible/context.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import { seed } from '../../fuzz/property.ts';
import { runAnsible } from '../../support/ansible.ts';
import {
  createRepository,
  encryptVault,
  loadRepository,
  printingScript,
  vaultFiles,
  vaultValue,
} from '../../support/ansible-repository.ts';

const numRuns = Math.ceil(Number(process.env['KONVERGE_RUNS'] ?? 100) / 4);

/** Prints the var `out` of every host in each repository, as a task would get it. */
const evaluateOut = `
import json, sys
from ansible.plugins.loader import init_plugin_loader
init_plugin_loader()
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultSecret
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
def read(folder):
    loader = DataLoader()
    loader.set_basedir(folder)
    loader.set_vault_secrets([('default', VaultSecret(b'sesame'))])
    inventory = InventoryManager(loader, [folder + '/' + name for name in sys.argv[1:]])
    manager = VariableManager(loader, inventory)
    HostVars(inventory, manager, loader)
    variables = {host.name: manager.get_vars(host=host) for host in inventory.get_hosts()}
    return {name: Templar(loader, own).template(own['out']) for name, own in variables.items()}
print(json.dumps([read(folder) for folder in json.load(sys.stdin)], default=str))
`;

async function readOut(folder: string, paths = ['inventory']) {
  const { hosts } = await loadRepository(folder, undefined, { paths });
  return Object.fromEntries(hosts.map(({ name, vars }) => [name, revealAll(vars['out'])]));
}

async function expectSameVars(repositories: readonly Record<string, string>[], paths = ['inventory']) {
  const folders = repositories.map((files) => createRepository({ ...vaultFiles, ...files }));
  const expected = JSON.parse(
    await runAnsible('python', ['-c', evaluateOut, ...paths], { input: JSON.stringify(folders) }),
  );
  for (const [index, folder] of folders.entries())
    expect(await readOut(folder, paths), `repository ${index}, seed ${seed}`).toEqual(expected[index]);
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

it('generated inventories have the same hosts, groups and precedence of vars', async () => {
  const owners = [
    ...[...groupNames, 'ungrouped'].map((name) => `group_vars/${name}`),
    ...hostNames.map((name) => `host_vars/${name}`),
  ];
  const places = ['', 'inventory/', 'other/'].flatMap((folder) =>
    owners.flatMap((owner) => ['.yml', '/a', '/b.json'].map((end) => folder + owner + end)),
  );
  const repository = fc.tuple(
    fc.record({ 'inventory/10': source, 'inventory/2/x': source, 'inventory/x.ini': source, 'other/hosts': source }),
    fc.dictionary(fc.constantFrom(...places), someVars, { minKeys: 15, maxKeys: 30 }),
  );
  const out = [
    ...varNames.map((name) => `{{ ${name} | default('unset') }}`),
    ...[...groupNames, 'ungrouped'].map((name) => `{{ groups['${name}'] | default([]) | sort }}`),
    ...['group_names', 'inventory_hostname_short', 'inventory_dir'].map((name) => `{{ ${name} }}`),
  ];
  const repositories = fc
    .sample(repository, { seed, numRuns })
    .map(([sources, vars]) =>
      Object.fromEntries([
        ['inventory/out.json', JSON.stringify({ all: { hosts: { last: null }, vars: { out } } })],
        ...Object.entries(sources).map(([file, data]) => [file, formatSource(data, file)]),
        ...Object.entries(vars).map(([file, names]) => [file, JSON.stringify(setAt(names, file))]),
      ]),
    );
  await expectSameVars(repositories, ['inventory', 'other/hosts']);
});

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

it('expressions, scalars, encrypted inventories and scripts without _meta give the same values', async () => {
  const generated = fc.sample(fc.stringMatching(/^[-+]?(0[xob])?[01][0189_.:e+]{0,4}[07]$/), {
    seed,
    numRuns: numRuns * 8,
  });
  // Without negative zero, which konverge reads as 0 or -0 regardless of its type in Python.
  const scalars = [
    ...'yes No ON y ~ 0644 0o7 08 1e3 1.0e+3 1.0 .5 -.5 1_000 22:22 0x1F 2024-01-31'.split(' '),
    ...generated,
  ].filter((text) => !/^-0[^1-9]*(e|$)/.test(text));
  const iniValues = ['yes', 'true', 'True', '0644', '1.50', '"80"', '[1, "a"]', 'a b'];
  await expectSameVars([
    expressions,
    {
      inventory: 'a',
      'group_vars/all': `v: &v\n${scalars.map((text) => `- ${text}\n`).join('')}out: [*v, "{{ v | join(' ') }}"]`,
    },
    { inventory: 'a', 'group_vars/all': 'v: { 80: a, "81": b, on: c, 2: d }\nout: "is {{ v }}"' },
    { inventory: 'a', 'group_vars/all.json': '{"v": 1e3, "out": [1e3, "is {{ v }}"]}' },
    ...iniValues.map((value) => ({ inventory: `a\n[all:vars]\nv=${value}\nout=is {{ [v] }}` })),
    { inventory: encryptVault('a out=1') },
    { inventory: encryptVault('all: { hosts: { a: { out: yes } } }') },
    {
      inventory: `#!/bin/sh\n[ "$1" = --list ] && echo '{"g": ["a b"], "c": {"x": 1}}' || echo "{\\"out\\": \\"$2\\"}"`,
    },
  ]);
});

it('the JSON of ansible-inventory gives the values of the original', async () => {
  const cwd = createRepository({ ...vaultFiles, ...expressions });
  await runAnsible('ansible-inventory', ['-i', 'inventory', '--list', '--output', 'list.json'], { cwd });
  expect(await readOut(cwd, ['list.json'])).toEqual(await readOut(cwd));
});

it.each([
  ['vault_password_file = pw ; comment', { pw: ' \tpäss wörd\u00A0 \r\n' }],
  ['vault_identity_list = prod@pw-client.sh', { 'pw-client.sh': '#!/bin/sh\necho " $* "' }],
])('decrypts what ansible-vault encrypts with %s', async (setting, files) => {
  const cwd = createRepository({ 'ansible.cfg': `[defaults]\n${setting}\n`, ...files });
  const contents = [0, 1, 15, 16, 17, 5000].flatMap((length) =>
    fc.sample(fc.uint8Array({ minLength: length, maxLength: length }), { seed, numRuns: 1 }),
  );
  for (const bytes of contents) writeFileSync(join(cwd, `f${bytes.length}`), bytes);
  await runAnsible('ansible-vault', ['encrypt', ...contents.map(({ length }) => `f${length}`)], { cwd });
  const { decryptVault } = createContext(cwd);
  for (const bytes of contents)
    expect(decryptVault(readFileSync(join(cwd, `f${bytes.length}`), 'utf8'))).toEqual(Buffer.from(bytes));
});
