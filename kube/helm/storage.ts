// Helm stores each revision of a release in a Secret, as gzipped JSON (pkg/storage/driver in helm/helm).

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { probeFailed } from '../../lib/core/errors.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import { asRecord, type KubeObject } from '../manifests/kube-object.ts';
import { listAt, stringAt } from './api.ts';
import { isCrd, parseRendered } from './objects.ts';

/** Names one release. */
export interface ReleaseRef {
  readonly kubeconfig: string;
  readonly namespace: string;
  readonly name: string;
}

export interface Revision {
  readonly number: number;
  /** Such as `deployed` or `pending-upgrade`. */
  readonly status: string;
  readonly labels: Readonly<Record<string, unknown>>;
  readonly record: RevisionRecord | undefined;
}

/** What konverge notes on the Secret of a deployed revision. Helm drops it when it writes that Secret again. */
export interface RevisionRecord {
  /** The paths of the revision's Secret, of the objects of its manifest and of `crds`, in this order. */
  readonly paths: readonly string[];
  /** The names of the CRDs in the crds/ folders of the chart and its subcharts. */
  readonly crds: readonly string[];
  /** Digests of differences that remained after an apply, so the API server or a webhook causes them. */
  readonly accepted: readonly string[];
  /** The paths of the values that were Secrets. */
  readonly secretValues: readonly (readonly string[])[];
  /** The digest of the values as they were given. */
  readonly values?: string | undefined;
}

/** The content of a revision. */
export interface StoredRelease {
  /** Such as `podinfo-6.7.1`. */
  readonly chart: string;
  readonly values: unknown;
  readonly description: string;
  readonly objects: readonly KubeObject[];
  /** From crds/ of the chart itself. Helm does not store subcharts. */
  readonly crds: readonly KubeObject[];
  readonly hooks: readonly { readonly events: readonly unknown[]; readonly manifest: string }[];
  readonly isServerSide: boolean;
  readonly json: Readonly<Record<string, unknown>>;
}

/** The probe finds the paths with grep, so they have an annotation of their own. */
export const pathsAnnotation = 'konverge/objects';
const recordAnnotation = 'konverge/record';

export const secretName = ({ name }: ReleaseRef, revision: number): string => `sh.helm.release.v1.${name}.v${revision}`;
const secretsPath = ({ namespace }: ReleaseRef): string => `/api/v1/namespaces/${namespace}/secrets`;
export const revisionPath = (ref: ReleaseRef, revision: number): string =>
  `${secretsPath(ref)}/${secretName(ref, revision)}`;
export const historyPath = (ref: ReleaseRef): string =>
  `${secretsPath(ref)}?labelSelector=owner%3Dhelm%2Cname%3D${ref.name}`;

/** Parses a list of Secrets, or of their metadata, into revisions from oldest to newest. */
export const parseHistory = (list: unknown): readonly Revision[] =>
  listAt(list, 'items')
    .map((item) => ({
      number: Number(stringAt(item, 'metadata', 'labels', 'version')),
      status: stringAt(item, 'metadata', 'labels', 'status') ?? 'unknown',
      labels: asRecord(getAtPath(item, ['metadata', 'labels'])),
      record: parseRecord(getAtPath(item, ['metadata', 'annotations'])),
    }))
    .filter(({ number }) => Number.isInteger(number))
    .toSorted((a, b) => a.number - b.number);

const recordSchema = z.lazy(() =>
  z.object({
    format: z.literal(1),
    crds: z.array(z.string()),
    accepted: z.array(z.string()),
    secretValues: z.array(z.array(z.string())),
    values: z.string().optional(),
  }),
);

/** A record that cannot be read counts as missing, and is written again. */
function parseRecord(annotations: unknown): RevisionRecord | undefined {
  const paths = stringAt(annotations, pathsAnnotation)?.split(' ');
  if (paths === undefined) return undefined;
  try {
    return { ...recordSchema.parse(JSON.parse(stringAt(annotations, recordAnnotation) ?? '')), paths };
  } catch {
    return undefined;
  }
}

export const toAnnotations = ({ paths, ...rest }: RevisionRecord): Readonly<Record<string, string>> => ({
  [pathsAnnotation]: paths.join(' '),
  [recordAnnotation]: JSON.stringify({ format: 1, ...rest }),
});

const fromBase64 = (text: string | undefined): Buffer => Buffer.from(text ?? '', 'base64');

/** @throws ProbeFailed if the Secret does not hold a release */
export function decodeRelease(secret: unknown): StoredRelease {
  const json = decodeJson(secret);
  const crdFiles = listAt(json, 'chart', 'files').filter((file) =>
    /^crds\/.*\.(?:ya?ml|json)$/i.test(stringAt(file, 'name') ?? ''),
  );
  return {
    chart: ['name', 'version'].map((field) => stringAt(json, 'chart', 'metadata', field)).join('-'),
    values: json['config'] ?? {},
    description: stringAt(json, 'info', 'description') ?? '',
    objects: parseRendered(stringAt(json, 'manifest') ?? ''),
    crds: crdFiles.flatMap((file) => parseRendered(fromBase64(stringAt(file, 'data')).toString('utf8'))).filter(isCrd),
    hooks: listAt(json, 'hooks').map((hook) => ({
      events: listAt(hook, 'events'),
      manifest: stringAt(hook, 'manifest') ?? '',
    })),
    isServerSide: json['apply_method'] === 'ssa',
    json,
  };
}

function decodeJson(secret: unknown): Readonly<Record<string, unknown>> {
  try {
    const packed = fromBase64(fromBase64(stringAt(secret, 'data', 'release')).toString('latin1'));
    return asRecord(JSON.parse(gunzipSync(packed).toString('utf8')));
  } catch {
    throw probeFailed(`the Secret ${stringAt(secret, 'metadata', 'name')} does not hold a readable Helm release`, {
      fix: 'restore that Secret from a backup, or delete it to drop the revision from the history',
    });
  }
}

/** Returns the `data` of a revision's Secret. */
export const encodeRelease = (json: unknown): { readonly release: string } => ({
  release: Buffer.from(gzipSync(JSON.stringify(json)).toString('base64')).toString('base64'),
});

/** Whether helm has begun an operation and not finished it. */
export const isUnfinished = ({ status }: Revision): boolean =>
  status.startsWith('pending-') || status === 'uninstalling';
