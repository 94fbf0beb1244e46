import type { Fleet, Opened } from '../engine/fleet.ts';
import { memoryOf } from '../engine/memory.ts';
import { preparePlays } from '../engine/prepare.ts';
import type { Say } from '../engine/say.ts';
import { type Run, runPlays } from '../engine/schedule.ts';
import type { KonvergeError } from '../errors.ts';
import { hostSet } from '../inventory/cluster.ts';
import type { HostView } from '../inventory/types.ts';
import { play } from '../play/play.ts';
import type { Step } from '../play/role.ts';
import { believing } from './believed.ts';
import { hostNamed } from './hosts.ts';
import { type Done, ledger } from './ledger.ts';
import { openTold, type ToldHosts } from './told-hosts.ts';

export interface RunOptions {
  readonly check?: boolean;
  /** hosts that the run has lost before */
  readonly lost?: readonly string[];
}

/** Hosts on which roles are run. What it says itself is of all runs so far, one that failed included. */
export interface World extends Done {
  /** Runs the role on one host, as a playbook would. @throws KonvergeError what the playbook would report */
  run(step: Step, on: string, options?: RunOptions): Promise<Done>;
}

export interface WorldOptions extends ToldHosts {
  readonly hosts: readonly HostView[];
}

/** Hosts that say what they are told. Whatever is changed on them counts as changed, unless `reply` lets it fail. */
export function world({ hosts, ...told }: WorldOptions): World {
  const made = worldOf(hosts, async (host) => openTold(host, told));
  return { ...made, run: (step, on, options) => made.run(believing(step), on, options) };
}

/** Machines that are really there: `open` is asked whenever one is reached. */
export function worldOf(hosts: readonly HostView[], open: (host: HostView) => Promise<Opened>): World {
  const all = ledger();
  return {
    ...all.done,
    async run(step, on, options = {}) {
      const own = ledger();
      const errors: KonvergeError[] = [];
      const plays = await preparePlays([play('test', hostSet([hostNamed(hosts, on)]), [step])], hosts);
      const fleet: Fleet = {
        async open(name) {
          const { session, ...opened } = await open(hostNamed(hosts, name));
          return { ...opened, session: all.watched(own.watched(session)) };
        },
        opened: () => [],
        close: () => Promise.resolve(),
      };
      const say: Say = (event) => [all, own].forEach((each) => each.hear(event));
      const fail: Run['fail'] = (_host, _play, error) => void errors.push(error);
      await runPlays({ ...quietly(hosts, options), fleet, say, fail }, plays);
      for (const error of errors) throw error;
      return own.done;
    },
  };
}

/** A run that nobody watches or interrupts. */
const quietly = (
  inventory: readonly HostView[],
  { check = false, lost = [] }: RunOptions,
): Omit<Run, 'fleet' | 'say' | 'fail'> => ({
  check,
  inventory,
  lost: new Set(lost),
  memory: memoryOf(),
  changed: new WeakSet(),
  forks: 1,
  abandoned: new AbortController().signal,
  pause: () => {},
  skip: () => {},
});
