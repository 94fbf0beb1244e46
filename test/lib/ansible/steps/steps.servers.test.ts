import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { ansibleModule, ansibleRole } from '../../../../entries/ansible.ts';
import { fakeHosts, host } from '../../../../entries/testing.ts';
import { command, file, onChange, secret, sh, tasks } from '../../../../lib/index.ts';
import { ansibleVersions, runAnsible } from '../../../support/ansible.ts';
import {
  descendants,
  password,
  prepareMachine,
  readCommandLine,
  type Sshd,
  startSshd,
  users,
} from '../../../support/sshd.ts';
import { machine } from '../../resources/machine.ts';
import { createProject } from './project.ts';

let servers: Sshd[];
beforeAll(async () => {
  prepareMachine();
  servers = await Promise.all([1, 2].map(() => startSshd({ ownRun: true })));
});
afterAll(() => Promise.all(servers.map((server) => server.remove())));

/** h1 logs in as root with a key. h2 needs a password for SSH and for sudo. */
const project = (role: string, files = {}, h2 = '', version = ansibleVersions.at(-1)) =>
  createProject(
    {
      'hosts.ts': `import { defineInventory, groupVars, secret, z } from 'konverge';
const password = secret(${JSON.stringify(password)});
const [first, { identity, ...second }] = ${JSON.stringify(servers.map((server) => server.target().ssh))};
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({ path: z.unknown(), colour: z.string().default('red') })),
  hosts: {
    h1: { address: '127.0.0.1', ssh: first },
    h2: { address: '127.0.0.2', ssh: { ...second, host: '127.0.0.1', user: '${users.asking}', password, ${h2} }, become: { method: 'sudo', password } },
  },
  groups: { web: ['h2'] },
});`,
      'group_vars/all.yaml': 'path: !env PATH',
      'roles/app/tasks/main.yml': role,
      ...files,
    },
    version,
  );

it('predicts, applies and then keeps a change, and notifies a handler once', async () => {
  const { run, read, out, folder } = project(`- { name: write, copy: { dest: OUT/a, content: "{{ colour }}\\n" } }`);
  const steps = [
    ansibleRole('app', {
      name: basename(folder),
      notify: (step) => onChange('count', { of: [step], run: sh`echo ran >>${out}/log` }),
    }),
    tasks('after', ({ ensure }) => ensure(file(`${out}/b`, { content: '' }))),
  ];
  const expected = (status: string) => ['write', 'count', `${out}/b`].map((id) => `${id}: ${status}`);
  const check = await run(steps, ['--limit=h1', '--check', '--diff', '-e', 'colour=blue']);
  expect(check.errors).toEqual({});
  expect(check.tasks('h1')).toEqual(expected('would-change'));
  expect(check.of('resource')[0]?.changes).toMatchObject([{ text: { before: '', after: 'blue\n' } }]);
  expect(check.notes('h1')).toEqual([expect.stringContaining("only Ansible's dry run")]);
  expect(readdirSync(out)).toEqual([]);
  expect((await run(steps, ['--limit=h1'])).recap).toMatchObject([{ host: 'h1', changed: 3, failed: 0 }]);
  expect((await run(steps, ['--limit=h1'])).tasks('h1')).toEqual(expected('ok'));
  expect([read('a'), read('log')]).toEqual(['red\n', 'ran\n']);
  expect(readdirSync(folder).filter((name) => name.endsWith('.yml'))).toEqual([]);
});

const showHosts = `- debug: { msg: "{{ label }} {{ ansible_play_hosts | join(',') }} {{ group_names[0] }}" }`;

it('runs each step once for the hosts that it applies to, in order, even with one fork', async () => {
  const { notes } = await project(showHosts).run(
    [
      ansibleRole('app', { vars: { label: '{{ text }}' } }).when(({ name }) => name === 'h2'),
      ansibleRole('app', { vars: ({ name }) => ({ label: name }) }),
    ],
    ['--forks=1'],
  );
  expect(notes('h1')).toEqual(['h1 h1,h2 ungrouped']);
  expect(notes('h2')).toEqual(['{{ text }} h2 web', 'h2 h1,h2 web']);
});

it('selects tasks by tag, in each batch of a serial play', async () => {
  const { run } = project(`${showHosts}\n  tags: one\n- { fail: {}, tags: [one, two] }\n- fail: {}`);
  const step = ansibleRole('app', { vars: { label: 'x' }, taskTags: ['one', 'two'] });
  const { code, notes } = await run([step], ['--tags=one', '--skip-tags=two'], { serial: 1 });
  expect([code, ...notes('h1'), ...notes('h2')]).toEqual([0, 'x h1,h2 ungrouped', 'x h1,h2 web']);
});

it.each(ansibleVersions)(
  'follows become, become_user and delegate_to, forwards the agent, and transfers binary files, with %s',
  async (version) => {
    const { run, read, out, folder } = project(
      `
- raw: id -un >OUT/root
- { shell: "id -un >OUT/login; ssh-add -L >OUT/keys", become: false }
- { shell: id -un >OUT/other, become: true, become_user: ${users.plain} }
- { raw: echo $KONVERGE_LOGIN_USER >OUT/delegate, delegate_to: h1 }
- { copy: { src: data, dest: OUT/put }, become: false }
- { fetch: { src: OUT/put, dest: fetched, flat: true }, become: false }`,
      {},
      'forwardAgent: true',
      version,
    );
    const socket = join(folder, 'agent');
    const agent = spawn('ssh-agent', ['-D', '-a', socket]);
    onTestFinished(() => void agent.kill());
    await expect.poll(() => existsSync(socket)).toBe(true);
    vi.stubEnv('SSH_AUTH_SOCK', socket);
    execFileSync('ssh-add', ['-q', `${servers[0]?.key}`]);
    const data = randomBytes(300_000);
    writeFileSync(join(folder, 'data'), data);
    expect((await run([ansibleRole('app')], ['--limit=h2'])).errors).toEqual({});
    expect(['root', 'login', 'other', 'delegate'].map((name) => read(name).trim())).toEqual([
      'root',
      users.asking,
      users.plain,
      'root',
    ]);
    expect(read('keys')).toBe(readFileSync(`${servers[0]?.key}.pub`, 'utf8'));
    expect(statSync(`${out}/put`).uid).toBe(statSync(`${out}/login`).uid);
    expect(readFileSync(join(folder, 'fetched')).equals(data)).toBe(true);
  },
);

it.each(['doas', 'su'])(
  'becomes root and another user with %s, on a host where sudo allows nothing',
  async (method) => {
    const box = await machine();
    await box.put('/etc/doas.conf', `permit nopass ${users.plain} as root\n`);
    await box.sh(sh`mkdir /run/sshd; : >/etc/sudoers; echo root:test-only | chpasswd`);
    const sshd = await startSshd({ wrap: box.environment.wrap });
    onTestFinished(() => sshd.remove());
    const { errors, notes } = await project(
      `- { raw: id -un, become_user: "{{ item }}", loop: [root, nobody], register: ids }
- debug: { msg: "{{ ids.results | map(attribute='stdout') | map('trim') | join(',') }}" }`,
      {
        'hosts.ts': `import { defineInventory, groupVars, secret, z } from 'konverge';
const ssh = ${JSON.stringify(sshd.target({ user: users.plain }).ssh)};
const become = { method: '${method}', password: secret('test-only') };
export const inventory = defineInventory({ vars: groupVars('group_vars', z.object({})), hosts: { h1: { address: '127.0.0.1', ssh, become } }, groups: {} });`,
      },
    ).run([ansibleRole('app')]);
    expect([errors, ...notes('h1')]).toEqual([{}, 'root,nobody']);
  },
);

it.each(ansibleVersions)(
  'passes a secret to a module of %s as text, and shows neither its old nor its new value',
  async (version) => {
    const { run, read, out } = project('', { 'out/key': 'previous-value' }, '', version);
    const content = 'next-value {{ 1 }} "\\ é';
    const step = ansibleModule('ansible.builtin.copy', { dest: `${out}/key`, content: secret(content) });
    const result = await run([step], ['--limit=h2', '--diff']);
    expect(result.tasks('h2')).toEqual(['ansible.builtin.copy: changed']);
    expect(read('key')).toBe(content);
    expect(result.stdout).not.toMatch(/(previous|next)-value/);
  },
);

it.each(ansibleVersions)('passes cmd to the modules shell and command of %s as text', async (version) => {
  const { run, read, out } = project('', {}, '', version);
  const steps = [
    ansibleModule('shell', { cmd: "echo 'a=b {{ 1 }}' >first", chdir: out }),
    ansibleModule('ansible.builtin.command', { cmd: 'cp first second', chdir: out }),
  ];
  await run(steps, ['--limit=h1']);
  expect(read('second')).toBe('a=b {{ 1 }}\n');
});

it('gives Ansible its own inventory and -e, and masks vault values that no schema has', async () => {
  const [{ port, key, knownHosts }] = servers as [Sshd];
  const { run, folder, write } = createProject({
    'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, groups: {}, vars: groupVars('group_vars', z.strictObject({})) });`,
    'ansible.cfg': '[defaults]\nvault_password_file = password',
    password: 'test',
    'inventory/hosts': `[web]\nweb_01 ansible_host=127.0.0.1 ansible_port=${port} ansible_user=root ansible_private_key_file=${key} ansible_ssh_common_args='-o UserKnownHostsFile=${knownHosts}'`,
    'roles/app/tasks/main.yml':
      "- debug: { msg: \"{{ text }} {{ inventory_dir | basename }} {{ a.b + a.c }} {{ words }} {{ home == lookup('env', 'HOME') }}\" }",
  });
  const token = await runAnsible('ansible-vault', ['encrypt_string', '--name=token', 'vault-value'], { cwd: folder });
  write('group_vars/web.yml', `size: small\ntext: "{{ size }} {{ token }} {{ token | length }}"\n${token}\n`);
  const { notes, errors, stderr } = await run(
    [ansibleRole('app')],
    ['size=large', 'a.b=1', 'a.c=2', 'words=two words', 'home=!env HOME'].flatMap((text) => ['-e', text]),
  );
  expect(stderr).toMatch(/size.*is in no schema/);
  expect([errors, ...notes('web_01')]).toEqual([{}, 'large ••••• 11 inventory 3 two words True']);
});

const next = tasks('next', async ({ note }) => note('continued'));

it('fails only the host of a failed task, and counts ignored and rescued ones', async () => {
  const { code, errors, recap, notes } = await project(`- { fail: {}, ignore_errors: true }
- { block: [fail: {}], rescue: [meta: noop] }
- { raw: "echo no space; exit 3", when: "inventory_hostname == 'h1'" }`).run([ansibleRole('app'), next]);
  expect(code).toBe(2);
  expect(errors['h1']).toContain('no space');
  expect(errors['h1']).toContain('roles/app/tasks/main.yml:3');
  expect(recap).toMatchObject([
    { ok: 1, failed: 1, rescued: 1, skipped: 1 },
    { ok: 1, failed: 0, rescued: 1 },
  ]);
  const ignored = "ignored a failure in role app, task 'fail': Failed as requested from task";
  expect([notes('h1'), notes('h2')]).toEqual([[ignored], [ignored, 'continued']]);
});

it('keeps a host that has failed in an earlier step in ansible_play_hosts_all', async () => {
  const fail = tasks('fail', ({ ensure }) => ensure(command('fail', { run: sh`false`, unless: sh`false` })));
  const role = '- debug: { msg: "{{ ansible_play_hosts_all | join }} {{ ansible_play_hosts | join }}" }';
  const { errors, notes } = await project(role).run([fail.when(({ name }) => name === 'h1'), ansibleRole('app'), next]);
  expect([...Object.keys(errors), ...notes('h2')]).toEqual(['h1', 'h1h2 h2', 'continued']);
});

it.each([
  ['a run_once task fails', 'app', 'after a failure on another'],
  ['the role does not exist', 'missing', "role 'missing' was not found"],
])('fails every host if %s', async (_, role, message) => {
  const { errors } = await project('- { fail: {}, run_once: true }').run([ansibleRole(role), next]);
  expect(errors).toEqual({ h1: expect.any(String), h2: expect.stringContaining(message) });
});

it.each(['SIGKILL', 'SIGINT'] as const)(
  'stops Ansible after %s, and runs the handler in the next run',
  async (signal) => {
    const { run, write, folder, out } = project(
      '- raw: touch OUT/started; while [ -e OUT/started ] && [ ! -e OUT/end ]; do sleep 0.1; done',
    );
    const name = basename(folder);
    write(
      'site.ts',
      `import { main, play, playbook, secret } from 'konverge';
import { ansibleRole } from 'konverge/ansible';
const step = ansibleRole('app', { name: '${name}', vars: { key: secret('private-value') }, notify: () => [] });
await main(import.meta, playbook('site', ({ all }) => [play('test', all.first, [step])]));`,
    );
    const child = spawn(process.execPath, ['--import=tsx', 'site.ts'], { cwd: folder });
    onTestFinished(() => void child.kill('SIGKILL'));
    await expect.poll(() => existsSync(`${out}/started`), { timeout: 60_000 }).toBe(true);
    const pids = descendants(Number(child.pid));
    const commands = (): string => pids.map(readCommandLine).join('');
    const workspace = /--inventory=(\S+)\/inventory\.json/.exec(commands())?.[1] ?? '';
    expect(commands()).not.toContain('private-value');
    expect(statSync(workspace).mode & 0o077).toBe(0);
    child.stdout.on('data', (text) => String(text).includes('again to abort') && child.kill(signal));
    child.kill(signal);
    expect(await once(child, 'exit')).toContain(signal === 'SIGINT' ? 130 : signal);
    await expect.poll(commands).toBe('');
    expect(existsSync(workspace)).toBe(false);
    write('out/end', '');
    write('roles/app/tasks/main.yml', '[]');
    const step = ansibleRole('app', { name, notify: (role) => onChange('handler', { of: [role], run: sh`:` }) });
    expect((await run([step], ['--limit=h1'])).tasks('h1')).toEqual(['handler: changed']);
  },
);

it('refuses what cannot work before it connects', async () => {
  const { run } = project('[]');
  const step = ansibleRole('app');
  const expectRefusal = async (running: ReturnType<typeof run>, message: string) => {
    const { code, stdout, stderr } = await running;
    expect([code, stdout + stderr]).toEqual([3, expect.stringContaining(message)]);
  };
  await expectRefusal(run([step], ['--check', '--out=plan']), '--skip-tags app');
  await expectRefusal(run([tasks('outer', ({ use }) => use(step))]), 'list it in the play');
  await expect(fakeHosts({ hosts: [host('h1', '127.0.0.1')], state: {} }).run(step, 'h1')).rejects.toThrow(
    'test hosts',
  );
  expect(() => ansibleModule('apt name=curl')).toThrow('not a valid name');
  vi.stubEnv('PATH', '/nonexistent');
  onTestFinished(() => void vi.unstubAllEnvs());
  await expectRefusal(run([step]), 'install ansible-core');
});
