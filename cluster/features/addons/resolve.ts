// Turns the settings of an add-on and its preset into what is installed.

import { resolve } from 'node:path';
import {
  isRemoteKustomization,
  listRemoteEntries,
  readKustomizations,
} from '../../../kube/addons/kustomization-inputs.ts';
import type { Addon, AddonSource, PresetVersion } from '../../../kube/addons/types.ts';
import type { ChartSource } from '../../../kube/helm/chart.ts';
import type { RemoteChart } from '../../../lib/internal.ts';
import { deepMerge } from '../../../lib/internal.ts';
import { pinChart, pinFile, pinKustomization } from '../../core/pins.ts';
import type { SourceVars } from '../../core/sources.ts';
import { type Preset, type PresetSource, resolveVersion } from './preset.ts';
import { type AddonSettings, defaultTimeout, hasSource, isHttp, listManifests } from './settings.ts';

export interface AddonDefinition<V> {
  readonly settings: AddonSettings;
  readonly preset?: Preset<V> | undefined;
  /** Set for an entry of the var `addons`. */
  readonly listed?: boolean;
  readonly controlPlaneRunsPods?: boolean;
  /** The directory that relative paths start in. Default: the working directory. */
  readonly folder?: string;
}

/** Where an add-on comes from, without the settings of a release. */
type Location = { readonly type: 'chart'; readonly chart: ChartSource } | Exclude<AddonSource, { type: 'chart' }>;

/**
 * @param folder - the directory that relative paths start in
 * @param installed - a version of the preset to use instead of its default
 * @throws BadInput if a remote source has no checksum and is not in the lock file
 */
export function resolveAddon<V extends SourceVars>(
  name: string,
  { settings, preset, listed = false, controlPlaneRunsPods }: AddonDefinition<V>,
  vars: V,
  folder: string,
  installed?: PresetVersion,
): Addon {
  const version = installed?.version ?? (preset && resolveVersion(preset, settings, vars)) ?? '';
  const input = { vars, version, settings, controlPlaneRunsPods };
  const upstream = hasSource(settings) ? undefined : preset?.source(input);
  const checksums = installed?.checksums ?? (settings.sha256 === undefined ? [] : [settings.sha256]);
  const location = upstream ? locatePreset(upstream, checksums, vars) : locateOwn(settings, vars, folder);
  const values = deepMerge(preset?.values?.(input) ?? {}, settings.values ?? {});
  const { adopt = false, skipCrds, apiVersions } = settings;
  const release = { release: settings.release ?? name, values, adopt, skipCrds, apiVersions };
  return {
    name,
    listed,
    namespace: settings.namespace ?? preset?.namespace ?? (location?.type === 'chart' ? name : undefined),
    privileged: preset?.privileged ?? false,
    preset: upstream && location && { version, checksums: listChecksums(location) },
    source: location?.type === 'chart' ? { ...location, ...release } : location,
    patch: (objects) => preset?.patch?.(objects, input) ?? objects,
    objects: [...(preset?.objects?.(input) ?? []), ...(settings.objects ?? [])],
    wait: settings.wait ?? true,
    timeout: settings.timeout ?? defaultTimeout,
  };
}

function locatePreset(source: PresetSource, checksums: readonly string[], vars: SourceVars): Location {
  if ('chart' in source) return remoteChart(source.chart, checksums[0] ?? source.chart.sha256, vars);
  const known = checksums.length === source.manifests.length ? checksums : [];
  const files = source.manifests.map(({ url, sha256 }, i) => pinFile(vars, { url, sha256: known[i] ?? sha256 }));
  return { type: 'manifest', files };
}

function listChecksums(location: Location): readonly string[] {
  const parts = location.type === 'manifest' ? location.files : ['chart' in location ? location.chart : location.from];
  return parts.flatMap((part) => ('sha256' in part ? (part.sha256 ?? []) : []));
}

function locateOwn(settings: AddonSettings, vars: SourceVars, folder: string): Location | undefined {
  const { chart, manifest, kustomization, sha256 } = settings;
  const inProject = (path: string) => ({ path: resolve(folder, path) });
  if (chart !== undefined) {
    const remote = parseChart(chart, settings);
    const { login, plainHttp } = settings;
    if (remote === undefined) return { type: 'chart', chart: inProject(chart) };
    return remoteChart({ ...remote, login, plainHttp }, sha256, vars);
  }
  if (manifest !== undefined) {
    const files = listManifests(settings).map((url) => (isHttp(url) ? pinFile(vars, { url, sha256 }) : inProject(url)));
    return { type: 'manifest', files };
  }
  if (kustomization === undefined) return undefined;
  if (!isRemoteKustomization(kustomization)) return localKustomization(inProject(kustomization).path, vars);
  const pinned = pinKustomization(vars, { url: kustomization, sha256 });
  return 'url' in pinned ? { type: 'kustomization', from: pinned } : { type: 'manifest', files: [pinned] };
}

function localKustomization(path: string, vars: SourceVars): Location {
  const urls = readKustomizations(path).flatMap(listRemoteEntries);
  const isFile = (url: string): boolean => isHttp(url) && /^[^?]*\.(?:ya?ml|json)(?:\?|$)/.test(url);
  const remote = Object.fromEntries(
    urls.map((url) => [url, (isFile(url) ? pinFile : pinKustomization)(vars, { url })]),
  );
  return { type: 'kustomization', from: { path, remote } };
}

/** Returns undefined for a chart in the project. */
function parseChart(chart: string, { repository, version = '' }: AddonSettings): RemoteChart | undefined {
  if (repository !== undefined) return { repository, name: chart, version };
  if (isHttp(chart)) return { url: chart };
  const [, registry, name] = /^(oci:\/\/.+)\/([^/]+)$/.exec(chart) ?? [];
  return registry === undefined || name === undefined ? undefined : { repository: registry, name, version };
}

function remoteChart(upstream: RemoteChart, sha256: string | undefined, vars: SourceVars): Location {
  const { login, ...chart } = pinChart(vars, { ...upstream, sha256 });
  return { type: 'chart', chart: { ...chart, username: login?.user, password: login?.password } };
}
