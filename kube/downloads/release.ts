// Installs an upstream release. A role's schema looks it up with `withSource` or `withRelease`, and its body calls
// `prepareRelease`.

import type { z } from 'zod';
import {
  type AnyResource,
  type Artifact,
  type Context,
  type Script,
  sh,
  sourceFor,
  takeover,
} from '../../lib/index.ts';
import { type ArchiveOptions, archiveReceipts, programArchive, programDownload, rootFile } from '../../lib/internal.ts';
import { showingSetting } from '../host/replacement.ts';
import { describeBundled } from './bundle-index.ts';
import { type CatalogueOptions, fromCatalogue, resolveSource, resolveVersion } from './defaults.ts';
import { chooseVersion, defaultVersion, withChoice } from './effective-version.ts';
import { type ComponentName, components } from './installed-release.ts';
import { getBundleUrl } from './mirrors.ts';
import { leftAsInstalled, noDownload } from './no-download.ts';
import { identifyDownload, noteSecurityFault } from './security-note.ts';
import { artifactSources, type Artifact as Program, type SourceVars } from './sources.ts';
import { startProgram } from './start-commands.ts';
import { downloadTools, type ToolVars, toolsUnless } from './tools.ts';

interface ReleaseVars {
  /** Set if the caller has chosen no release. */
  readonly catalogue?: SourceVars | undefined;
  readonly version?: string | undefined;
  readonly source?: Artifact | undefined;
  readonly enabled?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
}

type ReleaseInput = z.ZodType<ReleaseVars & CatalogueOptions>;
type WithoutOptions<Input extends ReleaseInput> = Omit<z.output<Input>, keyof CatalogueOptions>;
type WithSource<Vars> = Omit<Vars, 'version'> & ToolVars;
type WithRelease<Vars> = Vars & ToolVars & { readonly version: string };

/** Returns the schema of a role, which replaces `version` by its download from the catalogue. */
export const withSource = <Input extends ReleaseInput>(
  name: Program,
  input: Input,
): z.ZodPipe<Input, z.ZodTransform<Awaited<WithSource<WithoutOptions<Input>>>, z.output<Input>>> =>
  input.transform(fromCatalogue((vars: WithoutOptions<Input>, catalogue) => resolveDownload(name, vars, catalogue)));

/** Like `withSource`, for a role that also needs to know the version. */
export const withRelease = <Input extends ReleaseInput>(
  name: Program,
  input: Input,
): z.ZodPipe<Input, z.ZodTransform<Awaited<WithRelease<WithoutOptions<Input>>>, z.output<Input>>> =>
  input.transform(fromCatalogue((vars: WithoutOptions<Input>, catalogue) => resolveRelease(name, vars, catalogue)));

/** The lookup of `withRelease`, for a role that takes other defaults from the catalogue too. */
export function resolveRelease<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): WithRelease<Vars> {
  const version = resolveVersion(name, given, catalogue);
  return { ...given, ...resolveDownload(name, given, catalogue), version };
}

/** Replaces `version` by its download, unless the vars have a `source` or disable the role. */
function resolveDownload<Vars extends ReleaseVars>(
  name: Program,
  given: Vars,
  catalogue: SourceVars,
): WithSource<Vars> {
  const { version: _, ...vars } = given;
  const source = given.enabled === false ? {} : { source: resolveSource(name, given, catalogue) };
  const isDefault = given.version === undefined && given.source === undefined;
  return { ...vars, ...source, ...toolsUnless(given.source), ...(isDefault && { catalogue }) };
}

type RoleName = Exclude<ComponentName, 'calico'>;

interface CommonOptions {
  readonly name: RoleName;
  /** Exits 0 if konverge has installed the role. Default: the host has the receipt of its archive. */
  readonly isOwn?: Script;
}

/** The download is the program itself. */
interface ProgramOptions extends CommonOptions {
  readonly path: string;
}

/** The download is an archive. */
interface MemberOptions<Vars> extends CommonOptions {
  /** The paths of the programs in the archive. */
  readonly members: readonly string[] | ((vars: Vars) => readonly string[]);
  /** Default: /usr/local/bin. */
  readonly dir?: string;
  /** The name of the receipt, which is by default that of the role, and the leading folders to remove from the paths. */
  readonly archive?: Pick<ArchiveOptions, 'name' | 'strip'>;
  /** Whether a change shows both versions, for which the first member must accept `--version`. Default: true. */
  readonly showsVersion?: boolean;
}

export interface InstallOptions {
  /** The role's other files, which the `takeover` protects too. `install` does not write them. */
  readonly takeoverOf?: readonly AnyResource[];
  /** Resources that go between the download tools and the programs. */
  readonly beforePrograms?: readonly AnyResource[];
}

export interface Release<Vars> {
  /** The role's vars, with the version that this host gets. */
  readonly vars: Vars;
  /** The resource that writes the programs, for `restartOn`. `install` includes it. */
  readonly programs: AnyResource;
  /** Returns what to ensure: the `takeover` of the programs, the download tools, and the programs. */
  install(options?: InstallOptions): readonly AnyResource[];
}

/**
 * Chooses the release for this host, notes its known security faults, and returns the resources that install it.
 * @example
 * ```ts
 * const release = await prepareRelease(context, vars, { name: 'crictl', members: ['crictl'] });
 * await ensure(release.install({ takeoverOf: [config] }), config);
 * ```
 */
export async function prepareRelease<Vars extends ReleaseVars & ToolVars>(
  context: Context,
  given: Vars,
  options: ProgramOptions | MemberOptions<Vars>,
): Promise<Release<Vars>> {
  const { name, isOwn = hasReceipt(name) } = options;
  const vars = await chooseRelease(name, context, given);

  const download = sourceFor(context.facts, components[name].releases[0], vars.source ?? {});
  const programs = 'path' in options ? singleProgram(download, options) : archiveMembers(download, vars, options);

  const version = vars.version ?? identifyDownload(name, download);
  noteSecurityFault(context, name, { version, isRoleDefault: given.catalogue !== undefined });

  return {
    vars,
    programs,
    install: ({ takeoverOf = [], beforePrograms = [] } = {}) => [
      takeover(name, { of: [programs, ...takeoverOf], allow: vars.takeOver, isOwn }),
      ...downloadTools(vars),
      ...beforePrograms,
      programs,
    ],
  };
}

/**
 * Returns the vars with the release to install. Unless the caller has chosen one, a host keeps a newer release, and also
 * an earlier default, so that an update of konverge restarts nothing.
 */
async function chooseRelease<Vars extends ReleaseVars & ToolVars>(
  name: RoleName,
  context: Context,
  vars: Vars,
): Promise<Vars> {
  // The role helm is always given its source.
  if (vars.catalogue === undefined || name === 'helm') return vars;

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

type Download = ReturnType<typeof sourceFor>;

const singleProgram = (download: Download, { path }: ProgramOptions): AnyResource =>
  showingVersion(path, download, programDownload(path, { ...rootFile, ...download, mode: 0o755 }, startProgram));

function archiveMembers<Vars extends ReleaseVars>(
  download: Download,
  vars: Vars,
  options: MemberOptions<Vars>,
): AnyResource {
  const { name, members, dir = '/usr/local/bin', archive, showsVersion = true } = options;
  const paths = typeof members === 'function' ? members(vars) : members;
  const programs = paths.map((path) => [path, path.replace(/^.*\//, '')] as const);

  const installed = releaseArchive(dir, { name, ...archive, ...download, members: Object.fromEntries(programs) });
  if (!showsVersion) return installed;
  return showingVersion(`${dir}/${programs[0]?.[1]}`, { ...download, version: vars.version }, installed);
}

/** Installs the members of a release archive, once each of them has started. */
export function releaseArchive(dir: string, options: ArchiveOptions): AnyResource {
  const archive = programArchive(dir, options, startProgram);
  return options.sha256 === noDownload ? leftAsInstalled(archive) : archive;
}

/** Shows both versions when the resource replaces the program. Without `version`, the new one comes from its URL. */
function showingVersion(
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
