// Runs roles without a host, against assumed facts, to find errors before the first connection.

import { yieldToEventLoop } from '../core/async.ts';
import { asKonvergeError, badInput, KonvergeError } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Context, HostHandle, PreparedStep, Step } from '../play/role.ts';
import type { AnyResource, Probe } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';
import { countScripts } from '../script/sh.ts';
import { captureCaller } from './caller.ts';
import { buildContext, createEnsure } from './context.ts';
import { createFailureLog, type FailureLog } from './failures.ts';
import { type CallTracker, createCallTracker, createConflictCheck } from './guards.ts';
import { furthestUse, type ResourceUse } from './resource-use.ts';
import { collectWatches, type Watches } from './watches.ts';

/** What a role declares before its first call that needs a real host. */
export interface OfflineRun {
  readonly resources: readonly AnyResource[];
  readonly notes: readonly string[];
  /** Whether the role read the facts. If not, it behaves the same on every OS. */
  readonly usesFacts: boolean;
  /** Whether the role read anything that identifies the host. */
  readonly usesHost: boolean;
  /** Whether the role reached a call that needs a real host. */
  readonly isPartial: boolean;
  readonly use: ResourceUse;
}

export interface OfflineResult {
  /** Whether the result holds for every host with the same vars. */
  readonly isHostIndependent: boolean;
  readonly isPartial: boolean;
  readonly watches: Watches;
  readonly owns: Readonly<Record<string, string>>;
  readonly use: ResourceUse;
}

/**
 * Runs the role offline, once per OS family if it reads the facts. This finds broken templates and invalid resources.
 * @throws BadInput, or the error that the role threw
 */
export async function validateOffline(
  prepared: PreparedStep,
  step: Pick<Step, 'dir'>,
  host: HostView,
  inventory: readonly HostView[],
): Promise<OfflineResult> {
  let isHostIndependent = true;
  let isPartial = false;
  let watches: Watches = new Map();
  const owns: Record<string, string> = {};
  let use: ResourceUse = 'none';

  const families = ['debian', 'rhel'] as const;
  const errors = new Map<OsFamily, unknown>();
  for (const family of families) {
    try {
      const run = await runOffline(assumedFacts(family, host), prepared, step.dir, host, inventory);
      isHostIndependent &&= !run.usesHost;
      isPartial ||= run.isPartial;
      watches = collectWatches(run.resources, watches);
      for (const resource of run.resources) Object.assign(owns, resource.owns);
      use = furthestUse(use, run.use);
      if (!run.usesFacts) break;
    } catch (error) {
      // A refusal depends on the facts, which are only assumed here.
      if (asKonvergeError(error).code !== 'Refused') errors.set(family, error);
      isHostIndependent = false;
      use = 'ensured';
    }
  }

  for (const [family, error] of errors) throw errors.size === families.length ? error : familyError(error, family);
  return { isHostIndependent, isPartial, watches, owns, use };
}

/** Explains an error that occurs with the assumed facts of one family only, which need not be the host's. */
function familyError(thrown: unknown, family: OsFamily): KonvergeError {
  const { code, message, details, stack } = asKonvergeError(thrown);
  const other = family === 'debian' ? 'rhel' : 'debian';
  const error = new KonvergeError(
    code,
    `${message} (while validating the role for the OS family ${family})`,
    details,
  ).with({
    fix: `${details.fix ?? 'correct the role for that family'}; if the role is only for ${other}, declare families: ['${other}'] in it`,
  });
  if (stack !== undefined) error.stack = stack;
  return error;
}

// A shared instance, because capturing a stack trace takes longer than running a small role.
const needsRealHost = new Error('the offline run ends here');

/** The assumed state may be undefined, as for a path that does not exist. */
const hasAssumedState = <State>(probe: Probe<State>): probe is Probe<State> & { readonly assumed: State } =>
  'assumed' in probe;

/** Collects the resources and notes that a role declares for a host with these facts. */
export async function runOffline(
  facts: Facts,
  prepared: PreparedStep,
  dir: string | undefined,
  host: HostView,
  inventory: readonly HostView[],
): Promise<OfflineRun> {
  const resources: AnyResource[] = [];
  const notes: string[] = [];
  const accessed = new Set<PropertyKey>();
  const calls = createCallTracker();
  const failures = createFailureLog();
  let hasActed = false;
  let isPartial = false;

  // A `catch` of the role takes this for a failure, and may restore a file.
  const stop = (): Promise<never> => {
    hasActed = true;
    isPartial = true;
    failures.record();
    return Promise.reject(needsRealHost);
  };

  const run = { check: true, inventory, failedHosts: new Set<string>() };
  const operations = {
    host,
    facts: trackAccess(facts, accessed),
    ensure: createCollectingEnsure(host.name, calls, failures, (ensured) => {
      hasActed = true;
      resources.push(...ensured);
    }),
    read<State>(probe: Probe<State>) {
      hasActed = true;
      return hasAssumedState(probe) ? Promise.resolve(probe.assumed) : stop();
    },
    on: stop,
    factsOfAll: stop,
    note: (text: string) => notes.push(text),
  };

  const scriptsBefore = countScripts();
  try {
    await withDeadline(prepared.run(trackAccess(buildContext(run, { dir }, operations), accessed)));
    await calls.finish();
  } catch (error) {
    if (error !== needsRealHost) throw error;
  }

  const usesHost = hostSpecificKeys.some((key) => accessed.has(key));
  // A Jinja template reads `os` although the role does not read `facts`.
  const usesFacts = ['facts', 'use', 'os'].some((key) => accessed.has(key));
  const unused = countScripts() > scriptsBefore ? 'built' : 'none';
  return { resources, notes, usesFacts, usesHost, isPartial, use: hasActed ? 'ensured' : unused };
}

/** The keys of the context and of `assumedFacts` whose values differ between hosts. */
const hostSpecificKeys: readonly (keyof Context | keyof Facts)[] = ['host', 'use', 'hostname', 'interfaces'];

/** Returns a view of `object` that adds each key that is read to `accessed`. */
export const trackAccess = <T extends object>(object: T, accessed: Set<PropertyKey>): T =>
  new Proxy(object, {
    get(target, key) {
      accessed.add(key);
      return Reflect.get(target, key);
    },
  });

function createCollectingEnsure(
  host: string,
  calls: CallTracker,
  failures: FailureLog,
  collect: (resources: readonly AnyResource[]) => void,
): HostHandle['ensure'] {
  const assertNoConflicts = createConflictCheck(failures);
  return createEnsure((resources, ensure) =>
    calls.track({ kind: 'ensure', host, caller: captureCaller(ensure) }, async () => {
      assertNoConflicts(resources);
      collect(resources);
      // Settle later, like a real ensure, so that a missing await is detected.
      await yieldToEventLoop();
      return resources.map(() => ({ status: 'would-change', out: undefined }));
    }),
  );
}

/** No host is contacted offline, so a slow role is waiting for something that it should not use. */
async function withDeadline(work: Promise<void>, seconds = 10): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<never>((_, reject) => {
    const fix = 'check the role for endless loops, and await only ensure, read, on and factsOfAll';
    const message = `the role did not finish within ${seconds} s during offline validation`;
    timer = setTimeout(() => reject(badInput(message, { fix })), seconds * 1000);
  });
  await Promise.race([work, deadline]).finally(() => clearTimeout(timer));
}

/** Returns the facts of a typical machine of this OS family. */
export function assumedFacts(family: Facts['os']['family'], host: Pick<HostView, 'name' | 'address'>): Facts {
  return {
    os:
      family === 'rhel'
        ? { family, id: 'rocky', version: '9.3', major: 9, codename: undefined }
        : { family, id: 'debian', version: '12', major: 12, codename: 'bookworm' },
    arch: 'amd64',
    kernel: family === 'rhel' ? '5.14.0' : '6.1.0',
    hostname: host.name,
    machineId: '0'.repeat(32),
    productUuid: undefined,
    cpus: 4,
    memory: 8192,
    interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:01', addresses: [`${host.address}/24`] }],
    routes: [],
    defaultInterface: 'eth0',
    container: undefined,
    systemd: 252,
    selinux: family === 'rhel' ? 'enforcing' : 'absent',
    clockSkew: 0,
  };
}
