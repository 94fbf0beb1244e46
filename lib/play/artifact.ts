import { z } from 'zod';
import { refused } from '../core/errors.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { baseUrl, sha256 } from '../schema/fields.ts';

/** Not a role: how the roles that install release files are told where these come from. */

const source = z.strictObject({
  urls: z.array(baseUrl).min(1).describe('tried in order'),
  sha256: sha256.describe('64 hex digits'),
});

/** A program as its makers publish it: what a role knows of its own download. */
export interface Release {
  /** in keys of the var `checksums`: `containerd` of `containerd-1.6.33` */
  readonly name: string;
  /** on GitHub: `containerd/containerd` */
  readonly repository: string;
  /** the file's name there */
  readonly file: (version: string, arch: Facts['arch']) => string;
  /** version → sha256 of its files, where no list of releases that go together has them */
  readonly sums?: Readonly<Record<string, Readonly<Partial<Record<Facts['arch'], string>>>>>;
}

/** One file for each CPU architecture that hosts may have. */
export const artifact = z.strictObject({ amd64: source.optional(), arm64: source.optional() });

export type Artifact = z.output<typeof artifact>;

/** @throws Refused when there is nothing for the host's architecture */
export function sourceFor(facts: Facts, name: string, { [facts.arch]: found }: Artifact): z.output<typeof source> {
  if (found !== undefined) return found;
  throw refused(`${name}: no file is known for ${facts.arch}`, {
    fix: `add the sha256 of the ${facts.arch} file to checksums in group_vars`,
  });
}
