import { memoize } from '../../lib/core/memoize.ts';
import { restoreReadOnlyClient } from '../../lib/migrations/former-texts.ts';
import { formerly } from '../../lib/migrations/handler-keys.ts';
import type { Probe } from '../../lib/resources/contract.ts';
import { batchable } from '../../lib/script/batch.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { describeFailure, parseResponses, type Responses, requireApiReader } from './api.ts';
import { type Drift, findDrift, type TrackedObject, trackObjects } from './drift.ts';
import {
  decodeRelease,
  historyPath,
  parseHistory,
  pathsAnnotation,
  type ReleaseRef,
  type Revision,
  revisionPath,
  type StoredRelease,
} from './storage.ts';

export interface HelmReleaseState {
  /** Why the cluster could not be queried. */
  readonly problem: string | undefined;
  /** From oldest to newest. */
  readonly history: readonly Revision[];
  /** The last revision, if it is deployed and has a record. */
  readonly current: CurrentRevision | undefined;
}

export interface LoadedRevision extends Revision {
  readonly release: StoredRelease;
}

export interface CurrentRevision extends LoadedRevision {
  readonly objects: readonly TrackedObject[];
  readonly drift: readonly Drift[];
}

/** Reads a release and its objects without helm. All releases of a round trip share two curl processes. */
export function releaseProbe(ref: ReleaseRef): Probe<HelmReleaseState> {
  const script = getScriptBuilder(ref.kubeconfig)({ path: historyPath(ref) });
  return {
    script,
    ...formerly(() => restoreReadOnlyClient(script)),
    parse: (out) => parseCached(ref, out),
    assumed: { problem: undefined, history: [], current: undefined },
  };
}

const getScriptBuilder = memoize((kubeconfig: string) =>
  batchable<{ readonly path: string }>(
    ({ path }) => probeScript(kubeconfig, [path]),
    (queries) => ({
      script: probeScript(kubeconfig, [...new Set(queries.map(({ path }) => path))]),
      answers: (out) => queries.map(() => out),
    }),
  ),
);

const metadataOnly = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';

/** The first request lists the revisions without their content, and their records name the paths for the second. */
const probeScript = (kubeconfig: string, paths: readonly string[]): Script => sh`${requireApiReader(kubeconfig)}
history=$(api_read ${metadataOnly} ${paths})
printf '%s\n' "$history"
recorded=$(printf '%s\n' "$history" | grep -o ${`"${pathsAnnotation}":"[A-Za-z0-9%/._~ -]*"`} | cut -d '"' -f 4)
[ -z "$recorded" ] || api_read application/json $recorded || :`;

interface ParsedOutput {
  readonly responses: Responses;
  readonly states: Map<string, HelmReleaseState>;
}

/** The releases of a batch get the same buffer, and so does each pass of a role. */
const outputs = new WeakMap<Buffer, ParsedOutput>();

function parseCached(ref: ReleaseRef, out: Buffer): HelmReleaseState {
  const output = outputs.get(out) ?? { responses: parseResponses(out), states: new Map<string, HelmReleaseState>() };
  outputs.set(out, output);
  const state = output.states.get(historyPath(ref)) ?? toState(ref, output.responses);
  output.states.set(historyPath(ref), state);
  return state;
}

function toState(ref: ReleaseRef, responses: Responses): HelmReleaseState {
  const response = responses.get(historyPath(ref));
  if (responses.problem !== undefined || response?.status !== 200) {
    return { problem: describeFailure(responses, historyPath(ref)), history: [], current: undefined };
  }
  const history = parseHistory(response.body);
  return { problem: undefined, history, current: toCurrent(ref, history.at(-1), responses) };
}

function toCurrent(ref: ReleaseRef, last: Revision | undefined, responses: Responses): CurrentRevision | undefined {
  if (last?.status !== 'deployed' || last.record === undefined) return undefined;
  const secret = responses.get(revisionPath(ref, last.number))?.body;
  if (secret === undefined) return undefined;
  const release = decodeRelease(secret);
  if (last.record.paths.length !== 1 + release.objects.length + last.record.crds.length) return undefined;
  const objects = trackObjects(ref, release, last.record, responses);
  return { ...last, release, objects, drift: findDrift(objects, last.record.accepted) };
}
