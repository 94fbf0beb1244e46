import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ansibleTask } from '../../../../entries/ansible.ts';
import { fakeHosts, host } from '../../../../entries/testing.ts';
import { callsPerProcess } from '../../../../lib/ansible/steps/task-process.ts';
import { directory, file, onChange, secret, sh, tasks, z } from '../../../../lib/index.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { users } from '../../../support/sshd.ts';
import { useRepositories } from './repository.ts';

const createRepository = useRepositories();
const latest = `${ansibleVersions.at(-1)}`;
const h1 = '--limit=h1';

describe.each(ansibleVersions)('ansible-core %s', (version) => {
  it("runs a role's own module once between its resources, and returns its result although nothing changes", async () => {
    const { run, out, read, folder } = createRepository(version, {
      'app/library/count.py': `from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({"path": {}, "text": {}}, supports_check_mode=True)
with open(module.params["path"], "a") as file: file.write(module.params["text"])
module.exit_json(changed=False, answer={"size": 42})`,
    });
    const role = tasks(
      'app',
      async ({ ensure }) => {
        const result = z.object({ answer: z.object({ size: z.number() }) });
        const count = ansibleTask('count', { path: `${out}/d/calls`, text: secret('{{ once }}') }, { result });
        const [, counted] = await ensure(directory(`${out}/d`), count);
        await ensure(file(`${out}/size`, { content: `${counted.out?.answer.size.toFixed()}` }));
      },
      { dir: `${folder}/app`, tags: ['mine'] },
    );
    const { errors, tasks: statuses } = await run([role], [h1, '--tags=mine']);
    expect(errors).toEqual({});
    expect(statuses('h1')).toEqual([`${out}/d: changed`, `count ${out}/d/calls: ok`, `${out}/size: changed`]);
    expect([read('d/calls'), read('size')]).toEqual(['{{ once }}', '42']);
  });

  it('shares one process among calls and hosts, each with its own result, user and environment', async () => {
    const { run, read, folder } = createRepository(version, {
      'callback_plugins/starts.py': `import os
from ansible.plugins.callback import CallbackBase
class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    def v2_playbook_on_start(self, playbook): print(os.getpid(), file=open("OUT/starts", "a"))`,
    });
    const role = tasks('app', async ({ ensure, host: { name }, note }) => {
      const cmd = 'echo "$(id -un):$WORD"';
      const outcomes = await ensure(
        ansibleTask('shell', { cmd }, { name: 'a', environment: { WORD: `{{ ${name} }}` } }),
        ansibleTask('shell', { cmd, chdir: '/' }, { name: 'b', become: false }),
      );
      note(outcomes.map(({ out }) => out?.['stdout']).join(' '));
    });
    const { errors, notes, of } = await run([role], ['--limit=web'], { serial: 1 });
    expect(errors).toEqual({});
    for (const name of ['h1', 'h2']) expect(notes(name)).toEqual([`root:{{ ${name} }} ${users.trusted}:`]);
    expect(of('resource')[1]?.changes).toEqual([{ path: 'run task with cmd, chdir' }]);
    expect(read('starts')).toMatch(/^\d+\n$/);
    await expect.poll(() => existsSync(`/proc/${read('starts').trim()}`)).toBe(false);
    expect(readdirSync(folder).filter((name) => name.startsWith('.konverge-'))).toEqual([]);
  });

  it('fails only the host with an unknown module, and does not print its arguments', async () => {
    const { run } = createRepository(version, {});
    const role = tasks('app', ({ ensure, host: { name } }) =>
      ensure(ansibleTask(name === 'h1' ? 'pnig' : 'ping', { data: 'private-text' })),
    );
    const { errors, tasks: statuses } = await run([role], ['--limit=web', '--forks=1']);
    expect(errors).toEqual({ h1: expect.stringMatching(/resolve.*pnig|pnig was not found/) });
    expect(errors['h1']).not.toContain('private-text');
    expect(statuses('h2')).toEqual(['ping: ok']);
  });
});

it('continues in a new process after the last play of the first', async () => {
  const { run } = createRepository(latest, {});
  const texts = Array.from({ length: callsPerProcess + 1 }, (_, i) => `call ${i}`);
  const role = tasks('app', ({ ensure }) => ensure(texts.map((msg) => ansibleTask('debug', { msg }, { name: msg }))));
  expect((await run([role], [h1])).notes('h1')).toEqual(texts);
});

it.each([
  [{ PGPASSWORD: secret('private-text') }, 'is a secret'],
  [{ 'A B': 'x' }, 'not the name'],
])('refuses the environment %#', (environment, message) => {
  // @ts-expect-error -- a project without the type check can pass a secret
  expect(() => ansibleTask('ping', {}, { environment })).toThrow(message);
});

it('predicts a change and its handler, applies that plan, and then changes nothing', async () => {
  const { run, out, read } = createRepository(latest, { 'out/a': '' });
  const role = tasks('app', async ({ ensure }) => {
    const edit = ansibleTask('lineinfile', { path: `${out}/a`, line: 'x' }, { name: 'edit' });
    await ensure(edit, onChange('reload', { of: [edit], run: sh`echo ran >>${out}/log` }));
  });
  const check = await run([role], [h1, '--check', '--diff', '--out=plan']);
  expect([...check.tasks('h1'), read('a')]).toEqual(['edit: would-change', 'reload: would-change', '']);
  expect(check.of('resource')[0]?.changes[0]).toMatchObject({ text: { before: '', after: 'x\n' } });
  expect((await run([role], ['--plan=plan'])).tasks('h1')).toEqual(['edit: changed', 'reload: changed']);
  expect((await run([role], [h1])).tasks('h1')).toEqual(['edit: ok', 'reload: ok']);
  expect([read('a'), read('log')]).toEqual(['x\n', 'ran\n']);
});

it('runs the handler in the next run if the module has failed after its change', async () => {
  const { run, out } = createRepository(latest, {});
  const role = tasks('app', async ({ ensure }) => {
    const create = ansibleTask('shell', { cmd: `touch ${out}/a; exit 7`, creates: `${out}/a` }, { name: 'create' });
    await ensure(create);
    await ensure(onChange('reload', { of: [create], run: sh`:` }));
  });
  expect((await run([role], [h1])).errors['h1']).toMatch(/\(exit 7\).*ansible create/);
  expect((await run([role], [h1])).tasks('h1')).toEqual(['create: ok', 'reload: changed']);
});

it('lists a module that has no check mode, or that needs an earlier change, as one that may change', async () => {
  const { run, out } = createRepository(latest, {});
  const role = tasks('app', ({ ensure }) =>
    ensure(
      ansibleTask('command', { cmd: `touch ${out}/b` }),
      file(`${out}/a`, { content: '' }),
      ansibleTask('slurp', { path: `${out}/a` }),
    ),
  );
  const { code, of } = await run([role], [h1, '--check']);
  expect([code, existsSync(`${out}/b`)]).toEqual([0, false]);
  expect(of('resource').map(({ changes }) => changes[0]?.dependsOn)).toEqual([
    expect.stringContaining('no check mode'),
    undefined,
    `file ${out}/a`,
  ]);
});

it('fails for a result that does not match its schema, and on test hosts', async () => {
  const { run } = createRepository(latest, {});
  const role = tasks('app', ({ ensure }) =>
    ensure(ansibleTask('ping', {}, { result: z.object({ pong: z.string() }) })),
  );
  expect((await run([role], [h1])).errors['h1']).toContain('does not match `result`: pong');
  await expect(fakeHosts({ hosts: [host('h1', '127.0.0.1')], state: {} }).run(role, 'h1')).rejects.toThrow(
    'test hosts',
  );
});
