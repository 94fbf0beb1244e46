import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import { playbookCommand } from '../../lib/cli/main.ts';
import { HostSession } from '../../lib/connection/host-session.ts';
import type { Playbook } from '../../lib/play/play.ts';
import { type CommandOutput, runInProcess } from './in-process.ts';
import { installIn } from './install-package.ts';

const inventory = (names: readonly string[]): string => `import { defineInventory, groupVars, z } from 'konverge';
const host = (i) => ({ address: '127.0.0.' + (i + 1), local: true, become: { method: 'none' } });
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({})),
  hosts: Object.fromEntries(${JSON.stringify(names)}.map((name, i) => [name, host(i)])),
  groups: {},
});`;

/**
 * Creates a project in the empty `folder`, and returns a function that runs a playbook there, in this process. All hosts
 * are this machine, so their lock is a stub.
 */
export function localProject(
  folder: string,
  hosts: readonly string[],
): (book: Playbook<never>, ...args: readonly string[]) => Promise<CommandOutput> {
  installIn(folder);
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, 'group_vars/all.yaml'), '{}\n');
  writeFileSync(join(folder, 'hosts.ts'), inventory(hosts));
  writeFileSync(join(folder, 'site.ts'), '');
  return async (book, ...args) => {
    const lock = vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue();
    try {
      return await runInProcess(playbookCommand(book), { folder, file: join(folder, 'site.ts'), args });
    } finally {
      lock.mockRestore();
    }
  };
}
