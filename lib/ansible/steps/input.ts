// Writes the playbook, inventory and vars of one step.

import { writeFileSync } from 'node:fs';
import { errorMessage, refused } from '../../core/errors.ts';
import { revealAll } from '../../core/objects.ts';
import type { Batch } from '../../engine/batch-step.ts';
import type { Host } from '../../inventory/types.ts';
import type { Workspace } from './program.ts';

/** Returns the keywords of the play that runs a step with these tags. */
export type BuildPlay = (tags: readonly string[]) => object;

/** Writes the files, and returns the arguments of ansible-playbook. */
export function writeInput(workspace: Workspace, batch: Batch, buildPlay: BuildPlay): readonly string[] {
  const { run, invocation, members, forks, tags } = batch;
  const { inventory, diff, selection } = invocation;
  const varsFiles = new Map(
    members.map(({ host, vars }, i) => [host.name, workspace.write(`${i}.json`, toJson(vars))]),
  );
  const hosts = inventory.hosts.map((host) => [
    host.name,
    Object.assign({}, host.vars, connectionVars(host), { konverge_vars_file: varsFiles.get(host.name) }),
  ]);
  const groups = [...inventory.groups].map(([name, names]) => [
    name,
    { hosts: Object.fromEntries(names.map((host) => [host, null])) },
  ]);
  const all = { hosts: Object.fromEntries(hosts), children: Object.fromEntries(groups) };
  writePlaybook(workspace.playbook, {
    hosts: [...varsFiles.keys()],
    connection: 'konverge',
    vars_files: [`{{ konverge_vars_file | default(${JSON.stringify(workspace.write('none.json', '{}'))}) }}`],
    ...buildPlay(tags),
  });
  return [
    `--inventory=${workspace.write('inventory.json', toJson({ all }))}`,
    `--forks=${Math.min(forks, members.length)}`,
    ...(run.check ? ['--check'] : []),
    ...(diff ? ['--diff'] : []),
    ...selection.tags.map((tag) => `--tags=${tag}`),
    ...selection.skipTags.map((tag) => `--skip-tags=${tag}`),
  ];
}

/** Ansible does not log in with these, but roles and `synchronize` read them. */
function connectionVars({ name, address, ssh, become: { method } }: Host): object {
  return {
    konverge_host: name,
    ansible_host: ssh.host ?? address,
    ansible_port: ssh.port,
    ansible_user: ssh.user,
    ansible_ssh_private_key_file: ssh.identity,
    ...(method === 'none' ? { ansible_become: false } : {}),
    // This is how root changes to a `become_user` on a host without sudo.
    ...(method === 'doas' || method === 'su' ? { ansible_become_method: 'su', ansible_su_flags: '-s /bin/sh' } : {}),
  };
}

/** Marks text that looks like Jinja, so that Ansible does not evaluate it. */
const toJson = (data: unknown): string =>
  JSON.stringify(revealAll(data), (key, value: unknown) =>
    typeof value === 'string' && key !== '__ansible_unsafe' && /\{[{%#]|^#jinja2:/.test(value)
      ? { __ansible_unsafe: value }
      : value,
  );

function writePlaybook(path: string, play: object): void {
  try {
    writeFileSync(path, JSON.stringify([play]), { mode: 0o600, flag: 'wx' });
  } catch (error) {
    throw refused(`cannot write the temporary playbook: ${errorMessage(error)}`, {
      fix: 'make that directory writable, or set `playbookDir` to the directory of your Ansible playbooks',
    });
  }
}
