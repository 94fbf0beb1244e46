// Finds the tags of a run that Ansible gives to a role which is left out, and that the role's port lacks.

import { errorMessage } from '../../core/errors.ts';
import { fault, reportFault } from '../../core/faults.ts';
import { warn } from '../../core/warning.ts';
import type { Validation } from '../../engine/batch-step.ts';
import type { RoleOutline } from './events.ts';
import { readOutline } from './outline.ts';
import { listTaskTags, readRoleTasks } from './role-tasks.ts';

/** Returns the name that the port of a role has: `ntp` for `geerlingguy.ntp`, and `web-app` for `roles/web_app`. */
export const toPortName = (role: string): string =>
  (role.split(/[./]/).findLast(Boolean) ?? role).toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');

/** Starts Ansible only for a run with `--tags` or `--skip-tags`. */
export async function checkPortedTags(playbook: string, without: readonly string[], run: Validation): Promise<void> {
  if (without.length === 0 || run.selection.tags.length + run.selection.skipTags.length === 0) return;
  try {
    const { roles } = await readOutline(playbook, run, { without, outline: { roles: without, withContents: false } });
    for (const role of roles) compareTags(playbook, role, run);
  } catch (error) {
    // The step reports why, if it cannot run either.
    warn(`the tags of the roles that ${playbook} leaves out were not compared: ${errorMessage(error)}`, 'ported-tag');
  }
}

function compareTags(playbook: string, { name, path, uses }: RoleOutline, { plays, selection }: Validation): void {
  const steps = plays.flatMap(({ options, steps: all }) =>
    all
      .filter(({ acceptsAnyTag }) => acceptsAnyTag !== true)
      .map(({ role, tags, taskTags = [] }) => ({ role, own: [...(options.tags ?? []), ...tags], taskTags })),
  );
  const named = steps.filter(({ role }) => toPortName(role) === toPortName(name));
  // A port with another name can be any step.
  const ports = named.length > 0 ? named : steps;
  const carried = new Set(ports.flatMap(({ own, taskTags }) => [...own, ...taskTags]));
  const original = new Set([...uses.flatMap(({ tags }) => tags), ...listTaskTags(readRoleTasks(path))]);
  const isMissing = (tag: string): boolean => original.has(tag) && !carried.has(tag);
  const port = named[0] === undefined ? 'its port' : `its port ${named[0].role}`;
  const report = (flag: string, tag: string): void =>
    reportFault(
      fault('ported-tag', {
        message: `${flag} tasks of the role ${name}, which ${playbook} leaves out, but not ${port}`,
        fix: `add .tagged('${tag}') to the port's step, or for some of its tasks, list the tag in its taskTags`,
      }),
    );
  const alwaysRuns = named.some(({ own }) => own.includes('always'));
  if (!alwaysRuns) for (const tag of selection.tags.filter(isMissing)) report(`--tags ${tag} selects`, tag);
  if (named.length > 0 && selection.tags.length > 0 && isMissing('always')) report('the tag always selects', 'always');
  if (ports.length > 0) for (const tag of selection.skipTags.filter(isMissing)) report(`--skip-tags ${tag} skips`, tag);
}
