// What the lock file pins. See docs/operations/lock-file.md.

import { hash } from 'node:crypto';
import { trimTrailingSlashes } from './paths.ts';
import type { Secret } from './secret.ts';

/** A chart archive at a URL, or an exact version in a repository (`http(s)://`) or an OCI registry (`oci://`). */
export type RemoteChart = (
  | { readonly url: string }
  | { readonly repository: string; readonly name: string; readonly version: string }
) & {
  readonly login?: { readonly user: string; readonly password: Secret<string> } | undefined;
  /** The OCI registry has no TLS. */
  readonly plainHttp?: boolean | undefined;
};

/** Where the controller can get pinned content. */
export type PinSource =
  | { readonly url: string; readonly chart?: undefined; readonly kustomization?: undefined }
  | { readonly chart: RemoteChart; readonly kustomization?: undefined }
  | { readonly kustomization: string; readonly chart?: undefined };

export const pinKinds = ['charts', 'files', 'kustomizations', 'releases'] as const;

export type PinKind = (typeof pinKinds)[number];

/** Identifies an entry of the lock file. The name is the same with every mirror, and contains no secret. */
export interface PinId {
  readonly kind: PinKind;
  readonly name: string;
}

export interface PinRequest extends PinId {
  /** In order of preference. */
  readonly sources: readonly PinSource[];
  /** The checksum from the vars or the catalogue, which needs no entry. */
  readonly sha256?: string | undefined;
  /** Requests with the same group are the architectures of one release. Upstream need not publish all of them. */
  readonly group?: string | undefined;
}

/** The pins of one inventory. */
export interface Pins {
  /** The command that writes them. */
  readonly command: string;
  /** Returns the pinned sha256. The `lock` and `bundle` commands also record the request. */
  readonly find: (request: PinRequest) => string | undefined;
  /** Lists the names and checksums of one kind. */
  readonly list: (kind: PinKind) => readonly (readonly [name: string, sha256: string])[];
}

export const noPins: Pins = { command: 'npx konverge lock', find: ({ sha256 }) => sha256, list: () => [] };

/** Query parameters that select content. Any other may be a token. */
const publicParameter = /^(?:ref|version|submodules|timeout|raw)=/;

/** Removes the credentials from a URL, and replaces the query parameters that may be secret with their hash. */
export function publicUrl(url: string): string {
  const [base = '', ...query] = url.replace(/^((?:git::)?[a-z][a-z+]*:\/\/)[^/]*@/i, '$1').split('?');
  if (query.length === 0) return base;
  const parameters = query.join('?').split('&');
  const hidden = parameters.filter((parameter) => !publicParameter.test(parameter));
  const digest = hash('sha256', hidden.join('&')).slice(0, 8);
  const shown = parameters.filter((parameter) => publicParameter.test(parameter));
  return `${base}?${[...shown, ...(hidden.length === 0 ? [] : [`hidden-${digest}`])].join('&')}`;
}

/** Returns a chart's name in the lock file, such as `https://charts.example.com/app@1.2.3`. */
export const chartPinName = (chart: RemoteChart): string =>
  'url' in chart
    ? publicUrl(chart.url)
    : `${trimTrailingSlashes(publicUrl(chart.repository))}/${chart.name}@${chart.version}`;

/** Returns the path of pinned content in a bundle. */
export const pinnedPath = (kind: PinKind, sha256: string): string =>
  `pinned/${sha256}${kind === 'charts' ? '.tgz' : ''}`;

/** A chart, manifest, kustomization or release with its checksum. */
export interface Pinned extends PinRequest {
  readonly sha256: string;
}

export interface Recorder extends Pins {
  /** Returns each distinct request so far, with the sources of all hosts that made it. */
  readonly requests: () => readonly PinRequest[];
  /** Returns the requests that were answered, each with its checksum. */
  readonly found: () => readonly Pinned[];
}

/** Wraps pins, and records what is looked up in them. */
export function recordPins(pins: Pins): Recorder {
  const recorded = new Map<string, PinRequest>();
  return {
    ...pins,
    find(request) {
      const key = JSON.stringify([request.kind, request.name, request.sha256]);
      const all = [...(recorded.get(key)?.sources ?? []), ...request.sources];
      const sources = [...new Map(all.map((source) => [JSON.stringify(source), source])).values()];
      recorded.set(key, { ...request, sources });
      return pins.find(request);
    },
    requests: () => [...recorded.values()],
    found: () =>
      [...recorded.values()].flatMap((request) => {
        const sha256 = pins.find(request);
        return sha256 === undefined ? [] : [{ ...request, sha256 }];
      }),
  };
}

/** Answers a missing pin with a placeholder, so that the vars of every role can be built before the lock file is complete. */
export const withPlaceholders = (pins: Pins): Pins => ({
  ...pins,
  find: (request) => pins.find(request) ?? hash('sha256', request.name),
});
