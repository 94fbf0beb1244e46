import type { KonvergeError } from '../core/errors.ts';
import type { ConnectedHost, HostPool } from '../engine/host-pool.ts';
import { createProbeCache } from '../engine/prefetch/probe-cache.ts';
import { preparePlays } from '../engine/prepare.ts';
import type { Emit } from '../engine/emit.ts';
import { type Run, runPlays } from '../engine/schedule.ts';
import { hostSet } from '../inventory/cluster.ts';
import type { HostView } from '../inventory/types.ts';
import { play } from '../play/play.ts';
import type { Step } from '../play/role.ts';
import { believing } from './assume-applied.ts';
import { type FakeResponses, openFakeHost } from './fake-session.ts';
import { requireHost } from './hosts.ts';
import { ledger, type RunResult } from './recorder.ts';

export interface RunOptions {
  readonly check?: boolean;
  /** hosts that the run has lost before */
  readonly failedHosts?: readonly string[];
}

/** Hosts on which roles are run. What it says itself is of all runs so far, one that failed included. */
export interface TestHosts extends RunResult {
  /** Runs the role on one host, as a playbook would. @throws KonvergeError what the playbook would report */
  run(step: Step, on: string, options?: RunOptions): Promise<RunResult>;
}

export interface FakeHostsOptions extends FakeResponses {
  readonly hosts: readonly HostView[];
}

/** Hosts that say what they are told. Whatever is changed on them counts as changed, unless `reply` lets it fail. */
export function fakeHosts({ hosts, ...told }: FakeHostsOptions): TestHosts {
  const made = realHosts(hosts, async (host) => openFakeHost(host, told));
  return { ...made, run: (step, on, options) => made.run(believing(step), on, options) };
}

/** Machines that are really there: `open` is asked whenever one is reached. */
export function realHosts(hosts: readonly HostView[], open: (host: HostView) => Promise<ConnectedHost>): TestHosts {
  const all = ledger();
  return {
    ...all.done,
    async run(step, on, options = {}) {
      const own = ledger();
      const errors: KonvergeError[] = [];
      const plays = await preparePlays([play('test', hostSet([requireHost(hosts, on)]), [step])], hosts);
      const fleet: HostPool = {
        async open(name) {
          const { session, ...opened } = await open(requireHost(hosts, name));
          return { ...opened, session: all.watched(own.watched(session)) };
        },
        sessions: () => [],
        close: () => Promise.resolve(),
      };
      const say: Emit = (event) => [all, own].forEach((each) => each.hear(event));
      const fail: Run['fail'] = (_host, _play, error) => void errors.push(error);
      await runPlays({ ...quietly(hosts, options), pool: fleet, emit: say, fail }, plays);
      for (const error of errors) throw error;
      return own.done;
    },
  };
}

/** A run that nobody watches or interrupts. */
const quietly = (
  inventory: readonly HostView[],
  { check = false, failedHosts: lost = [] }: RunOptions,
): Omit<Run, 'pool' | 'emit' | 'fail'> => ({
  check,
  inventory,
  failedHosts: new Set(lost),
  probeCache: createProbeCache(),
  changed: new WeakSet(),
  forks: 1,
  abandoned: new AbortController().signal,
  throwIfInterrupted: () => {},
  skip: () => {},
});
