import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ansiblePlaybook, ansibleRole } from '../../../../entries/ansible.ts';
import { defineRole, tasks } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { users } from '../../../support/sshd.ts';
import { log, useRepositories } from './repository.ts';

const createRepository = useRepositories();
const oldest = `${ansibleVersions[0]}`;

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it('names the play, role, item, command and exit code of a failure, and shows ignored ones', async () => {
    const { run } = createRepository(version, {
      'site.yml': '- { name: Shop, hosts: h1, roles: [fruit] }',
      'roles/fruit/tasks/main.yml': `
- { name: optional, raw: "echo no such thing; exit 4", ignore_errors: true }
- { name: hidden, raw: "exit 1 # {{ item }}", loop: [private-item], no_log: true, ignore_errors: true }
- name: compare
  command: test {{ item.name }} = apple
  loop: [name: apple, { name: berry, key: private-key }, name: wild cherry]
  loop_control: { label: "{{ item.name }}" }`,
    });
    const { of, notes, stdout } = await run([ansiblePlaybook('site.yml')]);
    const failure = JSON.stringify(of('host-failed'));
    expect(failure).toMatch(/play 'Shop', role fruit, item berry: .* \(exit 1\)\\n {2}also failed: item wild cherry/);
    expect(failure).toContain('"test berry = apple"');
    expect(failure).toContain('$ test wild cherry = apple');
    expect(notes('h1')).toEqual([
      expect.stringMatching(
        /^ignored a failure in play 'Shop', role fruit, task 'optional': .*\(exit 4\).*no such thing/,
      ),
      expect.stringContaining("task 'hidden'"),
    ]);
    expect(stdout).not.toContain('private-');
  });

  it('reports, before it connects, the tags that a role which is left out has and its port lacks', async () => {
    const { run } = createRepository(version, {
      'site.yml': `
- { hosts: h1, tags: site, roles: [{ role: web_conf, tags: [config, carried] }, { role: kept, tags: other }] }
- { hosts: h1, tasks: [include_role: { name: late, apply: { tags: applied } }] }`,
      'roles/web_conf/tasks/main.yml': '- { include_tasks: more.yml, tags: always }',
      'roles/web_conf/tasks/more.yml': `- ${log('more', 'tags: slow')}`,
      'roles/kept/tasks/main.yml': `- ${log('kept')}`,
      'roles/late/tasks/main.yml': `- ${log('late')}`,
    });
    const steps = [
      tasks('web-conf', async () => {}, { tags: ['carried'] }),
      tasks('late', async () => {}, { tags: ['site', 'config'] }),
      ansiblePlaybook('site.yml', { without: ['web_conf', 'late'] }),
    ];
    const flags = ['--tags=site,config,carried,other,applied', '--skip-tags=slow'];
    const { code, stdout, stderr } = await run(steps, flags);
    const reported = new Set((stdout + stderr).match(/\w+ (?:selects|skips) tasks of the role \w+/g));
    expect([code, ...reported]).toEqual([
      3,
      ...['site selects', 'config selects', 'always selects', 'slow skips'].map(
        (text) => `${text} tasks of the role web_conf`,
      ),
      'applied selects tasks of the role late',
    ]);
  });
});

it("runs a playbook under two names of one machine, and its become tasks in the login's home", async () => {
  const { run, runOriginal, takeLog, write, folder } = createRepository(oldest, {
    'site.yml': `- { hosts: "h1,alias", tasks: [${log('$PWD $(id -un)', 'become: true')}] }`,
  });
  const inventory = readFileSync(`${folder}/inventory`, 'utf8');
  write('inventory', inventory.replace(/^h1 (.*)$/m, '$&\nalias $1'));
  const expected = await runOriginal('site.yml');
  expect(expected).toEqual(['alias', 'h1'].map((name) => `${name} /home/${users.trusted} root`));
  const { errors } = await run([ansiblePlaybook('site.yml')]);
  expect([errors, ...takeLog()]).toEqual([{}, ...expected]);
});

it('gives a role the declared type of an -e var and the system PATH, and reports an undeclared false', async () => {
  const { run, takeLog } = createRepository(oldest, {
    'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
const vars = groupVars('group_vars', z.strictObject({ wipe: z.boolean(), size: z.number(), label: z.string() }));
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, groups: {}, vars });`,
    'roles/app/tasks/main.yml': `[${log('wiped', 'when: wipe')}, ${log('{{ size + 1 }} {{ label + other }} $PATH', 'become: false')}, ${log('$PWD')}]`,
  });
  const vars = ['wipe=false', 'size=1', 'label=v', 'other=false'].flatMap((text) => ['-e', text]);
  const { code, stdout: output, stderr } = await run([ansibleRole('app')], ['--limit=h1', ...vars]);
  const reported = new Set((output + stderr).match(/-e \w+=false gives/g));
  expect([code, ...reported, ...takeLog()]).toEqual([3, '-e other=false gives']);

  const { errors } = await run([ansibleRole('app')], ['--limit=h1', ...vars.slice(0, -1), 'other=text']);
  expect([errors, ...takeLog()]).toEqual([
    {},
    'h1 2 vtext /usr/bin:/bin:/opt/login:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin',
    'h1 /root',
  ]);
});

it('an undeclared false is no fault for a playbook, which gets it as Ansible does', async () => {
  const { run, runOriginal, takeLog } = createRepository(oldest, {
    'site.yml': `- { hosts: h1, tasks: [${log('{{ wipe is string }}')}] }`,
  });
  const expected = await runOriginal('site.yml', '-e', 'wipe=false');
  const { code } = await run([ansiblePlaybook('site.yml')], ['-e', 'wipe=false']);
  expect([code, expected, takeLog()]).toEqual([0, ['h1 True'], expected]);
});

it('tags that cannot be compared with those of a port are only a note', async () => {
  const { run } = createRepository(oldest, {
    'site.yml': '- { hosts: h1, roles: [{ role: web, tags: config }] }',
    'roles/web/tasks/main.yml': '- [not, a, task',
  });
  const steps = [tasks('web', async () => {}, { tags: ['config'] }), ansiblePlaybook('site.yml', { without: ['web'] })];
  const { code, stdout, stderr } = await run(steps, ['--validate', '--tags=config']);
  expect([code, stdout + stderr]).toEqual([0, expect.stringContaining('were not compared')]);
});

it('selects the same tasks of a port as Ansible does of its role', async () => {
  const tagsOf = { plain: [], conf: ['a', 'b'], check: ['always'], wipe: ['never', 'c'] } as const;
  const entries = Object.entries(tagsOf);
  const { run, runOriginal } = createRepository(oldest, {
    'site.yml': '- { hosts: h1, roles: [{ role: app, tags: outer }] }',
    'roles/app/tasks/main.yml': `[${entries.map(([name, tags]) => log(name, `tags: [${tags.join()}]`)).join()}]`,
  });
  const port = defineRole({
    name: 'app',
    taskTags: ['a', 'b', 'c', 'always', 'never'],
    async run({ isSelected, note }) {
      for (const [name, tags] of entries) if (isSelected(...tags)) note(`h1 ${name}`);
    },
  });
  for (const flags of [['--tags=a,c'], ['--tags=outer', '--skip-tags=b,always']])
    expect((await run([port().tagged('outer')], ['--limit=h1', ...flags])).notes('h1')).toEqual(
      await runOriginal('site.yml', ...flags),
    );
  expect((await run([port()], ['--limit=h1', '--tags=app'])).notes('h1')).toEqual(['h1 plain', 'h1 conf', 'h1 check']);
});
