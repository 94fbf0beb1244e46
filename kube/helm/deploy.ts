import { asKonvergeError, commandFailed, type KonvergeError } from '../../lib/core/errors.ts';
import { withLayoutHint } from '../downloads/layout-hint.ts';
import {
  describeObject,
  isWorkload,
  type KubeObject,
  keyWithoutNamespace,
  subtractObjects,
} from '../manifests/kube-object.ts';
import { type DesiredRelease, description, isManaged, matches, releaseLabels, valuesDigest } from './desired.ts';
import { continueReleaseRollouts, finishReleaseRollouts, needsOwnWait } from './down-nodes.ts';
import type { Drift } from './drift.ts';
import { findProblems } from './failure.ts';
import { type ComparedRevision, compareRevision, type Inspection, inspect, selectOwnCrds } from './inspect.ts';
import { storeLookedUp } from './lookup.ts';
import { holdsData, isCrd, toYamlLine } from './objects.ts';
import { type Operation, type Result, requireHelm, runHelm, toError, tryKubectl } from './operation.ts';
import type { LoadedRevision } from './probe.ts';
import {
  applyFlags,
  awaitIdle,
  closeUnfinished,
  historyFlags,
  nextMarker,
  protectDropped,
  rollBack,
  uninstall,
} from './recover.ts';
import { archivePath, render } from './render.ts';
import { applyCrds, needsChart, repairAndRecord } from './repair.ts';
import type { RevisionRecord } from './storage.ts';

/** Brings a release from any state to the desired one. @throws CommandFailed, Refused */
export async function deploy(operation: Operation, desired: DesiredRelease): Promise<void> {
  await requireHelm(operation);
  const idle = await closeUnfinished(operation, await awaitIdle(operation));
  const inspection = await undoFailedUpgrade(operation, desired, idle);
  const { last, good } = inspection;
  const compared = good && (await compareRevision(operation, good));
  const before = compared && good === last ? await storeLookedUp(operation, desired, compared) : compared;
  if (before === undefined || last?.status !== 'deployed' || !matches(before, desired) || needsChart(before.drift))
    return installOrUpgrade(operation, desired, inspection, before);
  const { objects } = before.release;
  const hasOwnWait = desired.wait && (await needsOwnWait(operation, objects));
  const finish = hasOwnWait ? finishReleaseRollouts : continueReleaseRollouts;
  // A revision is recorded after its rollout, so an earlier run may have left that unfinished.
  if (before.record === undefined && before.drift.length === 0) await finish(operation, objects);
  await repairAndRecord(operation, before, before.drift, valuesRecord(desired));
  if (desired.wait && !hasOwnWait) await awaitRollouts(operation, before);
  else if (before.drift.length > 0) await finish(operation, objects);
}

const valuesRecord = ({ values }: DesiredRelease): Pick<RevisionRecord, 'secretValues' | 'values'> => ({
  secretValues: values.secretPaths,
  values: valuesDigest(values),
});

/** Helm upgrades from the last deployed revision, which would leave behind what only the failed one added. */
async function undoFailedUpgrade(
  operation: Operation,
  desired: DesiredRelease,
  inspection: Inspection,
): Promise<Inspection> {
  const { last, good } = inspection;
  if (last === undefined || good === undefined || last.status === 'deployed' || !isManaged(last)) return inspection;
  const isFinal = matches(good, desired);
  if (!isFinal && matches(last, desired)) return inspection;
  // If this fails, the upgrade that follows reports why.
  await rollBack(operation, last, good, isFinal && desired.wait);
  return inspect(operation);
}

/**
 * Chooses how to repeat a first install that failed. `replace` installs over the existing objects, but removes nothing
 * from them. `upgrade` does, but skips the install hooks.
 */
function chooseMethod(
  { adopt }: Operation,
  desired: DesiredRelease,
  { last, good }: Inspection,
): 'install' | 'replace' | 'reinstall' | 'upgrade' {
  if (last === undefined) return 'install';
  if (good !== undefined) return 'upgrade';
  if (last.status === 'uninstalled' || matches(last, desired)) return 'replace';
  const hasInstallHooks = last.release.hooks.some(
    ({ events }) => events.includes('pre-install') || events.includes('post-install'),
  );
  // An uninstall would delete adopted objects.
  return hasInstallHooks && !adopt ? 'reinstall' : 'upgrade';
}

async function installOrUpgrade(
  operation: Operation,
  desired: DesiredRelease,
  inspection: Inspection,
  before: ComparedRevision | undefined,
): Promise<void> {
  const method = chooseMethod(operation, desired, inspection);
  const isUpgrade = method === 'upgrade';
  const rendered = await render(operation, desired, { isUpgrade, keep: true });
  if ('error' in rendered) throw rendered.error;
  // A volume that stays may need the password that the chart generated.
  const stays = (object: KubeObject): boolean =>
    holdsData(object) ||
    (object.kind === 'Secret' && subtractObjects([object], rendered.objects, operation.namespace).length === 0);
  if (method === 'reinstall') await uninstall(operation, inspection, ['--no-hooks'], stays);
  const last = method === 'reinstall' ? undefined : inspection.last;
  const ownCrds = await selectOwnCrds(operation, rendered.crds, before);
  await applyCrds(operation, ownCrds);
  if (isUpgrade) await protectDropped(operation, (before ?? last)?.release.objects ?? [], rendered.objects);
  const hasOwnWait = desired.wait && (await needsOwnWait(operation, rendered.objects));
  const args = [
    ...(isUpgrade ? ['upgrade', '--reset-values', ...historyFlags] : ['install', '--skip-crds']),
    ...(method === 'replace' ? ['--replace'] : []),
    ...(!isUpgrade && desired.createNamespace ? ['--create-namespace'] : []),
    ...(desired.wait && !hasOwnWait ? ['--wait', '--wait-for-jobs'] : []),
    ...(operation.adopt ? ['--take-ownership'] : []),
    ...(await applyFlags(operation, last, [...rendered.objects, ...rendered.hooks])),
    '--values=-',
    `--description=${description}`,
    `--labels=${releaseLabels(desired, rendered.archive).join(',')}`,
    operation.name,
    archivePath(operation),
  ];
  const result = await runHelm(operation, nextMarker(last), args, `${toYamlLine(desired.values.data)}\n`);
  if (result.code !== 0)
    throw await handleFailure(operation, desired, { result, verb: args[0], previous: last, before });
  if (hasOwnWait) await waitOrRollBack(operation, desired, rendered.objects, before);
  if (!desired.wait) await continueReleaseRollouts(operation, rendered.objects);
  const crds = ownCrds.filter(isCrd).map(({ metadata }) => metadata.name);
  await recordLast(operation, crds, before?.drift ?? [], valuesRecord(desired));
}

/** Without its own wait, Helm has marked the revision as deployed. */
async function waitOrRollBack(
  operation: Operation,
  desired: DesiredRelease,
  objects: readonly KubeObject[],
  before: ComparedRevision | undefined,
): Promise<void> {
  try {
    await finishReleaseRollouts(operation, objects);
  } catch (thrown) {
    const { code, message } = asKonvergeError(thrown);
    const last = code === 'TimedOut' ? (await inspect(operation)).last : undefined;
    if (last === undefined) throw thrown;
    const problems = await findProblems(operation, last.release);
    const outcome = before && (await returnTo(operation, desired, last, before));
    throw commandFailed(`the release ${operation.name} failed${outcome?.summary ?? ''}: ${message}`, {
      said: [...problems, ...(outcome?.output ?? [])].join('\n'),
      fix: failureFix,
    });
  }
}

const failureFix = 'correct the values or the chart, or raise timeout if the pods only need more time; then run again';

/** Records the revision that helm has just made. Helm 3 leaves manual edits of custom resources, so these are repaired. */
async function recordLast(
  operation: Operation,
  crds: readonly string[],
  earlierDrift: readonly Drift[],
  values: Pick<RevisionRecord, 'secretValues' | 'values'>,
): Promise<void> {
  const { last } = await inspect(operation);
  if (last?.status !== 'deployed') return;
  const edited = new Set(earlierDrift.map(({ desired }) => keyWithoutNamespace(desired)));
  const revision = await compareRevision(operation, last, crds);
  const drift = revision.drift.filter(({ desired }) => edited.has(keyWithoutNamespace(desired)));
  await repairAndRecord(operation, revision, drift, values);
}

interface Failure {
  readonly result: Result;
  readonly verb: string | undefined;
  /** The last revision before helm ran. */
  readonly previous: LoadedRevision | undefined;
  readonly before: ComparedRevision | undefined;
}

async function handleFailure(
  operation: Operation,
  desired: DesiredRelease,
  { result, verb, previous, before }: Failure,
): Promise<KonvergeError> {
  const what = `helm ${verb} ${operation.name}`;
  const attempted = await inspect(operation).catch(() => undefined);
  if (
    attempted?.last === undefined ||
    attempted.last.number === previous?.number ||
    (/another operation|already exists/.test(result.stderr) && attempted.last.status !== 'failed')
  ) {
    const isForeign = result.stderr.includes('invalid ownership metadata');
    return toError(
      what,
      result,
      isForeign ? 'to take the object over, set adopt: true' : 'correct what helm reports, then run again',
    );
  }
  const problems = await findProblems(operation, attempted.last.release);
  const outcome = before === undefined ? undefined : await restore(operation, desired, attempted, before);
  const reason =
    problems[0] ??
    result.stderr
      .split('\n')
      .findLast((line) => line.startsWith('Error: '))
      ?.slice(7, 400) ??
    `exit ${result.code}`;
  const error = commandFailed(`${what} failed${outcome?.summary ?? ''}: ${reason}`, {
    said: [result.stderr, ...problems.slice(1), ...(outcome?.output ?? [])].join('\n'),
    fix: failureFix,
  });
  return withLayoutHint(error);
}

interface RollbackOutcome {
  readonly summary: string;
  readonly output: readonly string[];
}

async function restore(
  operation: Operation,
  desired: DesiredRelease,
  attempted: Inspection,
  good: ComparedRevision,
): Promise<RollbackOutcome | undefined> {
  const { last } = await closeUnfinished(operation, attempted);
  return last === undefined || last.status === 'deployed' ? undefined : returnTo(operation, desired, last, good);
}

async function returnTo(
  operation: Operation,
  desired: DesiredRelease,
  last: LoadedRevision,
  good: ComparedRevision,
): Promise<RollbackOutcome> {
  const { code, stderr } = await rollBack(operation, last, good, desired.wait);
  if (code !== 0) return { summary: `, and so did the rollback to revision ${good.number}`, output: [stderr] };
  const { secretValues = desired.values.secretPaths, values } = good.record ?? {};
  await recordLast(operation, good.crds, good.drift, { secretValues, values });
  return { summary: ` and was rolled back to revision ${good.number}`, output: [] };
}

/** Waits for the workloads that were repaired. */
async function awaitRollouts(operation: Operation, { drift, release }: ComparedRevision): Promise<void> {
  for (const { desired } of drift) {
    if (!isWorkload(desired)) continue;
    const { name, namespace } = desired.metadata;
    const target = ['-n', namespace || operation.namespace, `${desired.kind}/${name}`];
    const args = ['rollout', 'status', ...target, `--timeout=${operation.timeout}s`];
    const { code, stderr } = await tryKubectl(operation, args, {});
    // kubectl cannot follow the update strategy OnDelete.
    if (code === 0 || stderr.includes('only available for')) continue;
    const [reason = stderr] = await findProblems(operation, release);
    throw commandFailed(`${describeObject(desired)} was restored, but is not ready: ${reason}`, {
      fix: 'inspect its pods with kubectl describe',
    });
  }
}
