import type { ChartSource } from '../helm/chart.ts';
import type { KubeObject } from '../manifests/kube-object.ts';

/** JSON data in which a Secret may stand at any depth. */
export type Values = Readonly<Record<string, unknown>>;

/** A file that the host downloads; `urls` are tried in order. */
export interface RemoteFile {
  readonly urls: readonly string[];
  readonly sha256: string;
}

/** An absolute path on the controller. */
export interface ProjectPath {
  readonly path: string;
}

export interface ChartAddonSource {
  readonly type: 'chart';
  readonly chart: ChartSource;
  readonly release: string;
  readonly values: Values;
  readonly adopt: boolean;
  readonly skipCrds?: boolean | undefined;
  readonly apiVersions?: readonly string[] | undefined;
}

/** A kustomization at a URL that kustomize accepts, with the checksum of its rendered output. */
export interface RemoteKustomization {
  readonly url: string;
  readonly sha256: string;
}

/** A kustomization in the project. */
export interface LocalKustomization extends ProjectPath {
  /** The pinned source of each URL among its resources, and those of its bases. */
  readonly remote: Readonly<Record<string, RemoteFile | RemoteKustomization>>;
}

export type AddonSource =
  | ChartAddonSource
  | { readonly type: 'manifest'; readonly files: readonly (RemoteFile | ProjectPath)[] }
  | { readonly type: 'kustomization'; readonly from: RemoteKustomization | LocalKustomization };

/** The version of a preset, and the checksums of its downloads in that version. */
export interface PresetVersion {
  readonly version: string;
  readonly checksums: readonly string[];
}

/** An add-on with its defaults, values and download locations resolved. */
export interface Addon {
  readonly name: string;
  /** It is an entry of the var `addons`, unlike a network plugin. */
  readonly listed: boolean;
  /** The namespace of a release, or of the objects that name none. It is created if necessary. */
  readonly namespace: string | undefined;
  /** Creates the namespace with the Pod Security level `privileged`. */
  readonly privileged: boolean;
  readonly preset: PresetVersion | undefined;
  /** Undefined if the add-on consists only of `objects`. */
  readonly source: AddonSource | undefined;
  /** Adapts the objects of a manifest or kustomization. */
  readonly patch: (objects: readonly KubeObject[]) => readonly unknown[];
  /** Applied after the source. */
  readonly objects: readonly Values[];
  /** Whether to wait until the workloads are ready. */
  readonly wait: boolean;
  /** In seconds. */
  readonly timeout: number;
}

/** What a removal deletes only on request. */
export const protectedData = ['crds', 'volumes', 'namespace'] as const;

export type ProtectedData = (typeof protectedData)[number];

export interface AddonRemoval {
  readonly name: string;
  readonly delete: readonly ProtectedData[];
  readonly timeout: number;
}
