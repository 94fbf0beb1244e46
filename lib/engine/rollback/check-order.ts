// Finds a check that passes only because nothing has loaded the changed file yet.

import { type Fault, fault, refuseFault, reportFault } from '../../core/faults.ts';
import { type AnyResource, effectOf } from '../../resources/contract.ts';
import { restorablePaths } from '../../resources/handlers/rollback.ts';
import { triggersOf } from '../../resources/handlers/watch.ts';
import { loginOf } from '../../resources/rollback/login-check.ts';
import { isRestorable, undoOf } from '../../resources/rollback/undo.ts';
import { findGroups } from '../../resources/rollback/with-rollback.ts';
import { unitUseProbe } from '../../resources/services/idle-unit.ts';
import { type EnsureCall, type Item, resourcesOf } from '../ensure-steps/call.ts';
import { forResource } from '../fault-scope.ts';
import { parseProbeResult, resourceTitle } from '../results.ts';

const checkBeforeHandler = (details: Omit<Fault, 'id'>): Fault => fault('check-before-handler', details);

/** Other changes, such as those of a firewall or of authorized keys, take effect without a handler. */
const writesFiles = (resource: AnyResource): boolean => restorablePaths(resource).length > 0;

/** sshd reads these only when it starts or reloads. Keys, banners and the files of sudo and PAM are read at each login. */
const isSshdConfig = (resource: AnyResource): boolean =>
  restorablePaths(resource).some((path) => /^\/etc\/ssh\/sshd_config(?:\.d(?:\/[^/]+\.conf)?)?$/.test(path));

const isLoginCheck = (resource: AnyResource): boolean => loginOf(resource) !== undefined;
const isHttpCheck = (resource: AnyResource): boolean =>
  effectOf(resource) === 'wait' && /^https?:\/\//.test(resource.id);

const listWatchers = (file: AnyResource, handlers: readonly AnyResource[]): readonly AnyResource[] =>
  handlers.filter((handler) => triggersOf(handler).some(({ kind, id }) => kind === file.kind && id === file.id));

/** A protected file for which no handler follows in its group. */
interface UnloadedFile {
  readonly file: AnyResource;
  readonly hasLoginCheck: boolean;
}

/**
 * Returns a check to call on each `ensure` of one role on one host. It needs no state of the host. A `waitFor` does not
 * count as a check, because it may test the file itself. @throws BadInput unless the fault is lifted
 */
export function createOrderCheck(): (resources: readonly AnyResource[]) => void {
  const files: UnloadedFile[] = [];
  const handlers: AnyResource[] = [];

  return (resources) => {
    for (const { first, last } of findGroups(resources)) files.push(...listUnloadedFiles(resources.slice(first, last)));
    handlers.push(...resources.filter((resource) => triggersOf(resource).length > 0));

    // A fault is reported once, so that a role that catches it can go on.
    for (const entry of files.splice(0)) {
      // An `onChange` cannot be moved into the group, and often follows the deployment of static pages.
      const watcher = listWatchers(entry.file, handlers).find((each) => entry.hasLoginCheck || isRestorable(each));
      if (watcher !== undefined) forResource(watcher, () => reportFault(describeOrder(entry, watcher)));
      else if (entry.hasLoginCheck && isSshdConfig(entry.file))
        forResource(entry.file, () => reportFault(describeMissingHandler(entry.file)));
      else files.push(entry);
    }
  };
}

/** The position of the check does not matter: the login follows the last change, and a request may be a precondition. */
function listUnloadedFiles(members: readonly AnyResource[]): readonly UnloadedFile[] {
  const hasLoginCheck = members.some(isLoginCheck);
  if (!hasLoginCheck && !members.some(isHttpCheck)) return [];
  return members
    .filter((file, index) => writesFiles(file) && listWatchers(file, members.slice(index + 1)).length === 0)
    .map((file) => ({ file, hasLoginCheck }));
}

const describeOrder = ({ file, hasLoginCheck }: UnloadedFile, watcher: AnyResource): Fault =>
  checkBeforeHandler({
    message: `${hasLoginCheck ? 'loginCheck' : 'httpCheck'} cannot test ${resourceTitle(file)}, because ${resourceTitle(watcher)} loads it only after the check`,
    fix: 'put the `service` that loads the file into the same withRollback, between the file and the check',
  });

const describeMissingHandler = (file: AnyResource): Fault =>
  checkBeforeHandler({
    message: `loginCheck cannot test ${resourceTitle(file)}, because nothing makes sshd load it before the check`,
    fix: "add service('ssh', { restartOn: [FILE] }) between the file and the check; the unit is sshd on the RHEL family",
  });

/**
 * Finds a changed file of a group with a `loginCheck` whose services are not running. Call it right before the login,
 * because an earlier change may start them. @throws Refused unless the fault is lifted
 */
export async function checkWatchersRan(call: EnsureCall, members: readonly Item[]): Promise<void> {
  const { context, prior } = call;
  const resources = resourcesOf(members);
  if (!resources.some(isLoginCheck)) return;
  // With `--check`, a change other than that of a file may be the one that starts the unit.
  if (context.check && context.conflicts?.listChanged().every(writesFiles) !== true) return;

  const stopped = resourcesOf(members.filter(({ resource, state }) => undoOf(resource, state).isRunning === false));
  for (const file of resources.filter((resource) => writesFiles(resource) && prior.changed(resource))) {
    const watchers = listWatchers(file, resources);
    const idle = watchers.every((watcher) => stopped.includes(watcher)) ? await findIdle(call, watchers) : undefined;
    if (idle === undefined) continue;

    const message = `loginCheck cannot test ${resourceTitle(file)}, because ${resourceTitle(idle)} is not running, and loads it only at its next start`;
    const fix = "set running: true; for a unit that this host does not use, disable it and set running: 'any'";
    const refusal = forResource(idle, () => refuseFault(checkBeforeHandler({ message, fix })));
    if (refusal !== undefined) throw refusal;
  }
}

/** Returns a service that will load its files later, unless another one has them now. */
async function findIdle({ context }: EnsureCall, services: readonly AnyResource[]): Promise<AnyResource | undefined> {
  const probes = services.flatMap((service) => unitUseProbe(service) ?? []);
  if (probes.length === 0 || probes.length < services.length) return undefined;

  const results = await context.probe(probes.map(({ script }) => script));
  const uses = probes.map((probe, i) => parseProbeResult(probe, results[i], 'the state of a unit'));
  return uses.includes('running') ? undefined : services[uses.indexOf('idle')];
}
