import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { type Hooks, noHooks } from '../../../../lib/cli/hooks.ts';
import { run } from '../../../../lib/cli/run.ts';
import type { RunOptions } from '../../../../lib/cli/run-options.ts';
import { HostSession } from '../../../../lib/connection/host-session.ts';
import {
  command,
  defineInventory,
  type Ensurable,
  file,
  groupVars,
  play,
  playbook,
  type Step,
  sh,
  tasks,
  z,
} from '../../../../lib/index.ts';
import { currentOwner, sessionOn, tempDir } from '../../../support/resource-harness.ts';

export const role = (name: string, ...resources: readonly Ensurable[]): Step =>
  tasks(name, ({ ensure }) => ensure(resources));
export const bookOf = (steps: readonly Step[], name = 'site') =>
  playbook(name, ({ all }) => [play('Test', all, steps)]);
export const failure = () => command('fail', { unless: sh`false`, run: sh`false` });

/** Every host is this machine. Its session is a stub without a lock, which keeps konverge's state in a temporary folder. */
export async function createMachine() {
  const [folder, state] = [await tempDir(), await tempDir()];
  const session = sessionOn('dash', { env: { KONVERGE_USER_STATE: state } });
  vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue();
  const trips = vi.spyOn(HostSession.prototype, 'run').mockImplementation((...args) => session.run(...args));
  onTestFinished(() => void vi.restoreAllMocks());
  const path = (name: string) => join(folder, name);
  return {
    trips,
    records: join(state, 'records/playbooks'),
    path,
    file: (name: string) => file(path(name), { content: 'private text', ...currentOwner }),
  };
}

export function writeSettings(project: string, id: string | null, accept: readonly string[] = [], name?: string): void {
  const konverge = { id: id ?? undefined, accept };
  writeFileSync(join(project, 'package.json'), JSON.stringify({ name, type: 'module', konverge }));
}

export async function createProject({
  id = 'shop',
  name: packageName,
  accept = [],
  hosts = ['web1'],
  hooks = noHooks,
}: {
  id?: string | null;
  name?: string;
  accept?: string[];
  hosts?: string[];
  hooks?: Hooks;
} = {}) {
  const project = await tempDir();
  writeSettings(project, id, accept, packageName);
  mkdirSync(join(project, 'group_vars'));
  const entry = (i: number) => ({ address: `127.0.0.${i + 1}`, local: true, become: { method: 'none' } }) as const;
  const inventory = defineInventory({
    vars: groupVars('group_vars', z.strictObject({ port: z.int().default(80) })),
    hosts: Object.fromEntries(hosts.map((name, i) => [name, entry(i)])),
    groups: {},
  });
  return async (book: Step[] | Parameters<typeof run>[0], options: Partial<RunOptions> = {}) => {
    const result = await run(Array.isArray(book) ? bookOf(book) : book, { project, inventory, ...options }, hooks);
    if (result.error !== undefined) throw new Error(result.error.message);
    return { ...result, names: result.undeclared?.map(({ name }) => name.replace(/.*\//, '')) };
  };
}
