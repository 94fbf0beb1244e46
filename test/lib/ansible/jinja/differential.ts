// Renders all templates of some roles with Ansible's template action and with konverge, for this machine.

import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { Float, JinjaText } from '../../../../lib/ansible/jinja/data.ts';
import { KonvergeError } from '../../../../lib/core/errors.ts';
import { reveal } from '../../../../lib/core/secret.ts';
import { jinja } from '../../../../lib/play/jinja-template.ts';
import { renderSecretTemplate } from '../../../../lib/play/template.ts';
import { listFqdnScripts, recordFqdn } from '../../../../lib/resources/facts/fqdn.ts';
import { factsProbe } from '../../../../lib/resources/facts/probe.ts';
import { runAnsible } from '../../../support/ansible.ts';

export function tempFolder(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-jinja-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

/** A stub for the step that transfers the rendered file, which otherwise starts two Python processes for each. */
const copyStub = `
import shutil
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        shutil.copyfile(self._task.args['src'], self._task.args['dest'])
        return {}
`;

/** Calls the template action for each file, which is several times faster than a loop in the playbook. */
const renderAll = `
from contextlib import suppress
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase, template
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        args = self._task.args
        for i, path in enumerate(args['files']):
            self._task.args = {'src': path, 'dest': args['prefix'] + str(i)}
            action = template.ActionModule(self._task, self._connection, self._play_context, self._loader,
                                           self._templar, self._shared_loader_obj)
            # Since 2.19, a failure is an exception.
            with suppress(AnsibleError):
                action.run(task_vars=task_vars)
        return {}
`;

/** Prints the unevaluated vars of each list of files, with the types that JSON lacks. */
const readVars = `
import json, sys
from ansible.parsing.dataloader import DataLoader
from ansible import template
is_trusted = getattr(template, 'is_trusted_as_template', lambda v: not hasattr(v, '__UNSAFE__'))
options = {'trusted_as_template': True} if hasattr(template, 'is_trusted_as_template') else {}
def tag(v):
    if isinstance(v, dict): return {'dict': [[k, tag(x)] for k, x in v.items()]}
    if isinstance(v, list): return [tag(x) for x in v]
    if isinstance(v, float): return {'float': v}
    if isinstance(v, int) and not isinstance(v, bool): return {'int': str(v)}
    return {'text': v} if isinstance(v, str) and is_trusted(v) else v
load = lambda files: {k: v for f in files for k, v in (DataLoader().load_from_file(f, **options) or {}).items()}
print(json.dumps([tag(load(files)) for files in json.load(sys.stdin)], default=str))
`;

function revive(_: string, value: { dict?: [unknown, unknown][]; float?: number; int?: string; text?: string } | null) {
  if (value?.dict !== undefined) return new Map(value.dict);
  if (value?.float !== undefined) return new Float(value.float);
  if (value?.int !== undefined) return BigInt(value.int);
  return value?.text === undefined ? value : new JinjaText(value.text, 'vars');
}

const filesIn = (folder: string) =>
  (existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [])
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).isFile())
    .toSorted();

const varsFiles = (role: string) =>
  [
    ...filesIn(join(role, 'defaults')),
    ...['vars/main.yml', 'vars/main.yaml', 'vars/Debian.yml', 'vars/Debian-12.yml'].map((name) => join(role, name)),
  ].filter((path) => existsSync(path));

async function renderWithAnsible(roles: readonly string[], version: string) {
  const plays = roles.map((role, i) => ({
    hosts: 'all',
    gather_facts: i === 0,
    gather_subset: ['!all', 'hardware', 'network', 'virtual'],
    vars_files: varsFiles(role),
    roles: [basename(role)],
  }));
  const tasks = roles.map((role, i) => {
    const task = { render_all: { files: filesIn(join(role, 'templates')), prefix: `{{ playbook_dir }}/${i}-` } };
    return [`roles/${basename(role)}/tasks/main.yml`, JSON.stringify([task])];
  });
  const cwd = tempFolder({
    ...Object.fromEntries(tasks),
    'play.yml': JSON.stringify(plays),
    'action_plugins/copy.py': copyStub,
    'action_plugins/render_all.py': renderAll,
    'ansible.cfg': '',
  });
  for (const role of roles) symlinkSync(join(role, 'templates'), join(cwd, `roles/${basename(role)}/templates`));
  await runAnsible(
    'ansible-playbook',
    ['-i', 'localhost,', '-c', 'local', '-e', 'ansible_python_interpreter={{ansible_playbook_python}}', 'play.yml'],
    { cwd, version },
  );
  return (role: number, template: number) => {
    const path = join(cwd, `${role}-${template}`);
    return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
  };
}

/** `ansible` and `konverge` are the outputs, or undefined after an error. */
export async function renderWithBoth(roles: readonly string[], version: string) {
  const expected = await renderWithAnsible(roles, version);
  const vars = JSON.parse(
    await runAnsible('python', ['-c', readVars], { version, input: JSON.stringify(roles.map(varsFiles)) }),
    revive,
  );
  const facts = factsProbe.parse(execFileSync('sh', ['-c', factsProbe.script.text]));
  for (const { text } of listFqdnScripts()) recordFqdn(facts, { code: 0, stdout: execFileSync('sh', ['-c', text]) });
  const host = { name: 'localhost', address: '127.0.0.1', groups: [], vars: {} };
  return roles.flatMap((role, i) =>
    filesIn(join(role, 'templates')).map((path, j) => {
      const result = { path, ansible: expected(i, j), konverge: undefined, error: undefined };
      try {
        const data = jinja(Object.fromEntries(vars[i]), { ansibleVersion: version });
        return { ...result, konverge: reveal(renderSecretTemplate(role, path, data, { host, facts })) };
      } catch (error) {
        if (error instanceof KonvergeError && error.message.includes(path)) return { ...result, error: error.message };
        throw error;
      }
    }),
  );
}

/** Output for a template that Ansible rejects is a difference too. */
export const differs = ({ ansible, konverge }: { ansible: string | undefined; konverge: string | undefined }) =>
  konverge !== undefined && konverge !== ansible;
