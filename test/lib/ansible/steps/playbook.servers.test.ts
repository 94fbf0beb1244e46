import { readFileSync } from 'node:fs';
import { assert, describe, expect, it, onTestFinished } from 'vitest';
import { ansiblePlaybook, ansibleRole } from '../../../../entries/ansible.ts';
import { tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { spawnInTerminal } from '../../../support/pseudo-terminal.ts';
import { users } from '../../../support/sshd.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();
const next = tasks('next', async ({ note }) => note('continued'), { when: ({ name }) => name !== 'off' });

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it('runs a playbook as Ansible does, and connects only to its hosts', async () => {
    const session = '$(id -un) $http_proxy $PATH ${SSH_CONNECTION:+ssh} $PWD';
    const { run, runOriginal, takeLog, write, servers } = createRepository(version, {
      'plays/site.yml': `
- hosts: localhost
  tasks: [set_fact: { target: web }, ${log('local')}]
- hosts: "{{ hostvars.localhost.target }}:!missing"
  serial: 1
  vars_files: [vars.yml]
  tasks:
    - ${log('{{ colour }} {{ ansible_play_hosts_all | join }} {{ [flag, n, list, json, file, sum] | map("type_debug") | map("regex_replace", "(?i).*(str|unicode|unsafe).*", "str") | join("-") }} {{ sum }}')}
    - set_fact: { shared: "of-{{ inventory_hostname }}" }
- import_playbook: logins.yml`,
      'plays/vars.yml': 'colour: red',
      'plays/logins.yml': `
- hosts: h2
  tasks:
    - ${log(`{{ hostvars.h1.shared }} ${session}`)}
    - ${log(session, `remote_user: ${users.plain}`)}
    - ${log(session, `become: true, become_user: ${users.trusted}`)}
    - meta: reset_connection
    - ${log('$(id -un) $SUDO_USER {{ ansible_user }}', 'become: true, loop: [1, 2]')}
    - ${log('$(id -un)', `remote_user: root, vars: { ansible_user: ${users.plain} }`)}
    - import_tasks: other-port.yml`,
      'extra.yml': 'file: no',
    });
    const { port, key, knownHosts } = servers[0] ?? assert.fail();
    const login = `ansible_port: ${port}, ansible_private_key_file: ${key}, ansible_ssh_common_args: -o UserKnownHostsFile=${knownHosts}`;
    write('plays/other-port.yml', `- ${log('${SSH_CONNECTION##* }', `vars: { ${login} }`)}`);
    const vars = ['flag=false', 'n=1 sum={{ n }}0', 'list=[1]', '{ json: no }', '@extra.yml'].flatMap((text) => [
      '-e',
      text,
    ]);
    const expected = await runOriginal('plays/site.yml', ...vars);
    expect(expected).toEqual(
      expect.arrayContaining([
        'h1 red h1h2 str-str-str-bool-bool-str 10',
        `h2 of-h1 ${users.trusted} from-login /usr/bin:/bin:/opt/login ssh /home/${users.trusted}`,
        `h2 ${port}`,
      ]),
    );
    const { errors, recap } = await run([ansiblePlaybook('plays/site.yml')], vars);
    expect(errors).toEqual({});
    expect(takeLog()).toEqual(expected);
    expect(recap).toMatchObject([
      { host: 'h1', ok: 1, changed: 1 },
      { host: 'h2', ok: 1, changed: 7 },
      { host: 'off', unreachable: false, trips: 0 },
      { host: 'localhost', ok: 1, changed: 1 },
    ]);
  });

  it('leaves out the tasks of a role wherever it is used, and keeps its vars, handlers and dependencies', async () => {
    const { run, takeLog } = createRepository(version, {
      'site.yml': `
- { hosts: h1, roles: [app] }
- { hosts: h1, roles: [roles/ported], tasks: [include_role: { name: ported }, import_role: { name: ported }] }`,
      'roles/app/meta/main.yml': 'dependencies: [ported]',
      'roles/app/tasks/main.yml': `- ${log('app {{ ported_port }}', 'notify: restart')}`,
      'roles/ported/meta/main.yml': 'dependencies: [base]',
      'roles/ported/defaults/main.yml': 'ported_port: 8080',
      'roles/ported/handlers/main.yml': `- ${log('handler', 'name: restart')}`,
      'roles/ported/tasks/main.yml': `[${log('ported', 'tags: always')}, import_role: { name: part }, include_role: { name: part }]`,
      'roles/part/tasks/main.yml': `- ${log('part')}`,
      'roles/base/tasks/main.yml': `- ${log('base')}`,
    });
    const { errors, notes } = await run([ansiblePlaybook('site.yml', { without: ['ported', 'prted'] }), next]);
    expect(errors).toEqual({});
    expect([...new Set(takeLog())]).toEqual(['h1 base', 'h1 app 8080', 'h1 handler']);
    expect(notes('h1')).toEqual([expect.stringContaining("has not used the role 'prted'"), 'continued']);
  });

  it('passes --check, --diff, --limit and tags to a playbook, and notes vars that its Ansible reads differently', async () => {
    const { run, takeLog } = createRepository(version, {
      'site.yml': `
- { hosts: localhost, tasks: [{ debug: {}, tags: one }] }
- hosts: all
  tasks:
    - { name: write, copy: { dest: OUT/log, content: "new\\n" }, tags: one }
    - { fail: {}, tags: [one, two] }
    - fail: {}`,
      'group_vars/all.yml': 'next_port: "{{ 80 + 1 }}"',
      'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
const vars = groupVars('group_vars', z.strictObject({ next_port: z.unknown() }));
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, ansibleVersion: '2.17', groups: {}, vars });`,
    });
    const flags = ['--check', '--diff', '--exit-code', '--limit=h2', '--tags=one', '--skip-tags=two'];
    const { code, of, notes } = await run([ansiblePlaybook('site.yml')], flags);
    expect(of('resource')).toMatchObject([
      { host: 'h2', id: 'write', status: 'would-change', changes: [{ text: { before: '', after: 'new\n' } }] },
    ]);
    expect([code, ...takeLog()]).toEqual([5]);
    expect(notes('h2').filter((text) => text.includes('next_port'))).toHaveLength(version.startsWith('2.17') ? 0 : 1);
  });

  it('runs no later step once a failure has ended the playbook', async () => {
    const { run, takeLog } = createRepository(version, {
      'site.yml': `
- { hosts: "web:off", tasks: [${log('first')}] }
- { hosts: localhost, tasks: [fail: { msg: no-quorum }] }
- { hosts: web, tasks: [${log('last')}] }`,
    });
    const { errors, notes, recap, stderr } = await run(
      [ansiblePlaybook('site.yml'), next],
      ['--limit=all,localhost', '--junit=junit.xml', '--report=report.html'],
    );
    expect(errors).toEqual({ localhost: expect.stringContaining('no-quorum'), off: expect.stringContaining('"fix"') });
    expect([...takeLog(), ...notes('h1')]).toEqual(['h1 first', 'h2 first']);
    expect(recap).toMatchObject([{ failed: 0, skipped: 2 }, { failed: 0 }, { unreachable: true }, { failed: 1 }]);
    expect(stderr).toContain('--resume');
  });

  it('gives each batch of a role the whole play and earlier facts, and selects no `never` task by its name', async () => {
    const { run, runOriginal, takeLog } = createRepository(version, {
      'site.yml': '- { hosts: web, serial: 1, become: true, roles: [db] }',
      'roles/db/tasks/main.yml': `
- ${log('wipe', 'tags: [never, wipe]')}
- { set_fact: { token: "{{ inventory_hostname }}" }, when: "inventory_hostname == ansible_play_hosts_all[0]" }
- { raw: echo id, register: answer }
- include_vars: extra.yml
- pause: { prompt: Continue }
- ${log('{{ ansible_play_hosts | join }} {{ ansible_play_batch | join }} {{ token is defined }} {{ hostvars.h1.token }} {{ hostvars.h1.answer.rc }} {{ hostvars.h1.size }}')}`,
      'roles/db/vars/extra.yml': 'size: "{{ 1 + 1 }}"',
    });
    const expected = await runOriginal('site.yml');
    expect(expected).toEqual(['h1 h1h2 h1 True h1 0 2', 'h2 h1h2 h2 False h1 0 2']);
    const step = ansibleRole('db', { when: ({ name }) => name !== 'off', tags: ['never'] });
    const { errors, notes } = await run([step], ['--tags=db'], { serial: 1 });
    expect([errors, ...takeLog()]).toEqual([{}, ...expected]);
    expect(notes('h2')).toEqual([expect.stringMatching(/no terminal.*Continue/s)]);
  });

  it('asks prompts on the terminal, and starts no task after the first Ctrl-C', async () => {
    const { folder, write, takeLog } = createRepository(version, {
      'site.ts': `import { main, play, playbook } from 'konverge';
import { ansiblePlaybook } from 'konverge/ansible';
await main(import.meta, playbook('site', ({ all }) => [play('test', all, [ansiblePlaybook('site.yml')])]));`,
      'site.yml': `
- hosts: h1
  vars_prompt: [{ name: phrase, prompt: Passphrase }, { name: size, prompt: Size, private: false, default: small }]
  tasks:
    - { pause: { prompt: Continue }, register: answer }
    - debug: { msg: "got {{ phrase }}" }
    - block:
        - ${log('{{ phrase }} {{ size }} {{ answer.user_input }}')}
        - { name: waiting, raw: "echo h1 started >>OUT/log; while [ -d OUT ] && [ ! -e OUT/end ]; do sleep 0.1; done; echo h1 finished >>OUT/log" }
        - ${log('next')}
      always: [{ raw: echo local always >>OUT/log, delegate_to: localhost }]`,
    });
    const terminal = spawnInTerminal([process.execPath, '--import=tsx', 'site.ts'], { cwd: folder });
    onTestFinished(() => void terminal.process.kill('SIGKILL'));
    const answers = { 'Passphrase: ': 'hidden-words\r', 'Size [small]: ': '\r', 'Continue: ': 'yes\r' };
    for (const [prompt, keys] of Object.entries(answers)) {
      await expect.poll(terminal.screen, { timeout: 120_000 }).toContain(prompt);
      terminal.type(keys);
    }
    await expect.poll(() => readFileSync(`${folder}/out/log`, 'utf8'), { timeout: 60_000 }).toContain('started');
    terminal.type('\u0003');
    await terminal.waitFor('stopping after the current');
    write('out/end', '');
    expect(await terminal.ended).toBe(130);
    expect(takeLog()).toEqual(['h1 hidden-words small yes', 'h1 started', 'h1 finished']);
    expect(terminal.screen()).toContain('got •••••');
    expect(terminal.screen()).not.toContain('hidden-words');
  });
});

it('refuses a playbook in a play with serial, and `without` that is no list', async () => {
  const { run } = createRepository(`${ansibleVersions[0]}`, {});
  const { code, stdout, stderr } = await run([ansiblePlaybook('site.yml')], [], { serial: 1 });
  expect([code, stdout + stderr]).toEqual([3, expect.stringContaining('set serial in site.yml')]);
  expect(() => ansiblePlaybook('site.yml', JSON.parse('{ "without": "motd" }'))).toThrow('not a list of role names');
});
