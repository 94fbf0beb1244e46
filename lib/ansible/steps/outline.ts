// Asks Ansible how a playbook uses some roles and tags. Ansible only loads the playbook, and contacts no host.

import { badInput } from '../../core/errors.ts';
import type { RoleOutline } from './events.ts';
import { type Context, getWorkingDirectory, writeCommonInput } from './input.ts';
import { createWorkspace, type HookSettings, runProgram } from './program.ts';

interface Outline {
  /** The roles that Ansible finds. */
  readonly roles: readonly RoleOutline[];
  /** Its message for each other role. */
  readonly problems: readonly string[];
  readonly unknownTags: readonly string[];
}

/** @throws BadInput if Ansible cannot load the playbook */
export async function readOutline(
  playbook: string,
  context: Pick<Context, 'inventory' | 'vars'>,
  hooks: Required<Pick<HookSettings, 'outline' | 'without'>>,
): Promise<Outline> {
  const cwd = getWorkingDirectory(context.inventory);
  const workspace = createWorkspace(cwd);
  const roles: RoleOutline[] = [];
  const problems: string[] = [];
  let unknownTags: readonly string[] | undefined;
  try {
    const invocation = { ...context, diff: false, selection: { tags: [], skipTags: [] } };
    const { stderr } = await runProgram(workspace, {
      ...writeCommonInput(workspace, { run: { check: true }, invocation, forks: 1 }),
      playbook,
      hooks,
      cwd,
      signal: new AbortController().signal,
      onEvent(event) {
        if (event.type === 'role') roles.push(event);
        if (event.type === 'role-problem') problems.push(event.message);
        if (event.type === 'unknown-tags') unknownTags = event.tags;
      },
    });
    if (roles.length + problems.length > 0 || unknownTags !== undefined)
      return { roles, problems, unknownTags: unknownTags ?? [] };
    throw badInput(`Ansible cannot load ${playbook}`, { said: stderr.trim(), fix: 'correct the error in the output' });
  } finally {
    workspace.remove();
  }
}
