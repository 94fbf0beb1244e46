import { expect } from 'vitest';
import { describeFault } from '../../../lib/core/faults.ts';
import type { AnyResource, Change, Probe } from '../../../lib/resources/contract.ts';
import { getFinalChecks } from '../../../lib/resources/final-checks.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { converge, noPriorChanges, probeOn, runOn, type Shell } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

/** A sandbox with the operations that tests of system resources repeat. */
export interface Machine extends Sandbox {
  /** Runs a script that must succeed, and returns its trimmed output. */
  sh(script: Script): Promise<string>;
  /** Applies a resource, and returns its changes as text. The engine checks that nothing differs afterwards. */
  ensure(resource: AnyResource, env?: Readonly<Record<string, string>>): Promise<readonly string[]>;
  /** Returns the changes that `--check` lists. */
  check(resource: AnyResource): Promise<readonly string[]>;
  /** Applies a resource, and returns its notes. */
  notes(resource: AnyResource): Promise<readonly string[]>;
  /** Applies a resource, and returns the faults that would fail the host at the end of the run, as `ID: MESSAGE`. */
  finalFaults(resource: AnyResource): Promise<readonly string[]>;
  /** Applies a resource, and returns the faults that its probe shows afterwards, each with its fix. */
  faults(resource: AnyResource): Promise<readonly string[]>;
  read<State>(probe: Probe<State>): Promise<State>;
}

const toText = ({ path, from, to }: Change): string => [path, from, to].filter((part) => part !== undefined).join(' ');

/** The directories that accounts and their programs write to, besides /etc and /var/lib. */
export const accountFolders = ['/home', '/srv', '/var/mail', '/var/log'];

export async function machine(shell: Shell = 'dash', given?: Sandbox): Promise<Machine> {
  const box = given ?? (await sandbox({ folders: [...accountFolders, '/run'] }));
  const { environment } = box;
  return {
    ...box,
    async sh(script) {
      const { code, stdout, stderr } = await runOn('dash', sh`set -e; ${script}`, environment);
      if (code !== 0) throw new Error(`exit ${code}: ${script.text}\n${stderr.toString()}`);
      return stdout.toString().trim();
    },
    ensure: async (resource, env) =>
      (await converge(shell, resource, { ...environment, env: { ...environment.env, ...env } })).map(toText),
    check: async (resource) => resource.diff(await probeOn(shell, resource, environment), noPriorChanges).map(toText),
    async notes(resource) {
      const notes: string[] = [];
      await converge(shell, resource, { ...environment, note: (text) => void notes.push(text) });
      return notes;
    },
    async faults(resource) {
      await converge(shell, resource, environment);
      return (resource.probe.faults?.(await probeOn(shell, resource, environment)) ?? []).map(describeFault);
    },
    async finalFaults(resource) {
      await converge(shell, resource, environment);
      // `converge` runs no final checks, and a later run in this process would.
      getFinalChecks().clear();
      const faults = resource.probe.faults?.(await probeOn(shell, resource, environment)) ?? [];
      return faults.map(({ id, message }) => `${id}: ${message}`);
    },
    async read(probe) {
      const { code, stdout, stderr } = await runOn(shell, probe.script, environment);
      if (code !== 0) throw new Error(stderr.toString());
      return probe.parse(stdout);
    },
  };
}

/**
 * A machine whose new users get uids that no other worker gives out. Sandboxes see each other's processes, and usermod and
 * userdel refuse a user whose uid has one.
 */
export async function machineWithOwnUids(shell: Shell = 'dash'): Promise<Machine> {
  const host = await machine(shell);
  const first = 20_000 + 100 * Number(process.env['VITEST_POOL_ID']);
  await host.sh(sh`sed -i ${`s/^UID_MIN.*/UID_MIN ${first}/`} /etc/login.defs`);
  return host;
}

export const badInput: unknown = expect.objectContaining({ code: 'BadInput' });

/** Expects the resource to fail with `code`, and to leave the output of `observe` as it was. */
export async function expectFailure(
  host: Machine,
  resource: AnyResource,
  code: string,
  observe: Script,
  env?: Readonly<Record<string, string>>,
): Promise<void> {
  const before = await host.sh(observe);
  await expect(host.ensure(resource, env)).rejects.toMatchObject({ code });
  expect(await host.sh(observe)).toBe(before);
}
