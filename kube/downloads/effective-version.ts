// Chooses the version of a component that the operator has not set. See docs/operations/upgrade.md.

import type { Context, HostHandle } from '../../lib/index.ts';
import { compareVersions, getPins } from '../../lib/internal.ts';
import { shareReads } from '../api/shared-reads.ts';
import { listOtherHosts, queryHosts } from '../query-hosts.ts';
import { defaultHelmVersion, formerDefaults, knownChecksums } from '../releases/index.ts';
import { readBundleIndex } from './bundle-index.ts';
import { askVersion, type Component, type Installation, readInstallation } from './installed-release.ts';
import { getBundleUrl } from './mirrors.ts';
import { noDownload } from './no-download.ts';
import type { SourceVars } from './sources.ts';

/**
 * Which installed releases stay: only `newer` ones (upgrade), also all that are `installed` in a cluster (site), or
 * also the `former` defaults (a role on its own).
 */
export type Keep = 'newer' | 'installed' | 'former';

export interface Choice {
  readonly key: Component['key'];
  readonly version: string;
  readonly origin: 'default' | 'bundle' | 'installed';
  /** The entry that `checksums` needs for a release that only the host knows. */
  readonly checksums?: SourceVars['checksums'];
}

export const defaultVersion = (key: Component['key'], { versions }: SourceVars): string =>
  versions[key] ?? defaultHelmVersion(versions.kubernetes);

/** Returns the vars with the chosen version. */
export const withChoice = <V extends SourceVars>(vars: V, { key, version, checksums }: Choice): V => ({
  ...vars,
  versions: { ...vars.versions, [key]: version },
  ...(checksums && { checksums: { ...vars.checksums, ...checksums } }),
});

/** Chooses between the installed release, that of the bundle and the default. The bundle is asked only before a download. */
export async function chooseVersion(
  context: Context,
  component: Component,
  vars: SourceVars,
  keep: Keep,
): Promise<Choice> {
  const { key } = component;
  const defaultChoice: Choice = { key, version: defaultVersion(key, vars), origin: 'default' };

  const found = await findInstallation(context, component, vars);
  const installed = found && (await identify(found.host, component, found.installation, vars));
  if (installed?.version === defaultChoice.version) return defaultChoice;

  const isInCluster = found?.installation.isInCluster === true;
  if (installed !== undefined && staysInstalled(keep, { component, installed, defaultChoice, isInCluster }))
    return installed;

  // Nothing is downgraded.
  const available = (await findInBundle(context, component, vars)) ?? defaultChoice;
  return installed === undefined || isNewer(available, installed) ? available : installed;
}

interface Comparison {
  readonly component: Component;
  readonly installed: Choice;
  readonly defaultChoice: Choice;
  readonly isInCluster: boolean;
}

/** Whether the installed release stays, whichever releases the bundle has. */
function staysInstalled(keep: Keep, { component, installed, defaultChoice, isInCluster }: Comparison): boolean {
  if (keep === 'newer') return false;

  const earlierDefaults = formerDefaults.get(`${component.releases[0]}-${defaultChoice.version}`) ?? [];
  const mayBeOlder = keep === 'installed' ? isInCluster : earlierDefaults.includes(installed.version);
  return mayBeOlder || isNewer(installed, defaultChoice);
}

type Versioned = Pick<Choice, 'version'>;

const isNewer = (a: Versioned, b: Versioned): boolean => compareVersions(a.version, b.version) > 0;

async function findInstallation(
  context: Context,
  component: Component,
  { versions }: SourceVars,
): Promise<{ readonly host: HostHandle; readonly installation: Installation } | undefined> {
  const readOn = async (host: HostHandle) => {
    const installation = await readInstallation(host, component);
    return installation && { host, installation };
  };
  const local = await readOn(context);
  if (local !== undefined || component.key !== 'calico') return local;

  // Any control-plane node may apply Calico, so a new one must get the manifest that the others have.
  const peers = listOtherHosts(context).filter(({ groups }) => groups.includes('controlPlane'));
  // In an upgrade, every worker asks too, before the manifest is replaced.
  const purpose = `release of Calico for ${versions.kubernetes}`;
  const isControlPlane = context.host.groups.includes('controlPlane');
  const readOnPeer = (peer: HostHandle) => readOn(isControlPlane ? peer : shareReads(context, peer, { purpose }));
  return (await queryHosts(context, peers, readOnPeer)).find(({ answer }) => answer)?.answer;
}

/** Returns the installed release, or undefined for files that are replaced like any other drift. */
async function identify(
  host: HostHandle,
  component: Component,
  { sha256, isModified }: Installation,
  vars: SourceVars,
): Promise<Choice | undefined> {
  if (sha256 === undefined && !isModified) return undefined;

  // The checksum of the last download identifies a known release, unless the program has been replaced since.
  const { key } = component;
  const fallback = { version: defaultVersion(key, vars) };
  const known = listKnownReleases(component, vars);
  const matching = known.filter((release) => release.sha256 === sha256);
  const match = matching.find(({ version }) => version === fallback.version) ?? matching[0];
  const recorded: Choice | undefined = match && { key, version: match.version, origin: 'installed' };
  if (recorded !== undefined && !isModified) return recorded;

  // Otherwise, only the program can tell its version.
  const reported = await askVersion(host, component);
  if (reported === undefined) return recorded;
  const { name, version } = reported;
  const choice: Choice = { key, version, origin: 'installed' };
  const isKnown = known.some((release) => release.name === name && release.version === version);

  // An edited manifest is downloaded again.
  if (key === 'calico' && isKnown) return choice;

  // Files that differ from their download are drift, unless they are a newer release.
  const differsFromDownload = isModified || isKnown;
  if (differsFromDownload && !isNewer(reported, recorded ?? fallback)) return recorded;

  // The vars need a checksum for this release, and only the host can have one.
  const sum = isModified || sha256 === undefined ? noDownload : sha256;
  return { ...choice, checksums: { [`${name}-${version}`]: key === 'calico' ? sum : { [host.facts.arch]: sum } } };
}

/** Returns the newest known release in the bundle, unless the bundle has the default. */
async function findInBundle(host: HostHandle, component: Component, vars: SourceVars): Promise<Choice | undefined> {
  if (getBundleUrl(vars) === undefined) return undefined;
  const { key } = component;
  const index = await readBundleIndex(host, vars);
  const versions = listKnownReleases(component, vars)
    .filter(({ version, sha256, arch }) =>
      index.some(
        (file) =>
          file.sha256 === sha256 &&
          (arch === undefined || arch === host.facts.arch) &&
          (file.path.startsWith('pinned/') || file.path.includes(`/v${version}/`)),
      ),
    )
    .map(({ version }) => version);
  const version = versions.toSorted(compareVersions).at(-1);
  if (version === undefined || versions.includes(defaultVersion(key, vars))) return undefined;
  return { key, version, origin: 'bundle' };
}

interface KnownRelease {
  readonly name: string;
  readonly version: string;
  /** Undefined for a manifest. */
  readonly arch: string | undefined;
  readonly sha256: string;
}

/** Lists the releases that have a checksum in the vars, the catalogue or the lock file. */
function listKnownReleases({ releases }: Component, vars: SourceVars): readonly KnownRelease[] {
  return [...Object.entries(vars.checksums), ...knownChecksums, ...getPins(vars).list('releases')]
    .filter(([entry]) => entry.startsWith(releases[0]))
    .flatMap(([entry, sums]) => {
      const [, name = '', version = '', lockedArch] = /^(.+?)-(\d[^/]*)(?:\/(\w+))?$/.exec(entry) ?? [];
      if (!releases.includes(name)) return [];
      const files = typeof sums === 'string' ? [[lockedArch, sums] as const] : Object.entries(sums);
      return files.flatMap(([arch, sha256]) => (sha256 === undefined ? [] : { name, version, arch, sha256 }));
    });
}
