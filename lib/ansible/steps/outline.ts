// Asks Ansible how a playbook uses some roles. Ansible only loads the playbook, and contacts no host.

import { badInput } from '../../core/errors.ts';
import type { RoleOutline } from './events.ts';
import { type Context, getWorkingDirectory, writeCommonInput } from './input.ts';
import { createWorkspace, type HookSettings, runProgram } from './program.ts';

/** Returns the roles that Ansible finds, and its message for each other one. @throws BadInput if it cannot load the playbook */
export async function readOutline(
  playbook: string,
  context: Pick<Context, 'inventory' | 'vars'>,
  hooks: Required<Pick<HookSettings, 'outline' | 'without'>>,
): Promise<{ readonly roles: readonly RoleOutline[]; readonly problems: readonly string[] }> {
  const cwd = getWorkingDirectory(context.inventory);
  const workspace = createWorkspace(cwd);
  const roles: RoleOutline[] = [];
  const problems: string[] = [];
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
      },
    });
    if (roles.length + problems.length > 0) return { roles, problems };
    throw badInput(`Ansible cannot load ${playbook}`, { said: stderr.trim(), fix: 'correct the error in the output' });
  } finally {
    workspace.remove();
  }
}
