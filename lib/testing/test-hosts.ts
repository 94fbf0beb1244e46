import { badInput, type KonvergeError } from '../core/errors.ts';
import { getOrAdd } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import type { ConnectedHost, HostPool } from '../engine/host-pool.ts';
import { createProbeCache } from '../engine/prefetch/probe-cache.ts';
import { preparePlays } from '../engine/prepare.ts';
import { type Run, runPlays } from '../engine/schedule.ts';
import { hostSet } from '../inventory/cluster.ts';
import type { HostView } from '../inventory/types.ts';
import { play } from '../play/play.ts';
import type { Step } from '../play/role.ts';
import type { AnyResource } from '../resources/contract.ts';
import { contentToBuffer, writtenContent } from '../resources/files/atomic-write.ts';
import { type Script, sh } from '../script/sh.ts';
import { assumeApplied, type ResourceObserver } from './assume-applied.ts';
import { connectTo, type FakeResponses, openFakeHost, type Responder } from './fake-session.ts';
import { FakeMachine, type HostState } from './host-state.ts';
import { requireHost } from './hosts.ts';
import { defaultOutput, probeOutput } from './probe-output.ts';
import { createRecorder, type RunResult } from './recorder.ts';

export interface RunOptions {
  readonly check?: boolean;
  /** Hosts that count as having failed earlier in the run. */
  readonly failedHosts?: readonly string[];
  /** @deprecated Use `failedHosts`. */
  readonly lost?: readonly string[];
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

function testHosts(
  hosts: readonly HostView[],
  startRun: (step: Step) => { readonly step: Step; readonly open: OpenHost },
): TestHosts {
  const allRuns = createRecorder();
  return {
    ...allRuns.result,
    async run(given, on, options = {}) {
      const { step, open } = startRun(given);
      const thisRun = createRecorder();
      const errors: KonvergeError[] = [];
      const plays = await preparePlays([play('test', hostSet([requireHost(hosts, on)]), [step])], hosts);
      const pool: HostPool = {
        async open(name) {
          const { session, ...connected } = await open(requireHost(hosts, name));
          return { ...connected, session: allRuns.watch(thisRun.watch(session)) };
        },
        sessions: () => [],
        close: () => Promise.resolve(),
      };
      const run: Run = {
        check: options.check ?? false,
        inventory: hosts,
        failedHosts: new Set(options.failedHosts ?? options.lost),
        pool,
        probeCache: createProbeCache(),
        history: new Map(),
        forks: 1,
        abandoned: new AbortController().signal,
        emit: (event) => [allRuns, thisRun].forEach((recorder) => recorder.record(event)),
        fail: (_host, _play, error) => void errors.push(error),
        throwIfInterrupted: () => {},
        skip: () => {},
      };
      await runPlays(run, plays);
      for (const error of errors) throw error;
      return thisRun.result;
    },
  };
}

/** The described hosts of one run. */
interface DescribedHosts extends ResourceObserver {
  responder(host: string): Responder;
}

function describeHosts(
  stateOf: (host: string) => HostState,
  { answer, reply }: Partial<FakeResponses>,
): DescribedHosts {
  const machines = new Map<string, FakeMachine>();
  const owners = new WeakMap<Script, AnyResource>();
  const machineOf = (host: string): FakeMachine => getOrAdd(machines, host, () => new FakeMachine(stateOf(host)));
  return {
    onEnsure(resource) {
      owners.set(resource.probe.script, resource);
      return standInKinds.has(resource.kind) ? standIn(resource) : resource;
    },
    onApply: (host, resource) => recordResource(machineOf(host), resource),
    responder(host) {
      const machine = machineOf(host);
      const known = (script: Script): string | undefined => probeOutput(machine, script, owners.get(script));
      return {
        family: machine.state.family ?? 'debian',
        isReachable: machine.state.unreachable !== true,
        probe: (script) =>
          known(script) ??
          answer?.(host, script.text) ??
          defaultOutput(owners.get(script)) ??
          unknownProbe(script, owners.get(script)),
        write(script) {
          const output = reply?.(host, script.text) ?? '';
          recordWrite(machine, script);
          // An apply may run a probe.
          return output || (known(script) ?? '');
        },
      };
    },
  };
}

const standInKinds: ReadonlySet<string> = new Set(['pkg', 'pkgAbsent', 'pkgUpgrade', 'pkgFile', 'fetch']);

/** Package resources consult repositories, which are not described, and `fetch` would write to the controller. */
const standIn = (resource: AnyResource): AnyResource => ({
  ...resource,
  apply: async (host) => void (await host.run(sh`: ${resource.kind} ${resource.id}`)),
});

function unknownProbe(script: Script, resource: AnyResource | undefined): never {
  const subject = resource === undefined ? 'a `read`' : `${resource.kind} ${resource.id}`;
  throw badInput(`the description of the host does not cover the probe of ${subject}`, {
    ran: script.text,
    fix: 'return its output from the `answer` option of fakeHosts',
  });
}

function recordWrite(machine: FakeMachine, script: Script): void {
  const written = writtenContent(script);
  if (written === undefined) return;
  const { path, content } = written;
  const isInMemory = typeof content === 'string' || Buffer.isBuffer(content) || isSecret<string>(content);
  machine.put(path, { content: isInMemory ? contentToBuffer(content).toString() : '' });
}

/** Adds what a later resource or `read` of the same run may depend on. */
function recordResource(machine: FakeMachine, { kind, id, needs, manages = {} }: AnyResource): void {
  const number = (key: string): number | undefined => (key in manages ? Number(manages[key]) : undefined);
  if (kind === 'directory') machine.put(id, { directory: true });
  if (kind === 'download') machine.put(id, {});
  if (kind === 'group') machine.addGroup(id, number(`group ${id} gid`));
  if (kind === 'user') machine.addUser(id, { uid: number(`user ${id} uid`), home: manages[`user ${id} home`] });
  for (const { name, version = '1.0-1' } of needs?.packages ?? []) machine.packages.set(name, version);
}
