import { refuseLegacyApply } from '../compat/apply-signature.ts';
import { asKonvergeError, badInput } from '../core/errors.ts';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { HostView } from '../inventory/types.ts';
import type { Context, HostHandle, PreparedStep, Step } from '../play/role.ts';
import { templatesOf } from '../play/template.ts';
import type { AnyResource, Outcome, Outcomes } from '../resources/contract.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { captureCaller } from './caller.ts';
import { underWayIn } from './guards.ts';
import { twinGuard } from './twins.ts';

/** What a role would do first, on a host with these facts, as far as that can be told without the host. */
export interface OfflineRun {
  readonly resources: readonly AnyResource[];
  readonly notes: readonly string[];
  /** false = the role never looked at the facts: it does the same on every system */
  readonly byFacts: boolean;
  /** false = it never looked at which host it is on */
  readonly byHost: boolean;
}

/**
 * Runs the role with nothing behind `ensure`, once for each OS family that makes a difference to it, up to the first thing that only a real host can
 * answer. Finds templates that do not render and resources that cannot be made. @throws BadInput, or what the role threw
 * @returns whether that holds for every host with the same vars
 */
export async function validateOffline(
  prepared: PreparedStep,
  step: Pick<Step, 'dir'>,
  host: HostView,
  inventory: readonly HostView[],
): Promise<boolean> {
  let isForAll = true;
  for (const facts of [assumedFacts('debian', host), assumedFacts('rhel', host)]) {
    try {
      const { byFacts, byHost } = await runOffline(facts, prepared, step.dir, host, inventory);
      isForAll &&= !byHost;
      if (!byFacts) break;
    } catch (error) {
      // A refusal depends on the facts, and these are only assumed.
      if (asKonvergeError(error).code !== 'Refused') throw error;
      isForAll = false;
    }
  }
  return isForAll;
}

// One for all: V8 takes longer to note where an error was made than a small role takes to run.
const over = new Error('the rehearsal ends here');

/** The resources that a role would ensure on a host of these facts. */
export async function runOffline(
  facts: Facts,
  prepared: PreparedStep,
  dir: string | undefined,
  host: HostView,
  inventory: readonly HostView[],
): Promise<OfflineRun> {
  const resources: AnyResource[] = [];
  const notes: string[] = [];
  const { ensure, ended } = ensureInto(resources, host);
  const looked = new Set<PropertyKey>();
  const context: Context = {
    host,
    facts: watched(facts, looked),
    ensure,
    read: () => Promise.reject(over),
    check: true,
    inventory,
    failedHosts: new Set(),
    on: () => Promise.reject(over),
    factsOfAll: () => Promise.reject(over),
    ...templatesOf(dir),
    note: (text) => notes.push(text),
  };
  try {
    await inTime(prepared.run(watched(context, looked)));
    await ended();
  } catch (error) {
    if (error !== over) throw error;
  }
  return { resources, notes, byFacts: looked.has('facts'), byHost: ofOneHost.some((name) => looked.has(name)) };
}

/** What differs from host to host, in a context and in `assumedFacts`. */
const ofOneHost: readonly (keyof Context | keyof Facts)[] = ['host', 'hostname', 'interfaces'];

const watched = <T extends object>(whole: T, looked: Set<PropertyKey>): T =>
  new Proxy(whole, {
    get(target, name) {
      looked.add(name);
      return Reflect.get(target, name);
    },
  });

/** An `ensure` that only notes what is wished. `ended` @throws Unexpected when one of its calls was not awaited */
function ensureInto(
  resources: AnyResource[],
  host: HostView,
): { readonly ensure: HostHandle['ensure']; readonly ended: () => Promise<void> } {
  const underWay = underWayIn();
  const refuseTwins = twinGuard();
  function ensure<const Rs extends readonly AnyResource[]>(...wished: Rs): Promise<Outcomes<Rs>>;
  function ensure(...wished: readonly AnyResource[]): Promise<readonly Outcome<unknown>[]> {
    const by = captureCaller(ensure);
    return underWay.track({ kind: 'ensure', host: host.name, by }, async () => {
      refuseTwins(wished);
      for (const resource of wished) refuseLegacyApply(resource);
      resources.push(...wished);
      // As a real one it takes its time, so that a missing await shows.
      await yieldToEventLoop();
      return wished.map(() => ({ status: 'would-change', out: undefined }));
    });
  }
  return { ensure, ended: () => underWay.ended() };
}

/** No host is asked anything here, so a role that takes long waits for something that has no place in a role. */
async function inTime(rehearsed: Promise<void>, seconds = 10): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(endless(seconds)), seconds * 1000);
  });
  await Promise.race([rehearsed, late]).finally(() => clearTimeout(timer));
}

const endless = (seconds: number): Error =>
  badInput(`the role had not ended after ${seconds} s, and nothing on a host was waited for`, {
    fix: 'a role waits for nothing but ensure, read and on: see what it awaits, and its loops',
  });

/** Facts of an ordinary machine of this family. */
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
