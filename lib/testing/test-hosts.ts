import type { KonvergeError } from '../core/errors.ts';
import type { Emit } from '../engine/emit.ts';
import { failForFaults, failForPostponedFaults } from '../engine/final-checks.ts';
import type { ConnectedHost, HostPool } from '../engine/host-pool.ts';
import { createProbeCache } from '../engine/prefetch/probe-cache.ts';
import { preparePlays } from '../engine/prepare.ts';
import { runPlays, type ScheduledRun } from '../engine/schedule.ts';
import { hostSet } from '../inventory/cluster.ts';
import type { HostView } from '../inventory/types.ts';
import { play } from '../play/play.ts';
import type { Step } from '../play/role.ts';
import { assumeApplied } from './assume-applied.ts';
import { describeHosts } from './described-hosts.ts';
import { connectTo, type FakeResponses, openFakeHost } from './fake-session.ts';
import type { HostState } from './host-state.ts';
import { requireHost } from './hosts.ts';
import { takeProjectNotes } from './project-notes.ts';
import { applyTestSettings } from './project-settings.ts';
import { createRecorder, type RunResult } from './recorder.ts';
import { createTestRecords } from './test-records.ts';

export interface RunOptions {
  readonly check?: boolean;
  /** Runs the step as the whole playbook of this name, and compares it with the earlier runs of that playbook. */
  readonly playbook?: string;
  /** Hosts that count as having failed earlier in the run. */
  readonly failedHosts?: readonly string[];
}

/** Hosts to run roles on. The inherited fields cover all runs so far, including failed ones. */
export interface TestHosts extends RunResult {
  /** Runs the role on one host, as a playbook would. @throws the KonvergeError that the playbook would report */
  run(step: Step, on: string, options?: RunOptions): Promise<RunResult>;
}

export interface FakeHostsOptions extends FakeResponses {
  readonly hosts: readonly HostView[];
}

export interface DescribedHostsOptions extends Partial<FakeResponses> {
  readonly hosts: readonly HostView[];
  /** What the hosts have at the start of each run. `answer` only gets the probes that this does not cover. */
  readonly state: HostState | ((host: string) => HostState);
}

type OpenHost = (host: HostView) => Promise<ConnectedHost>;

/** Creates hosts from a description, or with scripted output. Every apply counts as successful unless `reply` throws. */
export function fakeHosts(options: FakeHostsOptions | DescribedHostsOptions): TestHosts {
  return testHosts(options.hosts, (step) => {
    if (!('state' in options)) return { step: assumeApplied(step), open: async (host) => openFakeHost(host, options) };
    const { state, facts } = options;
    const described = describeHosts((host) => (typeof state === 'function' ? state(host) : state), options);
    return {
      step: assumeApplied(step, described),
      open: async (host) => connectTo(host, described.responder(host.name), facts?.(host.name)),
    };
  });
}

/** Creates hosts that are backed by real sessions. `open` is called each time the engine needs a host. */
export function realHosts(hosts: readonly HostView[], open: (host: HostView) => Promise<ConnectedHost>): TestHosts {
  return testHosts(hosts, (step) => ({ step, open }));
}

interface StartedRun {
  readonly step: Step;
  readonly open: OpenHost;
  /** Called when the run has ended. */
  readonly close?: () => Promise<void>;
}

export function testHosts(hosts: readonly HostView[], startRun: (step: Step, check: boolean) => StartedRun): TestHosts {
  const allRuns = createRecorder();
  const startTracking = createTestRecords();
  return {
    ...allRuns.result,
    async run(given, on, options = {}) {
      const { check = false, playbook } = options;
      applyTestSettings();
      const { step, open, close } = startRun(given, check);
      const thisRun = createRecorder();
      const errors: KonvergeError[] = [];
      const plays = await preparePlays([play('test', hostSet([requireHost(hosts, on)]), [step])], hosts);
      const pool: HostPool = {
        async open(name) {
          const connected = await open(requireHost(hosts, name));
          return {
            ...connected,
            session: allRuns.watch(thisRun.watch(connected.session)),
            get facts() {
              return connected.facts;
            },
          };
        },
        sessions: () => [],
        close: () => Promise.resolve(),
      };
      const emit: Emit = (event) => [allRuns, thisRun].forEach((recorder) => recorder.record(event));
      const run: ScheduledRun = {
        check,
        inventory: hosts,
        failedHosts: new Set(options.failedHosts),
        pool,
        probeCache: createProbeCache(),
        history: new Map(),
        forks: 1,
        abandoned: new AbortController().signal,
        emit,
        declarations: playbook === undefined ? undefined : startTracking(playbook, check, emit),
        fail: (_host, _play, error) => void errors.push(error),
        throwIfInterrupted: () => {},
        skip: () => {},
      };
      try {
        await runPlays(run, plays);
        failForPostponedFaults(run, [on]);
        const leftovers = await run.declarations?.finish(await pool.open(on), errors.length === 0);
        failForFaults(run, on, leftovers?.faults ?? []);
        for (const error of errors) throw error;
        return { ...thisRun.result, ...(leftovers && { undeclared: leftovers.undeclared }) };
      } finally {
        for (const text of takeProjectNotes()) run.emit({ type: 'note', host: '', role: 'project', text });
        await close?.();
      }
    },
  };
}
