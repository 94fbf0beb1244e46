import { refused } from '../../lib/core/errors.ts';
import { sh } from '../../lib/script/sh.ts';
import { hasDuplicateKeys } from '../manifests/kube-compare.ts';
import { asRecord, type KubeObject, subtractObjects } from '../manifests/kube-object.ts';
import { stringAt } from './api.ts';
import { continueReleaseRollouts, needsOwnWait } from './down-nodes.ts';
import { type Inspection, inspect, readObjects } from './inspect.ts';
import { holdsData, keepAnnotation, toManifest, withMetadata } from './objects.ts';
import {
  defaultTimeout,
  isHelm3,
  kubectl,
  type Operation,
  patchRevision,
  type Result,
  releaseDirectory,
  runHelm,
  toError,
  toList,
} from './operation.ts';
import type { LoadedRevision } from './probe.ts';
import { encodeRelease, isUnfinished, type Revision, secretName } from './storage.ts';

/** Names the helm command that leaves a revision in this status. It is written on the host before helm starts. */
const markerOf = ({ number, status }: Pick<Revision, 'number' | 'status'>): string =>
  `${status === 'uninstalling' ? 'uninstall' : 'create'} ${number}`;

export const nextMarker = (last: Revision | undefined): string =>
  markerOf({ number: (last?.number ?? 0) + 1, status: 'pending' });

/**
 * Inspects the release once no helm works on it. A helm on this host shows in /proc. One on another machine cannot be
 * seen, so an operation that did not start here is given until its timeout.
 * @throws Refused if a helm keeps running
 */
export async function awaitIdle(operation: Operation): Promise<Inspection> {
  const patience = Math.max(operation.timeout, defaultTimeout);
  let ranHere: number | undefined;
  for (let waited = 0; waited < 2 * patience; waited += pollSeconds) {
    const inspection = await inspect(operation);
    const { last } = inspection;
    if (last === undefined || !isUnfinished(last)) return inspection;
    const { isRunning, marker, now } = await readHost(operation);
    if (isRunning) ranHere = last.number;
    const changedAt = Number(last.labels['modifiedAt'] ?? last.labels['createdAt'] ?? 0);
    const isOver = ranHere === last.number || marker === markerOf(last) || Math.max(now - changedAt, waited) > patience;
    // The helm may have finished after the release was read.
    if (!isRunning && isOver && (await inspect(operation)).last?.status === last.status) return inspection;
    const notice =
      waited % 30 === 0
        ? sh`echo ${`revision ${last.number} is ${last.status}; waiting for the helm that may still work on it`}`
        : sh`:`;
    await operation.host.run(sh`${notice}; sleep ${pollSeconds}`, { what: `wait for ${operation.name}` });
  }
  throw refused(`another helm is still working on the release ${operation.name}`, {
    fix: 'wait for it to finish, or stop it, then run again',
  });
}

const pollSeconds = 2;

async function readHost(
  operation: Operation,
): Promise<{ readonly isRunning: boolean; readonly marker: string; readonly now: number }> {
  const script = sh`state=idle
for process in /proc/[0-9]*; do
  { read -r program <"$process/comm"; } 2>/dev/null && [ "$program" = helm ] || continue
  words=" $(tr '\0' ' ' 2>/dev/null <"$process/cmdline")"
  case $words in *${` ${operation.name} `}*) ;; *) continue ;; esac
  for verb in install upgrade rollback uninstall delete del un; do case $words in *" $verb "*) state=running ;; esac; done
done
echo "$state"; date +%s; cat ${`${releaseDirectory(operation)}/started`} 2>/dev/null || :`;
  const { stdout } = await operation.host.run(script, { what: 'look for a running helm', secret: true });
  const [state, now, marker = ''] = stdout.toString('utf8').split('\n');
  return { isRunning: state === 'running', marker, now: Number(now) };
}

/** Ends an operation that a killed helm left unfinished. Helm refuses to touch such a release. */
export async function closeUnfinished(operation: Operation, inspection: Inspection): Promise<Inspection> {
  const { last } = inspection;
  if (last === undefined || !isUnfinished(last)) return inspection;
  if (last.status === 'uninstalling') await uninstall(operation, inspection, []);
  else if (last.status === 'pending-rollback') {
    // The rollback is repeated from the revision before, whose objects it must remove.
    await kubectl(operation, ['delete', '-n', operation.namespace, `secret/${secretName(operation, last.number)}`]);
  } else {
    const { json } = last.release;
    const info = { ...asRecord(json['info']), status: 'failed', description: `Interrupted while ${last.status}` };
    await patchRevision(operation, last.number, {
      metadata: { labels: { status: 'failed' } },
      data: encodeRelease({ ...json, info }),
    });
  }
  return inspect(operation);
}

/** Keeps helm from deleting the CRDs, volumes and namespaces that the next revision lacks. It reads the live annotation. */
export async function protectDropped(
  operation: Operation,
  before: readonly KubeObject[],
  after: readonly KubeObject[],
): Promise<void> {
  const dropped = subtractObjects(before, after, operation.namespace).filter(holdsData);
  const existing = (await readObjects(operation, dropped)).flatMap((object) => object ?? []);
  const annotations = Object.entries(keepAnnotation).map((entry) => entry.join('='));
  if (existing.length > 0)
    await kubectl(operation, ['annotate', '--overwrite', '-f', '-', ...annotations], toList(operation, existing));
}

/**
 * Helm 4 applies on the server unless helm 3 made the release, and then fails on fields that were edited by hand, and
 * on duplicate list keys in `objects`.
 */
export async function applyFlags(
  operation: Operation,
  revision: LoadedRevision | undefined,
  objects: readonly KubeObject[] = [],
): Promise<readonly string[]> {
  if (await isHelm3(operation)) return [];
  return revision?.release.isServerSide === false || objects.some(hasDuplicateKeys)
    ? ['--server-side=false']
    : ['--server-side=true', '--force-conflicts'];
}

export const historyFlags = ['--history-max', '10'] as const;

export async function rollBack(
  operation: Operation,
  failed: LoadedRevision,
  good: LoadedRevision,
  wait: boolean,
): Promise<Result> {
  const { objects, json } = failed.release;
  await protectDropped(operation, objects, good.release.objects);
  // A rollback fails on an object that still exists although the failed revision dropped it.
  const dropped = subtractObjects(good.release.objects, objects, operation.namespace);
  if (dropped.length > 0) {
    const manifest = `${stringAt(json, 'manifest') ?? ''}\n${toManifest(dropped)}`;
    await patchRevision(operation, failed.number, { data: encodeRelease({ ...json, manifest }) });
  }
  const helmWaits = wait && !(await needsOwnWait(operation, good.release.objects));
  const flags = [...historyFlags, ...(await applyFlags(operation, good)), ...(helmWaits ? ['--wait'] : [])];
  const args = ['rollback', operation.name, String(good.number), ...flags];
  const result = await runHelm(operation, nextMarker(failed), args);
  if (result.code === 0 && !helmWaits) await continueReleaseRollouts(operation, good.release.objects);
  return result;
}

/** Returns the objects that a release may have in the cluster. After a failed upgrade, they belong to two revisions. */
export function installedObjects({ last, good }: Inspection, namespace: string): readonly KubeObject[] {
  const objects = last?.release.objects ?? [];
  return [...objects, ...subtractObjects(good?.release.objects ?? [], objects, namespace)];
}

/** Uninstalls all objects but those that `stays` selects. Here helm reads the annotation in the stored manifest. */
export async function uninstall(
  operation: Operation,
  inspection: Inspection,
  flags: readonly string[],
  stays: (object: KubeObject) => boolean = holdsData,
): Promise<void> {
  const { name, namespace } = operation;
  const { last } = inspection;
  if (last === undefined) return;
  const objects = installedObjects(inspection, namespace);
  if (objects.some(stays) || objects.length > last.release.objects.length) {
    const manifest = toManifest(
      objects.map((object) => (stays(object) ? withMetadata(object, keepAnnotation) : object)),
    );
    await patchRevision(operation, last.number, { data: encodeRelease({ ...last.release.json, manifest }) });
  }
  const marker = markerOf({ number: last.number, status: 'uninstalling' });
  const result = await runHelm(operation, marker, ['uninstall', name, '--wait', ...flags]);
  if (result.code !== 0) {
    const fix = `correct what helm reports and run again; if a hook cannot succeed, run helm uninstall -n ${namespace} ${name} --no-hooks`;
    throw toError(`helm uninstall ${name}`, result, fix);
  }
}
