// The versions, sources and checksums of a role that is used without a cluster's vars. See docs/extending/built-in-roles.md.

import { z } from 'zod';
import { warn } from '../../lib/core/warning.ts';
import { badInput, fields, KonvergeError } from '../../lib/index.ts';
import {
  checkKubernetesVersion,
  defaultKubernetes,
  findDefaults,
  knownMinors,
  type ReleaseSet,
} from '../releases/index.ts';
import { checksums, completeMirror, partialMirror } from './mirrors.ts';
import { type Artifact, artifactSources, checksumKey, hasChecksum, type Sources, type SourceVars } from './sources.ts';

/** The options of every role that downloads something. They are the same, so that one object can serve all roles. */
export const catalogueShape = {
  /** Selects the versions that suit this Kubernetes release, such as `'1.34.11'`. */
  kubernetes: fields
    .version(defaultKubernetes)
    .optional()
    .describe(`selects the default versions; default: ${defaultKubernetes} for a new cluster`),
  /** Where to download from, as in the cluster's var `mirror`. Default: upstream. */
  mirror: partialMirror.optional().describe('download source; default: upstream'),
  /** For a version that the catalogue lacks: `{ 'runc-1.4.9': { amd64: 'SHA256' } }`. */
  checksums: checksums.unwrap().optional().describe('sha256 of versions that the catalogue lacks'),
};

/** The keys that a role's complete vars lack, for `omit`. */
export const catalogueKeys = { kubernetes: true, mirror: true, checksums: true } as const;

export type CatalogueOptions = z.output<z.ZodObject<typeof catalogueShape>>;

/**
 * Returns the transform of a role's schema, in which `complete` fills in the omitted vars. Its errors become issues.
 * `isDefaultKubernetes` says that the caller has not set `kubernetes`.
 */
export const fromCatalogue =
  <Given extends CatalogueOptions, Complete>(
    complete: (
      vars: Omit<Given, keyof CatalogueOptions>,
      catalogue: SourceVars,
      isDefaultKubernetes: boolean,
    ) => Complete,
  ) =>
  (given: Given, context: z.RefinementCtx): Complete => {
    const { kubernetes = defaultKubernetes, mirror, checksums: sums = {}, ...vars } = given;
    try {
      const catalogue = { versions: findVersions(kubernetes), mirror: completeMirror(mirror), checksums: sums };
      return complete(vars, catalogue, given.kubernetes === undefined);
    } catch (error) {
      if (!(error instanceof KonvergeError)) throw error;
      context.addIssue({ code: 'custom', message: error.message, params: { fix: error.details.fix } });
      // oxlint-disable-next-line typescript/no-unsafe-never -- zod's result for a transform that has added an issue
      return z.NEVER;
    }
  };

/** @throws BadInput if the catalogue has no defaults for this minor version */
function findVersions(kubernetes: string): ReleaseSet {
  const set = findDefaults(kubernetes)?.set;
  if (set !== undefined) {
    for (const { message, fix } of checkKubernetesVersion({ kubernetes }))
      warn(`${message}; ${fix}`, 'inherited-defaults');
    return { ...set, kubernetes };
  }
  const minors = knownMinors().map(([minor]) => minor);
  throw badInput(`Kubernetes ${kubernetes} is not in the catalogue (${minors[0]} to ${minors.at(-1)})`, {
    fix: 'choose one of these, or remove kubernetes and set version',
  });
}

/** Returns the catalogue with the caller's version of one component, if there is one. */
export const withVersion = (catalogue: SourceVars, name: keyof ReleaseSet, version: string | undefined): SourceVars =>
  version === undefined ? catalogue : { ...catalogue, versions: { ...catalogue.versions, [name]: version } };

interface GivenRelease<S = unknown> {
  readonly version?: string | undefined;
  readonly source?: S | undefined;
}

/** Returns the version of a role that needs to know it. @throws BadInput if only the source is given */
export function resolveVersion(
  name: Artifact | 'calico',
  { version, source }: GivenRelease,
  catalogue: SourceVars,
): string {
  if (version === undefined && source !== undefined)
    throw badInput('source is set without its version', { fix: 'set version, or remove source' });
  return version ?? catalogue.versions[name];
}

/** Returns the given source, or that of the version. @throws BadInput if no checksum is known */
export function resolveSource<S>(
  name: Artifact,
  { version, source }: GivenRelease<S>,
  catalogue: SourceVars,
): S | Sources {
  if (source !== undefined) return source;
  const vars = withVersion(catalogue, name, version);
  if (hasChecksum(name, vars)) return artifactSources(name, vars);
  throw unknownVersion(checksumKey(name, vars), "{ amd64: 'SHA256' }");
}

/** `example` is the form of the checksum. */
export const unknownVersion = (key: string, example: string): KonvergeError =>
  badInput(`no sha256 is known for ${key}`, {
    fix: `remove version to use the default, or add checksums: { '${key}': ${example} }`,
  });

/** The vars that select the release of a program. `example` is a version. */
export const releaseShape = <S extends z.ZodType>(example: string, source: S) => ({
  /** The version of this program, without `v`. Default: the one that suits `kubernetes`. */
  version: fields.version(example).optional().describe('default: from the catalogue'),
  /** Your own URLs and checksum, in place of the catalogue's. */
  source: source.optional().describe('replaces the download of `version`'),
  ...catalogueShape,
});
