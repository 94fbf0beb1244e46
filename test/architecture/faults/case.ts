// What a case of the test of all faults can use. Each `*.cases.ts` in this folder exports `cases`.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { type AnyResource, play, playbook, type Step, tasks } from '../../../lib/index.ts';
import { runInProcess } from '../../support/in-process.ts';

/**
 * Causes one fault, and rejects with its error. It must resolve once the fault is accepted. The settings of the project
 * in `folder` apply, also to `planRole`, `fakeHosts` and `sandboxHost`.
 */
export type FaultCase = (folder: string) => Promise<unknown>;

export type FaultCases = Readonly<Record<string, FaultCase>>;

export const ensuring = (build: () => readonly AnyResource[]): Step => tasks('test', ({ ensure }) => ensure(build()));

export function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.looseObject({ motd: z.string().optional() })),
  hosts: { here: { address: '127.0.0.1', local: true } },
  groups: {},
});`;

interface Validation {
  readonly files?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  readonly steps?: readonly Step[];
}

/** Runs the CLI with `--validate`. The file site.ts is only compiled. */
export async function validate(folder: string, { files, args = [], steps }: Validation): Promise<void> {
  writeFiles(folder, { 'hosts.ts': inventory, 'site.ts': '', 'group_vars/all.yaml': '{}\n', ...files });
  const book = playbook('site', ({ all }) => [play('Test', all, steps ?? [tasks('test', async () => undefined)])]);
  const invocation = { folder, file: join(folder, 'site.ts'), args: ['--validate', ...args] };
  const { code, stderr } = await runInProcess(playbookCommand(book), invocation);
  if (code !== 0) throw new Error(stderr);
}
