// What the roles share that install an upstream release.

import {
  type AnyResource,
  type Artifact,
  archive,
  type Context,
  type Facts,
  type Script,
  sh,
  sourceFor,
} from '../../lib/index.ts';
import { archiveReceipts, named, withQuery } from '../../lib/internal.ts';
import { showingSetting } from '../host/replacement.ts';
import { formerDefaults } from '../releases/index.ts';
import { resolveSource, resolveVersion } from './defaults.ts';
import type { Artifact as Program, SourceVars } from './sources.ts';
import { type ToolVars, toolsUnless } from './tools.ts';

interface ReleaseVars {
  readonly version?: string | undefined;
  readonly source?: Artifact | undefined;
  readonly enabled?: boolean | undefined;
  /** The earlier defaults, if the caller has chosen no release. */
  readonly formerReleases?: readonly { readonly version: string; readonly source: Artifact }[];
}

/** Replaces `version` by its download, unless the vars have a `source` or disable the role. */
export function withSource<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): Omit<Vars, 'version'> & ToolVars {
  const { version: _, ...vars } = given;
  const source = given.enabled === false ? {} : { source: resolveSource(name, given, catalogue) };
  return { ...vars, ...source, ...toolsUnless(given.source) };
}

/** Like `withSource`, for a role that also needs to know the version. */
export function withRelease<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): Vars & ToolVars & { readonly version: string } {
  const version = resolveVersion(name, given, catalogue);
  const former = given.version === undefined ? formerDefaults.get(`${name}-${version}`) : undefined;
  const formerReleases = former?.map((one) => ({
    version: one,
    source: resolveSource<Artifact>(name, { version: one }, catalogue),
  }));
  return { ...given, ...withSource(name, given, catalogue), version, ...(formerReleases && { formerReleases }) };
}

/** Returns the release to install. A host keeps an earlier default, so that an update of konverge restarts nothing. */
export async function chooseRelease(
  name: Program,
  { facts, note, read }: Pick<Context, 'facts' | 'note' | 'read'>,
  vars: ReleaseVars,
): Promise<ReleaseVars> {
  if (vars.formerReleases === undefined) return vars;
  const script = named('installed-archive', printInstalledArchive(name));
  const probe = { script, parse: (out: Buffer): string => out.toString('utf8').trim(), assumed: '' };
  const installed = await read(withQuery({ kind: 'fixed', output: '' }, probe));
  const kept = vars.formerReleases.find(({ source }) => sourceFor(facts, name, source).sha256 === installed);
  if (kept === undefined) return vars;
  note(`keeping ${name} ${kept.version}; to install the default, set version: '${vars.version}'`, {
    id: 'kept-release',
  });
  return kept;
}

/** Prints the sha256 of the archive that konverge has installed under this name, or nothing. */
export const printInstalledArchive = (name: string): Script =>
  sh`sed -n 's/^archive //p' ${`${archiveReceipts}/${name}`} 2>/dev/null || :`;

/** Installs programs from a release archive into `dir`. The first of `members` tells the installed version. */
export function releasePrograms(
  name: string,
  facts: Facts,
  { source = {}, version }: ReleaseVars,
  { members, dir = '/usr/local/bin' }: { readonly members: readonly string[]; readonly dir?: string },
): AnyResource {
  const release = sourceFor(facts, name, source);
  const programs = members.map((member) => [member, member.replace(/^.*\//, '')] as const);
  const installed = archive(dir, { name, ...release, members: Object.fromEntries(programs) });
  return showingVersion(`${dir}/${programs[0]?.[1]}`, { ...release, version }, installed);
}

/** Shows both versions when the resource replaces the program. Without `version`, the new one comes from its URL. */
export function showingVersion(
  program: string,
  { urls: [url = ''], version }: { readonly urls: readonly string[]; readonly version?: string | undefined },
  resource: AnyResource,
): AnyResource {
  const desired = version ?? /\d+\.\d+\.\d+/.exec(new URL(url).pathname)?.[0] ?? 'that of source';
  const current = sh`timeout 10 ${program} --version 2>&1 </dev/null | grep -Eo '[0-9]+\.[0-9]+\.[0-9]+' | head -n 1`;
  return showingSetting({ name: 'version', current, desired: [desired] }, resource);
}

/** Exits 0 if any release of konverge has installed this archive. */
export const hasReceipt = (name: string): Script => sh`[ -e ${`${archiveReceipts}/${name}`} ]`;
