// What a resource declares about paths, as data. The engine compares these claims to find resources that undo each other,
// and files that their readers will ignore.

import { trimTrailingSlashes } from '../../core/paths.ts';
import type { AnyResource, RestartTrigger } from '../contract.ts';
import { traitsOf } from '../traits.ts';
import type { OwnershipOptions } from './ownership.ts';

/** A property that is missing may have any value. */
export interface PathFacts extends OwnershipOptions {
  /** `existing` is any type but `absent`. */
  readonly type?: 'absent' | 'existing' | 'file' | 'directory' | 'symlink' | undefined;
  /** For the type `file`: set if a symlink at the path stays. */
  readonly acceptsSymlink?: boolean;
  /** Applies instead of `mode` if the path is a directory. */
  readonly directoryMode?: number | undefined;
  /** Permission bits that are not set. */
  readonly clearMode?: number | undefined;
  /** The sha256 of a file, or the target of a symlink. */
  readonly content?: string | undefined;
  /** Returns the content of a file as a byte string, if the controller has it. */
  readonly text?: (() => string) | undefined;
  /** Set if `content` is that of a Secret. */
  readonly isSecret?: boolean | undefined;
  /** The edit that the file's content must not change under. */
  readonly edit?: ((text: string) => string) | undefined;
  /** The kind of the resource that has `edit`. */
  readonly editKind?: string | undefined;
  /** A quick test of what an edit of the same kind writes. It is false only if `edit` leaves that text alone. */
  readonly concerns?: ((text: string) => boolean) | undefined;
  /** Describes where `edit` adds lines, if that depends on the other lines. */
  readonly placement?: string | undefined;
}

export interface PathClaim extends PathFacts {
  readonly path: string;
  /** Set if the claim is about the target of a symlink at the path. Only for a resource with one claim. */
  readonly followsLink?: boolean;
  /** Returns what holds for a path below this one that has no claim of its own, or undefined if that is not managed. */
  readonly below?: ((path: string) => PathFacts | undefined) | undefined;
}

export type Claims = ReadonlyMap<string, PathClaim>;

// Claims hang on the evidence, so that they stay with a resource that copies or wraps another one, and out of its digest.
const claimsByEvidence = new WeakMap<RestartTrigger, Claims | (() => readonly PathClaim[])>();

/** Attaches claims to `evidence`, and returns it. `list` is called when they are first needed. */
export function withClaims(evidence: RestartTrigger, list: () => readonly PathClaim[]): RestartTrigger {
  claimsByEvidence.set(evidence, list);
  return evidence;
}

/** The claim of a resource that fills a directory with entries that the controller does not know. */
export const filledDirectory = (path: string): PathClaim => ({ path, type: 'directory', below: () => ({}) });

const inputs = new WeakMap<RestartTrigger, readonly string[]>();

/** Records the files and directories on the host from which a resource takes its desired state, and returns `evidence`. */
export function withInputs(evidence: RestartTrigger, paths: readonly string[]): RestartTrigger {
  inputs.set(evidence, paths);
  return evidence;
}

export const inputsOf = (resource: AnyResource): readonly string[] =>
  (resource.evidence && inputs.get(resource.evidence)) ?? traitsOf(resource).inputs ?? [];

/** Whether `earlier` writes a file from which `resource` takes its desired state. */
export function writesInputOf(earlier: AnyResource, resource: AnyResource): boolean {
  return inputsOf(resource).some(
    (input) =>
      traitsOf(earlier).rewrites?.includes(input) === true ||
      [...claimsOf(earlier).values()].some(
        ({ path, below }) =>
          `${path}/`.startsWith(`${input}/`) || (below !== undefined && input.startsWith(`${path}/`)),
      ),
  );
}

const noClaims: Claims = new Map();

/** Returns a resource's claims by path. Without any, it claims the paths of its evidence, but nothing about them. */
export function claimsOf({ kind, id, evidence }: AnyResource): Claims {
  if (evidence === undefined) return noClaims;
  const known = claimsByEvidence.get(evidence);
  if (typeof known === 'object') return known;
  const list =
    known?.() ??
    (kind === 'git' ? [filledDirectory(trimTrailingSlashes(id))] : evidence.paths.map((path) => ({ path })));
  const claims = list.length === 0 ? noClaims : new Map(list.map((claim) => [claim.path, claim]));
  claimsByEvidence.set(evidence, claims);
  return claims;
}

/** Without root, the default owner and group do not apply. */
export function withoutRootAsOwner(claims: Claims): Claims {
  const unlessRoot = (name: string | undefined): string | undefined => (name === 'root' ? undefined : name);
  const adapt = (claim: PathClaim): PathClaim => ({
    ...claim,
    owner: unlessRoot(claim.owner),
    group: unlessRoot(claim.group),
  });
  return new Map([...claims].map(([path, claim]) => [path, adapt(claim)]));
}
