import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { kubernetesHooks } from '../../../../commands/hooks.ts';
import { playbookCommand } from '../../../../lib/cli/main.ts';
import { defineRole, type Playbook, play, tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { runInProcess } from '../../../support/in-process.ts';
import { users } from '../../../support/sshd.ts';
import { log, useRepositories } from '../steps/repository.ts';

type Vars = { readonly a: string; readonly b: string; readonly port: number };

const createRepository = useRepositories();
const [, latest = ''] = ansibleVersions;

const show = defineRole({
  name: 'show',
  vars: z.strictObject({ text: z.string().default('from-the-default') }),
  run: async ({ note }, { text }) => note(`sees ${text}`),
});

const showing =
  (select: (vars: Vars) => string): Playbook<string, Vars>['build'] =>
  ({ all }) => [play('test', all, [show.for(({ vars }) => ({ text: select(vars) }))])];

/** Each host has the local fact `ansible_local.id.name`, which a script supplies that logs its calls. */
function createProject(version: string, files: Record<string, string>, settings = '') {
  const project = createRepository(version, {
    'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
const text = z.string().default('from-the-schema');
const vars = groupVars('group_vars', z.strictObject({ a: text, b: text, port: z.number().default(1) }));
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, playbook: 'site.yml', ansibleVersion: '${version}', groups: {}, vars });`,
    'ansible.cfg': `[defaults]\ninventory = inventory\nremote_user = ${users.trusted}\n${settings}`,
    'site.yml': `- { hosts: all, gather_facts: true, gather_subset: [min], fact_path: OUT/facts, tasks: [] }`,
    ...files,
  });
  for (const [i, { port }] of project.servers.entries()) project.write(`out/${port}`, `h${i + 1}`);
  const script = 'out/facts/id.fact';
  project.write(
    script,
    `#!/bin/sh\nn=$(cat OUT/\${SSH_CONNECTION##* })\necho "$n" >>OUT/log\necho "{\\"name\\": \\"of-$n\\"}"`,
  );
  chmodSync(join(project.folder, script), 0o755);
  return {
    ...project,
    run: async (build: Playbook<string, Vars>['build'], ...args: string[]) => {
      const command = playbookCommand({ name: 'site', build }, kubernetesHooks);
      const { folder } = project;
      const { code, stdout, stderr } = await runInProcess(command, { folder, file: join(folder, 'site.ts'), args });
      const events = args.includes('--json')
        ? stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []))
        : [];
      const seen = events.flatMap(({ type, host, text }) =>
        type === 'note' && text.startsWith('sees ') ? `${host} ${text.slice(5)}` : [],
      );
      const errors = events.flatMap(({ type, host, error }) => (type === 'host-failed' ? [[host, error.message]] : []));
      return { code, text: stdout + stderr, seen: seen.toSorted(), errors: Object.fromEntries(errors) };
    },
  };
}

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it('a role gets the facts of its own and other hosts, which are gathered once and only where they are needed', async () => {
    const { run, takeLog, folder } = createProject(version, {
      'group_vars/web': `own: "{{ ansible_facts.ansible_local.id.name }}"\nnested: { own: "{{ own }}" }`,
      'host_vars/h1': `
a: "{% for h in groups.web %}{{ hostvars[h].ansible_local.id.name }},{{ hostvars[h].nested.own }};{% endfor %}"
b: "{{ lookup('pipe', 'echo x' ~ ansible_hostname | default('') ~ ' >>calls; echo y') }}{{ ansible_absent | default('n') }}"`,
    });
    const result = await run(
      showing(({ a, b }) => `${a.replaceAll('of-', '')} ${b}`),
      '--json',
      '--limit=h1',
    );
    expect(result).toMatchObject({ code: 0, seen: ['h1 h1,h1;h2,h2; yn'] });
    expect(result.text).toContain('the vars need: h1, h2\n');
    expect(takeLog()).toEqual(['h1', 'h2']);
    expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe(`x${hostname().split('.')[0]}\n`);
  });
});

it("gathers as the user of Ansible's play, also with --check", async () => {
  const { run, runOriginal } = createProject(latest, {
    'group_vars/web': 'a: "{{ ansible_env.HOME }}:{{ ansible_user_id }}"',
    'site.yml': ['h1, become: yes', 'h2']
      .map(
        (keywords) => `- { hosts: ${keywords}, gather_facts: true, gather_subset: [min], tasks: [${log('{{ a }}')}] }`,
      )
      .join('\n'),
  });
  const expected = await runOriginal('site.yml');
  expect(expected).toEqual(['h1 /root:root', `h2 /home/${users.trusted}:${users.trusted}`]);
  expect(
    await run(
      showing(({ a }) => a),
      '--json',
      '--check',
      '--strict',
      '--limit=web',
    ),
  ).toMatchObject({ seen: expected });
});

it('an unreachable host fails, and so does one that needs its facts, while the others run', async () => {
  const { run } = createProject(latest, {
    'group_vars/all': `a: "{{ ansible_local.id.name | default('wrong') }}"\nb: "{{ ansible_absent.address }}"`,
    'host_vars/h2': `a: "{{ hostvars.off.ansible_fqdn | default('wrong') }}"`,
  });
  const step = tasks<Vars>('show', async ({ note }, { a }) => note(`sees ${a}`), { when: ({ vars }) => vars.a !== '' });
  const { code, seen, errors } = await run(({ all }) => [play('test', all, [step])], '--json');
  expect([code, seen, Object.keys(errors).toSorted()]).toEqual([4, ['h1 of-h1'], ['h2', 'off']]);
  expect(errors.h2).toContain('the var a of h2 needs the facts of off, which could not be gathered');
});

it('the playbook reads the var of a host outside --limit, and a second run uses the fact cache', async () => {
  const cache = 'fact_caching = jsonfile\nfact_caching_connection = cache';
  const { run, takeLog, folder } = createProject(latest, { 'host_vars/h2': 'a: "{{ ansible_local.id.name }}"' }, cache);
  const build: Playbook<string, Vars>['build'] = ({ all }) => [
    play('test', all, [show({ text: all.hosts[1]?.vars.a })]),
  ];
  for (const gathered of [['h2'], []]) {
    expect(await run(build, '--json', '--limit=h1')).toMatchObject({ code: 0, seen: ['h1 of-h2'] });
    expect(takeLog()).toEqual(gathered);
  }
  expect(readdirSync(join(folder, 'cache'))).toHaveLength(1);
  const listing = await run(build, '--list-tasks');
  expect(listing).toMatchObject({
    code: 3,
    text: expect.stringContaining('cannot be listed, because the var a of h2'),
  });
});

it('a value that the facts make invalid stops the run before any change', async () => {
  const { run } = createProject(latest, { 'host_vars/h1': 'port: "{{ ansible_local.id.name }}"' });
  const { code, text } = await run(
    showing(({ a }) => a),
    '--limit=h1',
  );
  expect(code).toBe(3);
  expect(text).toMatch(/no host was changed:\n.*host_vars\/h1:1:1 +port: /);
});

it('offline commands and faults in other vars contact no host', async () => {
  const { run, takeLog, write } = createProject(latest, {
    'group_vars/web': 'a: "{{ ansible_env.HOME }}"',
    'site.yml': '[{ hosts: h1, become: true }, { hosts: web }]',
  });
  const build = showing(({ a }) => a);
  expect(await run(build, '--validate')).toMatchObject({
    code: 3,
    text: expect.stringMatching(/a: uses the fact env, which depends on the become.* \(h1\) \[ambiguous-var\]/),
  });

  write('package.json', JSON.stringify({ type: 'module', konverge: { accept: ['ambiguous-var'] } }));
  const validated = await run(build, '--validate');
  expect(validated.code).toBe(0);
  expect(validated.text).toContain('not checked without the facts of the hosts: the vars a (h1, h2)');
  expect((await run(build, '--show-vars=h1')).text).toMatch(/^a: \(needs facts\) +# group_vars\/web:1:1$/m);
  const invalid = await run(build, '-e', 'port=x');
  expect(invalid).toMatchObject({ code: 3, text: expect.stringContaining('nothing was contacted') });
  expect([validated.text + invalid.text, takeLog()]).toEqual([expect.not.stringContaining('Ansible gathers'), []]);
});
