// Writes the playbook, inventory and vars of one step.

import { writeFileSync } from 'node:fs';
import { errorMessage, refused } from '../../core/errors.ts';
import { revealAll } from '../../core/objects.ts';
import type { Batch } from '../../engine/batch-step.ts';
import type { LoadedInventory } from '../../inventory/index.ts';
import { toPlainValue } from '../../inventory/tree.ts';
import type { Host } from '../../inventory/types.ts';
import type { ProgramInput, Workspace } from './program.ts';

/** Returns the keywords of the play that runs a step with these tags. */
export type BuildPlay = (tags: readonly string[]) => object;

export function writeInput(workspace: Workspace, batch: Batch, buildPlay: BuildPlay): ProgramInput {
  const { run, invocation, members, forks, tags } = batch;
  const { inventory, diff, selection } = invocation;
  const { source, overrides } = inventory;
  const write = (name: string, data: unknown): string => workspace.write(`${name}.json`, toJson(data));
  const varsFiles = new Map(members.map(({ host, vars }, i) => [host.name, write(`vars-${i}`, vars)]));
  const inventories = [...(source?.paths ?? []), write('inventory', buildInventory(inventory, varsFiles))];
  writePlaybook(workspace.playbook, {
    hosts: [...varsFiles.keys()],
    connection: 'konverge',
    // Ansible also loads this for a delegate.
    vars_files: [`{{ konverge_vars_file | default(${JSON.stringify(write('vars', {}))}) }}`],
    ...buildPlay(tags),
  });
  const args = [
    ...inventories.map((path) => `--inventory=${path}`),
    ...(source && overrides ? [`--extra-vars=@${write('extra', toPlainValue(overrides))}`] : []),
    `--forks=${Math.min(forks, members.length)}`,
    ...(run.check ? ['--check'] : []),
    ...(diff ? ['--diff'] : []),
    ...selection.tags.map((tag) => `--tags=${tag}`),
    ...selection.skipTags.map((tag) => `--skip-tags=${tag}`),
  ];
  // Ansible would misread konverge's own group_vars, which are merged and may be encrypted with age.
  return { args, env: source === undefined ? { ANSIBLE_VARS_ENABLED: '' } : {} };
}

/** Ansible reads the groups and vars of its own inventory itself. */
function buildInventory({ hosts, groups, source }: LoadedInventory, varsFiles: ReadonlyMap<string, string>): object {
  const isNative = source === undefined;
  const entries = hosts.map((host) => [
    host.name,
    Object.assign({}, isNative ? host.vars : {}, connectionVars(host), {
      konverge_vars_file: varsFiles.get(host.name),
    }),
  ]);
  const children = (isNative ? [...groups] : []).map(([group, names]) => [
    group,
    { hosts: Object.fromEntries(names.map((name) => [name, null])) },
  ]);
  return { all: { hosts: Object.fromEntries(entries), children: Object.fromEntries(children) } };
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
      fix: 'make that directory writable',
    });
  }
}
