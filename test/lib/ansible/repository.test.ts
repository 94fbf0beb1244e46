import { chmodSync, existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { detectAnsibleInventory, fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import { clearKnownSecrets, redact } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import {
  createRepository,
  encryptVault,
  loadRepository,
  printingScript,
  vaultFiles,
  vaultValue,
} from '../../support/ansible-repository.ts';
import { loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const text = z.strictObject({ v: z.string().optional() });
const hidden = z.strictObject({ v: secretString() });
const withVars = (vars: string, files = {}) =>
  createRepository({ ...vaultFiles, inventory: 'a', 'group_vars/all/main': vars, ...files });

describe('hosts', () => {
  it('include all that konverge can reach, under any name', async () => {
    const inventory =
      '127.0.0.5\n[ci]\nci\n[web]\nWeb_01 ip=x\nwin ansible_connection=winrm ansible_become_method=runas';
    const repository = createRepository({
      'inventory/hosts': inventory,
      'inventory/empty': '',
      'inventory/old.ini': 'x',
    });
    const definition = fromAnsible('inventory', {
      repository,
      groups: { ci: 'ci', web: 'web', db: 'db' },
      vars: groupVars('group_vars', text),
    });
    const { hosts, groups, notes } = await loadFromFolder(repository, definition);
    expect(hosts.map(({ address }) => address)).toEqual(['127.0.0.5', 'ci', 'Web_01']);
    expect(Object.fromEntries(groups)).toEqual({ ci: ['ci'], web: ['Web_01'], db: [] });
    expect(notes.join('\n')).toMatch(/no group 'db'[^]*nor local: win[^]*old\.ini {2}is ignored/);
  });

  it('take connection settings from vars, then the environment, then ansible.cfg', async () => {
    vi.stubEnv('ANSIBLE_REMOTE_PORT', '23');
    const folder = withVars(
      `ansible_user: ${vaultValue('me')}\nansible_become_pass: "{{ pw }}"\npw: ${vaultValue('pass')}`,
      {
        'ansible.cfg': `${vaultFiles['ansible.cfg']}remote_user = x\nremote_port = 24\nprivate_key_file: keys/id`,
      },
    );
    expect(revealAll((await loadRepository(folder, text)).hosts[0])).toMatchObject({
      ssh: { user: 'me', port: 23, identity: join(folder, 'keys/id') },
      become: { password: 'pass' },
    });
  });

  it('come from --inventory without the password of the default inventory', async () => {
    const repository = createRepository({
      'prod/hosts': '[www]\np\n[extra]\np',
      'prod/group_vars/all': encryptVault('v: x'),
      'test/hosts': '[www]\nt',
      'plays/group_vars/www': 'v: y',
    });
    const project = fromAnsible('prod', {
      repository,
      groups: { web: 'www' },
      vars: groupVars('plays/group_vars', text),
    });
    const { hosts } = await loadFromFolder(repository, detectAnsibleInventory(join(repository, 'test'), project));
    expect(hosts).toMatchObject([{ name: 't', groups: ['web', 'www'], vars: { v: 'y' } }]);
    await expect(loadFromFolder(repository, project)).rejects.toThrow('no password file is set');
  });

  it('come from the files that ansible.cfg does not ignore', async () => {
    const config = '[inventory]\nignore_extensions = .x,\n  .y\nignore_patterns = ^old';
    const folder = createRepository({
      'ansible.cfg': config,
      'inventory/a.ini': 'a',
      'inventory/b.y': 'b',
      'inventory/old': 'c',
    });
    expect((await loadRepository(folder)).hosts).toMatchObject([{ name: 'a' }]);
  });
});

describe('vars', () => {
  it('that a host does not declare stop nothing', async () => {
    const repository = withVars(
      `v: "{{ own }}"\nfact: "{{ ansible_fqdn }}"\nbroken: "{{"\nlocked: ${vaultValue('x', 'other')}`,
      { inventory: 'a\n[db]\nb own=x' },
    );
    const vars = groupVars('group_vars', { all: z.strictObject({}), db: text });
    const { hosts, notes } = await loadFromFolder(
      repository,
      fromAnsible('inventory', { repository, groups: { db: 'db' }, vars }),
    );
    expect([hosts.map((host) => host.vars), notes]).toEqual([[{}, { v: 'x' }], []]);
  });

  it('use the values of -e', async () => {
    const overrides = await parseOverrides(['n=2']);
    const { hosts } = await loadRepository(withVars('n: 1\nv: "v{{ n }}"'), undefined, { overrides });
    expect(hosts[0]?.vars).toEqual({ n: 2, v: 'v2' });
  });

  const chain = (length: number, copies: number) =>
    [
      'v: "{{ v0 }}"',
      ...Array.from({ length }, (_, i) => `v${i}: "${`{{ v${i + 1} }}`.repeat(copies)}"`),
      `v${length}: x`,
    ].join('\n');

  it.each([
    ['not available', 'v: "{{ ansible_play_batch | default(1) }}"'],
    ['refers to itself', 'v: "{{ w }}"\nw: "{{ v }}"'],
    ['nested more than', 'v: "{{ hostvars.a.v }}"'],
    ['nested more than', chain(200, 1)],
    ['exceeds the limit', chain(40, 4)],
    ['does not decrypt it', `v: "{{ w | default(1) }}"\nw: ${vaultValue('x', 'other')}`],
    ['is not UTF-8', `v: ${vaultValue(Buffer.from([255]))}`],
    ['secretString', `v: "x{{ w }}"\nw: ${vaultValue('x')}`],
    ['is a timestamp', 'v: "x{{ w }}"\nw: 2024-01-01T10:00:00Z'],
    ['expected a string', 'v: [1]'],
  ])('are refused with their place: %s', async (cause, vars) => {
    await expect(loadRepository(withVars(vars), text)).rejects.toThrow(new RegExp(`main:1:1 {2}v: [^]*${cause}`));
  });
});

describe('secrets', () => {
  it.each([
    [hidden, `v: ${vaultValue('CANARY-1')}`, {}],
    [hidden, `v: "{{ w | upper }}"\nw: ${vaultValue('canary-1')}`, {}],
    [text, encryptVault('v: CANARY-1'), {}],
    [text, 'v: "{{ w | upper }}"', { 'group_vars/all/vault': encryptVault('w: canary-1') }],
    [text, '', { inventory: encryptVault('a v=CANARY-1') }],
  ])('are masked: %#', async (schema, vars, files) => {
    clearKnownSecrets();
    const { hosts, showVars } = await loadRepository(withVars(vars, files), schema);
    expect(revealAll(hosts[0]?.vars)).toEqual({ v: 'CANARY-1' });
    expect(showVars('a')).toEqual([
      { path: 'v', value: '"•••••"', origin: expect.stringContaining('(ansible-vault)') },
    ]);
    expect(redact('is CANARY-1')).toBe('is •••••');
  });

  it.each([
    ['group_vars/all/main', 'v: "{{ leak }}"'],
    ['group_vars/all/main', 'v: "\\leak"'],
    ['group_vars/all/main', 'v: *leak'],
    ['group_vars/all/main', 'v: !leak'],
    ['inventory', 'a\n[all:vars]\nleak'],
  ])('are not quoted in an error about %s with %j', async (file, content) => {
    const message = await rejectionMessage(loadRepository(withVars('', { [file]: encryptVault(content) }), text));
    expect(message).toContain(`${file}:`);
    expect(message).not.toContain('leak');
  });

  it('from the environment are not shown', async () => {
    vi.stubEnv('KONVERGE_TEST_V', 'abc');
    const { hosts, showVars } = await loadRepository(withVars(`v: "{{ lookup('env', 'KONVERGE_TEST_V') }}"`), text);
    expect([hosts[0]?.vars, showVars('a')?.[0]?.value]).toEqual([{ v: 'abc' }, '"•••••"']);
  });

  it('use each password source once', async () => {
    const folder = withVars(encryptVault(`v: ${vaultValue('x', 'two')}`, 'two'), {
      ask: '#!/bin/sh\necho run >>runs; echo two',
    });
    vi.stubEnv('ANSIBLE_VAULT_IDENTITY_LIST', 'a@missing, b@prompt, password');
    vi.stubEnv('ANSIBLE_VAULT_PASSWORD_FILE', join(folder, 'ask'));
    await loadRepository(folder, hidden);
    expect(readFileSync(join(folder, 'runs'), 'utf8')).toBe('run\n');
  });

  it('do not use an ansible.cfg in a world-writable directory', async () => {
    const folder = withVars(encryptVault('v: x'));
    chmodSync(folder, 0o777);
    await expect(loadRepository(folder)).rejects.toThrow('no password file is set');
  });
});

it.each([
  ['--list failed with exit code 3', { inventory: '#!/bin/sh\necho {}; exit 3' }],
  ['did not print JSON', { inventory: '#!/bin/sh\necho hello' }],
  ['cannot be started', { inventory: '#!/missing' }],
  ['more than the limit of 16 MiB', { inventory: '#!/bin/sh\nexec yes 2>/dev/null' }],
  ['must be a list of names', { inventory: printingScript({ g: { hosts: 'a' } }) }],
  ['limit of 20000 hosts', { 'inventory/a': 'a[1:9000]\nb[1:9000]', 'inventory/b': 'c[1:9000]' }],
  ['is ignored in an inventory directory', { 'inventory/hosts.ini': 'a' }],
  ['ansible.cfg:2 is not a setting', { inventory: 'a', 'ansible.cfg': '[defaults]\nx' }],
])('refuses an inventory: %s', async (cause, files) => {
  await expect(loadRepository(createRepository(files))).rejects.toThrow(cause);
});

it('runs no script in a directory that links to itself', async () => {
  const folder = createRepository({ 'inventory/script': '#!/bin/sh\ntouch ran' });
  symlinkSync('.', join(folder, 'inventory/loop'));
  await expect(loadRepository(folder)).rejects.toThrow('more than 5 directories deep');
  expect(existsSync(join(folder, 'ran'))).toBe(false);
});
