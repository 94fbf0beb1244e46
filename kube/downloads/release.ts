// What the roles share that install an upstream release.

import {
  type AnyResource,
  type Artifact,
  type Context,
  type Facts,
  type Script,
  sh,
  sourceFor,
} from '../../lib/index.ts';
import { type ArchiveOptions, archiveReceipts, programArchive } from '../../lib/internal.ts';
import { showingSetting } from '../host/replacement.ts';
import { describeBundled } from './bundle-index.ts';
import { resolveSource, resolveVersion } from './defaults.ts';
import { chooseVersion, defaultVersion, unlessKept, withChoice } from './effective-version.ts';
import { type ComponentName, components } from './installed-release.ts';
import { getBundleUrl } from './mirrors.ts';
import { artifactSources, type Artifact as Program, type SourceVars } from './sources.ts';
import { startProgram } from './start-commands.ts';
import { downloadTools, type ToolVars, toolsUnless } from './tools.ts';

interface ReleaseVars {
  /** Set if the caller has chosen no release. */
  readonly catalogue?: SourceVars;
  readonly version?: string | undefined;
  readonly source?: Artifact | undefined;
  readonly enabled?: boolean | undefined;
}

/** Replaces `version` by its download, unless the vars have a `source` or disable the role. */
export function withSource<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): Omit<Vars, 'version'> & ToolVars {
  const { version: _, ...vars } = given;
  const source = given.enabled === false ? {} : { source: resolveSource(name, given, catalogue) };
  const isDefault = given.version === undefined && given.source === undefined;
  return { ...vars, ...source, ...toolsUnless(given.source), ...(isDefault && { catalogue }) };
}

/** Like `withSource`, for a role that also needs to know the version. */
export function withRelease<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): Vars & ToolVars & { readonly version: string } {
  const version = resolveVersion(name, given, catalogue);
  return { ...given, ...withSource(name, given, catalogue), version };
}

/**
 * Returns the vars with the release to install. Unless the caller has chosen one, a host keeps a newer release, and also
 * an earlier default, so that an update of konverge restarts nothing.
 */
export async function chooseRelease<Vars extends ReleaseVars & ToolVars>(
  name: Exclude<ComponentName, 'calico' | 'helm'>,
  context: Context,
  vars: Vars,
): Promise<Vars> {
  if (vars.catalogue === undefined) return vars;
  // The host needs curl to ask the bundle.
  if (getBundleUrl(vars.catalogue) !== undefined) await context.ensure(downloadTools(vars));
  const chosen = await chooseCatalogue(name, context, vars.catalogue);
  const { key } = components[name];
  return chosen === undefined ? vars : { ...vars, version: chosen.versions[key], source: artifactSources(key, chosen) };
}

/** Returns the catalogue with the version that this host gets, or undefined if that is the default. */
export async function chooseCatalogue(
  name: ComponentName,
  context: Context,
  catalogue: SourceVars,
): Promise<SourceVars | undefined> {
  const choice = await chooseVersion(context, components[name], catalogue, 'former');
  const { key, version, origin } = choice;
  if (origin === 'default') return undefined;
  const fallback = defaultVersion(key, catalogue);
  const text =
    origin === 'bundle'
      ? describeBundled(name, version, fallback)
      : `keeping ${name} ${version}; to install the default, set version: '${fallback}'`;
  context.note(text, { id: 'kept-release' });
  return withChoice(catalogue, choice);
}

/** Installs the members of a release archive, once each of them has started. */
export const releaseArchive = (dir: string, options: ArchiveOptions): AnyResource =>
  unlessKept(options, programArchive(dir, options, startProgram));

/** Installs programs from a release archive into `dir`. The first of `members` tells the installed version. */
export function releasePrograms(
  name: string,
  facts: Facts,
  { source = {}, version }: ReleaseVars,
  { members, dir = '/usr/local/bin' }: { readonly members: readonly string[]; readonly dir?: string },
): AnyResource {
  const release = sourceFor(facts, name, source);
  const programs = members.map((member) => [member, member.replace(/^.*\//, '')] as const);
  const installed = releaseArchive(dir, { name, ...release, members: Object.fromEntries(programs) });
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

/** Exits 0 if the file at `path` is the one that konverge has installed from the archive with this checksum. */
export const isFromArchive = (name: string, sha256: string, path: string): Script =>
  sh`grep -qsxF ${`archive ${sha256}`} ${`${archiveReceipts}/${name}`} &&
  grep -qxF "$(sha256sum ${path})" ${`${archiveReceipts}/${name}`}`;
