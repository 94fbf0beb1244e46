import { X509Certificate } from 'node:crypto';
import type { Probe } from '../../lib/index.ts';
import { findCertificates } from '../certificates/pem.ts';
import { helmReleaseStatus } from '../helm/status.ts';
import {
  asRecord,
  describeObject,
  isSameObject,
  isSecretObject,
  isWorkload,
  type KubeObject,
} from '../manifests/kube-object.ts';
import { manifestProbe } from '../manifests/manifest-probe.ts';
import { adminConf } from '../paths.ts';
import { awaitBoth } from '../query-hosts.ts';
import type { WorkloadName } from './pod-reasons.ts';
import type { AddonRecord } from './record.ts';
import { listUnready } from './workloads.ts';

/** What is wrong with an add-on. `verify` and `status` share it. */
export interface AddonHealth {
  /** It is not installed, its release has failed, or objects are missing. */
  readonly broken: readonly string[];
  /** The workloads that are not ready. */
  readonly unready: readonly (WorkloadName & { readonly title: string })[];
  /** The objects of its release that were changed by hand. */
  readonly drift: readonly string[];
  /** The certificates in its Secrets. */
  readonly certificates: readonly StoredCertificate[];
}

interface StoredCertificate {
  /** The kind, namespace and name of the Secret. */
  readonly secret: string;
  /** The key in the data of the Secret. */
  readonly key: string;
  readonly until: Date;
  readonly source: 'chart' | 'manifest';
}

type Read = <State>(probe: Probe<State>) => Promise<State>;

const healthy: AddonHealth = { broken: [], unready: [], drift: [], certificates: [] };

/** Compares the cluster with the record of an add-on, and so needs neither its source nor helm. */
export async function checkAddon(read: Read, record: AddonRecord | undefined): Promise<AddonHealth> {
  if (record === undefined) return { ...healthy, broken: ['is not installed'] };
  const parts = await awaitBoth(checkRelease(read, record), checkObjects(read, record));
  return {
    broken: parts.flatMap(({ broken }) => broken),
    unready: parts.flatMap(({ unready }) => unready),
    drift: parts.flatMap(({ drift }) => drift),
    certificates: parts.flatMap(({ certificates }) => certificates),
  };
}

async function checkRelease(read: Read, { release: name, namespace = 'default' }: AddonRecord): Promise<AddonHealth> {
  if (name === undefined) return healthy;
  const { problem, status, drift, workloads, secrets, hookSecrets } = await read(
    helmReleaseStatus({ kubeconfig: adminConf, namespace, name }),
  );
  if (problem !== undefined) return { ...healthy, broken: [`cannot be checked: ${problem}`] };
  const hooks = hookSecrets.length === 0 ? undefined : await read(manifestProbe(adminConf, hookSecrets));
  if (hooks?.problem !== undefined) return { ...healthy, broken: [`cannot be checked: ${hooks.problem}`] };
  return {
    broken: status === 'deployed' ? [] : [`has the Helm release ${namespace}/${name}, which is ${status ?? 'missing'}`],
    unready: workloads.filter(({ isReady }) => !isReady),
    drift,
    certificates: listCertificates([...secrets, ...selectLive(hookSecrets, hooks?.objects ?? [])], 'chart'),
  };
}

async function checkObjects(read: Read, { objects }: AddonRecord): Promise<AddonHealth> {
  if (objects.length === 0) return healthy;
  const state = await read(manifestProbe(adminConf, objects));
  if (state.problem !== undefined) return { ...healthy, broken: [`cannot be checked: ${state.problem}`] };
  const missing = objects.filter((object) => !state.objects.some((live) => isSameObject(object, live)));
  const present = objects.filter((object) => isWorkload(object) && !missing.includes(object));
  // A finished Job may be deleted by its TTL.
  const lost = missing.filter(({ kind }) => kind !== 'Job');
  return {
    broken: lost.length === 0 ? [] : [`lacks ${lost.map(describeObject).join(', ')}`],
    unready: listUnready(present, state).map((object) => ({ ...object.metadata, title: describeObject(object) })),
    drift: [],
    certificates: listCertificates(selectLive(objects, state.objects), 'manifest'),
  };
}

/** The result of a batched probe also has the objects of other add-ons. */
const selectLive = (wanted: readonly KubeObject[], live: readonly KubeObject[]): readonly KubeObject[] =>
  wanted.flatMap((object) => live.find((candidate) => isSameObject(object, candidate)) ?? []);

const listCertificates = (
  objects: readonly KubeObject[],
  source: StoredCertificate['source'],
): readonly StoredCertificate[] =>
  objects
    .filter(isSecretObject)
    .flatMap((object) =>
      Object.entries(asRecord(object['data'])).flatMap(([key, base64]) =>
        listExpiryDates(String(base64)).map((until) => ({ secret: describeObject(object), key, until, source })),
      ),
    );

/** Returns the expiry date of each PEM certificate in a value of a Secret. */
function listExpiryDates(base64: string): readonly Date[] {
  const text = Buffer.from(base64, 'base64').toString('latin1');
  return findCertificates(text).flatMap((pem) => {
    try {
      return [new X509Certificate(pem).validToDate];
    } catch {
      // A placeholder or a damaged certificate has no date.
      return [];
    }
  });
}
