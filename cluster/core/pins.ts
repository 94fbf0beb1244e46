// Completes a source with its checksum from the lock file and its location on the configured mirror.

import { bundledUrl, lockFix, type Source } from '../../kube/downloads/sources.ts';
import { badInput } from '../../lib/index.ts';
import {
  chartPinName,
  getOwn,
  getPins,
  type PinRequest,
  type PinSource,
  publicUrl,
  type RemoteChart,
} from '../../lib/internal.ts';
import { type MirrorVars, mirroredUrls } from './mirrors.ts';

export { bundledUrl, lockFix, type Source };

export interface Checked {
  /** The checksum, if it is known. Default: the one in the lock file. */
  readonly sha256?: string | undefined;
}

export interface ChartVars extends MirrorVars {
  readonly containerd?: { readonly logins?: Readonly<Record<string, NonNullable<RemoteChart['login']>>> | undefined };
}

type Located = Checked & { readonly url: string };

/** Returns the download of a manifest or any other file. @throws BadInput if it has no checksum and no pin */
export function pinFile(vars: MirrorVars, { url, sha256: given }: Located): Source {
  const urls = mirroredUrls(vars, url);
  const sources = urls.map((source) => ({ url: source }));
  const sha256 = requirePin(vars, { kind: 'files', name: publicUrl(url), sources, sha256: given });
  const bundled = bundledUrl(vars, 'files', sha256);
  return { urls: bundled === undefined ? [...urls] : [bundled], sha256 };
}

/** Returns the location of a chart and the checksum of its archive. @throws BadInput if it has no checksum and no pin */
export function pinChart(vars: ChartVars, upstream: RemoteChart & Checked): RemoteChart & { readonly sha256: string } {
  const chart = mirroredChart(vars, upstream);
  const name = chartPinName(upstream);
  const sha256 = requirePin(vars, { kind: 'charts', name, sources: [{ chart }], sha256: upstream.sha256 });
  const url = bundledUrl(vars, 'charts', sha256);
  return url === undefined ? { ...chart, sha256 } : { url, sha256 };
}

/**
 * Returns a remote kustomization with the checksum of its rendered output. From a bundle, it returns the download of
 * that output.
 * @throws BadInput if it has no checksum and no pin
 */
export function pinKustomization(
  vars: MirrorVars,
  { url: upstream, sha256: given }: Located,
): Source | { readonly url: string; readonly sha256: string } {
  const [url] = mirroredUrls(vars, upstream);
  const name = publicUrl(upstream);
  const sha256 = requirePin(vars, { kind: 'kustomizations', name, sources: [{ kustomization: url }], sha256: given });
  const bundled = bundledUrl(vars, 'kustomizations', sha256);
  return bundled === undefined ? { url, sha256 } : { urls: [bundled], sha256 };
}

/** Returns the locations of an upstream source on the configured mirror. */
export function mirroredSources(vars: ChartVars, source: PinSource): readonly PinSource[] {
  if (source.chart !== undefined) return [{ chart: mirroredChart(vars, source.chart) }];
  if (source.kustomization !== undefined) return [{ kustomization: mirroredUrls(vars, source.kustomization)[0] }];
  return mirroredUrls(vars, source.url).map((url) => ({ url }));
}

/** A chart in a registry without a login of its own gets the one that the images of that registry have. */
function mirroredChart(vars: ChartVars, upstream: RemoteChart): RemoteChart {
  const chart = relocateChart(vars, upstream);
  const [, registry] = /^oci:\/\/([^/]+)/.exec('url' in chart ? '' : chart.repository) ?? [];
  const login = registry === undefined ? undefined : getOwn(vars.containerd?.logins ?? {}, registry);
  return chart.login === undefined && login !== undefined ? { ...chart, login } : chart;
}

function relocateChart(vars: MirrorVars, chart: RemoteChart): RemoteChart {
  const upstream = 'url' in chart ? chart.url : chart.repository;
  const [location] = mirroredUrls(vars, upstream);
  if (location === upstream) return chart;
  // The login belongs to upstream, so a mirror must not receive it.
  const { login: _, ...anonymous } = chart;
  return 'url' in anonymous ? { ...anonymous, url: location } : { ...anonymous, repository: location };
}

function requirePin(vars: MirrorVars, request: PinRequest): string {
  const sha256 = getPins(vars).find(request);
  if (sha256 !== undefined) return sha256;
  throw badInput(`${request.name} is not pinned in the lock file`, { fix: lockFix(vars) });
}
