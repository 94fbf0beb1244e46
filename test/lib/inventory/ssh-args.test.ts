import { describe, expect, it } from 'vitest';
import { buildHostEntry } from '../../../lib/ansible/connection-vars.ts';
import type { LocatedProblem } from '../../../lib/inventory/problems.ts';
import { parseProxyCommand, parseSshArgs } from '../../../lib/inventory/ssh-args.ts';

describe('parseSshArgs', () => {
  it.each([
    ['-o ProxyJump=a,b', { ssh: { jump: 'a,b' } }],
    ['-oProxyJump=a', { ssh: { jump: 'a' } }],
    ['-J a -p 23 -l me -i key', { ssh: { jump: 'a', port: 23, user: 'me', identity: 'key' } }],
    ['-J a -o ProxyJump=b -p 23 -p 24', { ssh: { jump: 'a', port: 23 } }],
    ['-qCp 23', { ssh: { port: 23 }, ignored: ['-q', '-C'] }],
    [
      '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null',
      { ssh: { hostKeys: 'accept-new' }, lax: ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null'] },
    ],
    [
      '-o UserKnownHostsFile=~/known -o StrictHostKeyChecking=accept-new',
      { ssh: { knownHosts: '~/known', hostKeys: 'accept-new' } },
    ],
    [
      '-C -o ControlMaster=auto -o ConnectTimeout=5',
      { ignored: ['-C', '-o ControlMaster=auto', '-o ConnectTimeout=5'] },
    ],
    ['-o HostKeyAlias=x -F other', { ssh: { options: ['HostKeyAlias=x'] }, refused: ['-F other'] }],
    ['-o IdentitiesOnly=yes -o "MACs a,b"', { ssh: { options: ['IdentitiesOnly=yes', 'MACs=a,b'] } }],
    ['-o ProxyCommand="nc %h %p" -J gate', { ssh: { options: ['ProxyCommand=nc %h %p'] } }],
    ['-o GSSAPIAuthentication=no -o Broken', { ignored: ['-o GSSAPIAuthentication=no'], refused: ['-o Broken'] }],
    ['-J gate -o A=1 -o ProxyCommand=nc -o B=2', { ssh: { jump: 'gate', options: ['A=1', 'ProxyCommand=nc', 'B=2'] } }],
    ['-C -C x x', { ignored: ['-C'], refused: ['x'] }],
    ['-o "open', { refused: ['-o "open'] }],
  ])('parses %s', (text, expected) => {
    expect(parseSshArgs(text)).toEqual({ ssh: {}, ignored: [], refused: [], lax: [], ...expected });
  });
});

it.each([
  ['is too long', '-o A=b '.repeat(300_000), [expect.stringContaining('more than the limit')]],
  [
    'has many unsupported words',
    Array.from({ length: 9999 }, (_, i) => i).join(' '),
    Array(10).fill(expect.any(String)),
  ],
])('ssh_common_args of ansible.cfg that %s is refused briefly', (_, text, messages) => {
  const problems: LocatedProblem[] = [];
  const value = { name: 'ssh_common_args', text, origin: { file: 'ansible.cfg' }, folder: '.' };
  buildHostEntry(
    'a',
    new Map(),
    { problems, notes: [] },
    { config: (key) => (key === 'commonArgs' ? value : undefined) },
  );
  expect(problems.map(({ message }) => message)).toEqual(messages);
});

describe('parseProxyCommand', () => {
  it.each([
    ['ssh -q -W %h:%p -p 23 -l me gate', { jump: 'me@gate:23' }],
    [
      'ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -W %h:%p -q me@192.0.2.254',
      { jump: 'me@192.0.2.254', bastion: { hostKeys: 'accept-new' } },
    ],
    ['ssh -W %h:%p -q me@gate -i ~/.ssh/gate', { jump: 'me@gate', bastion: { identity: '~/.ssh/gate' } }],
    ['ssh -A -W %h:%p gate', { jump: 'gate' }],
    ['ssh -o IdentitiesOnly=yes -W %h:%p gate', { jump: 'gate' }],
    ['ssh -W [%h]:%p gate', { jump: 'gate' }],
    ['ssh -qAW %h:%p gate', { jump: 'gate' }],
    ['none', { jump: 'none' }],
    ['exec /usr/bin/ssh -F /dev/null -W "%h:%p" gate', { jump: 'gate' }],
    ['ssh -J first -W %h:%p gate', { jump: 'first,gate' }],
    [`ssh -o ProxyCommand="ssh -W %h:%p first" -W %h:%p me@gate`, { jump: 'first,me@gate' }],
    ['ssh -l me -W %h:%p other@gate', { jump: 'me@gate' }],
  ])('converts %s to a jump host', (command, ssh) => {
    expect(parseProxyCommand(command)?.ssh).toEqual(ssh);
    expect(parseSshArgs(`-o ProxyCommand='${command}'`)).toMatchObject({ ssh, refused: [] });
  });

  it.each([
    'nc %h %p',
    'ssh gate nc %h %p',
    'ssh gate',
    'ssh -W %h:%p',
    'ssh -W other:22 gate',
    'ssh -W %h:%p -F other gate',
    'ssh -W %h:%p -o CertificateFile=c gate',
    'ssh -W %h:%p "gate',
  ])('rejects %s', (command) => {
    expect(parseProxyCommand(command)).toBeUndefined();
  });

  it('redacts the password of sshpass', () => {
    const { refused } = parseSshArgs(`-o ProxyCommand="sshpass -p 's3 same' ssh -W %h:%p gate"`);
    expect(refused).toEqual(['-o ProxyCommand=sshpass … ssh -W %h:%p gate']);
  });
});

describe('buildHostEntry', () => {
  const args = {
    ansible_ssh_args: '-o ProxyJump=first -o Port=1',
    ansible_ssh_common_args: `-o ProxyCommand='ssh -i k -W %h:%p second' -o Port=2 -l two`,
    ansible_ssh_extra_args: '-o ProxyJump=third -l three',
  };
  const origin = { file: 'inventory' };

  it.each([
    [['ansible_ssh_args'], { jump: 'first', port: 1 }],
    [['ansible_ssh_common_args'], { jump: 'second', bastion: { identity: 'k' }, port: 2, user: 'two' }],
    [['ansible_ssh_extra_args'], { jump: 'third', user: 'three' }],
    [['ansible_ssh_args', 'ansible_ssh_common_args'], { jump: 'first', port: 1, user: 'two' }],
    [
      ['ansible_ssh_common_args', 'ansible_ssh_extra_args'],
      { jump: 'second', bastion: { identity: 'k' }, port: 2, user: 'two' },
    ],
    [['ansible_ssh_args', 'ansible_ssh_extra_args'], { jump: 'first', port: 1, user: 'three' }],
  ])('uses the first value of each ssh option from %j', (names, ssh) => {
    const entries = Object.entries(args).filter(([name]) => names.includes(name));
    const vars = new Map(entries.map(([name, value]) => [name, { kind: 'leaf', origin, value } as const]));
    expect(buildHostEntry('x', vars, { notes: [], problems: [] })).toEqual({ address: 'x', ssh });
  });

  it('notes that a changed host key is still rejected', () => {
    const notes: LocatedProblem[] = [];
    const value = '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null';
    buildHostEntry('x', new Map([['ansible_ssh_common_args', { kind: 'leaf', origin, value }]]), {
      notes,
      problems: [],
    });
    expect(notes.map(({ message }) => message)).toEqual([
      'new host keys are accepted and recorded, but a changed key is still rejected: StrictHostKeyChecking=no UserKnownHostsFile=/dev/null',
    ]);
  });
});
