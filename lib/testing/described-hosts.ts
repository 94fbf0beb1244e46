import { badInput, timedOut } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import type { AnyResource } from '../resources/contract.ts';
import { contentToBuffer, writtenContent } from '../resources/files/atomic-write.ts';
import { claimsOf } from '../resources/files/claims.ts';
import { type Script, sh } from '../script/sh.ts';
import { asWritten } from '../script/stop-on-failure.ts';
import type { ResourceObserver } from './assume-applied.ts';
import type { FakeResponses, Responder } from './fake-session.ts';
import { FakeMachine, type HostState } from './host-state.ts';
import { mariadbRoleOutput } from './mysql-output.ts';
import { defaultOutput, isTlsCertificate, probeOutput } from './probe-output.ts';

/** The described hosts of one run. */
interface DescribedHosts extends ResourceObserver {
  responder(host: string): Responder;
}

export function describeHosts(
  stateOf: (host: string) => HostState,
  { answer, reply }: Partial<FakeResponses>,
): DescribedHosts {
  const machines = new Map<string, FakeMachine>();
  const owners = new WeakMap<Script, AnyResource>();
  const machineOf = (host: string): FakeMachine =>
    machines.getOrInsertComputed(host, () => new FakeMachine(stateOf(host)));
  return {
    onEnsure(resource) {
      owners.set(resource.probe.script, resource);
      if (resource.kind === 'gate') return withTimeout(resource, (host) => machineOf(host).state);
      return standInKinds.has(resource.kind) || isTlsCertificate(resource) ? standIn(resource) : resource;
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
          mariadbRoleOutput(script.text) ??
          unknownProbe(script, owners.get(script)),
        write(script) {
          const output = reply?.(host, asWritten(script.text)) ?? '';
          recordWrite(machine, script);
          // An apply may run a probe.
          return output || (known(script) ?? '');
        },
      };
    },
  };
}

const standInKinds: ReadonlySet<string> = new Set([
  'pkg',
  'pkgAbsent',
  'pkgUpgrade',
  'pkgFile',
  'fetch',
  'acmePlaceholder',
  'mariadbCheck',
  'acmeCertificate',
]);

/** Repositories and private keys are not described, and `fetch` would write to the controller. */
const standIn = (resource: AnyResource): AnyResource => ({
  ...resource,
  apply: async (host) => {
    await host.run(sh`: ${resource.kind} ${resource.id}`);
  },
});

/** No script is executed, so a wait cannot find out by itself that its condition never holds. */
const withTimeout = (wait: AnyResource, stateOf: (host: string) => HostState): AnyResource => ({
  ...wait,
  async apply(host, state, prior) {
    const out = await wait.apply(host, state, prior);
    if (getOwn(stateOf(host.host).checks ?? {}, wait.id) !== false) return out;
    throw timedOut(`timed out waiting for: ${wait.id}`, {
      fix: 'to let the wait pass, remove it from `checks`',
      touched: false,
    });
  },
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
function recordResource(machine: FakeMachine, resource: AnyResource): void {
  const { kind, id, needs, manages = {} } = resource;
  const number = (key: string): number | undefined => (key in manages ? Number(manages[key]) : undefined);
  if (kind === 'directory') machine.put(id, { directory: true });
  if (kind === 'absent') machine.remove(id);
  for (const { path, content = '' } of kind === 'symlink' ? claimsOf(resource).values() : [])
    machine.put(path, { symlink: content, content });
  if (kind === 'download') machine.put(id, {});
  for (const path of isTlsCertificate(resource) ? (resource.evidence?.paths ?? []) : []) machine.put(path, {});
  if (kind === 'group') machine.addGroup(id, number(`group ${id} gid`));
  if (kind === 'user') machine.addUser(id, { uid: number(`user ${id} uid`), home: manages[`user ${id} home`] });
  for (const { name, version = '1.0-1' } of needs?.packages ?? []) machine.packages.set(name, version);
}
