import { readFileSync } from 'node:fs';
import { badInput, type HostView } from '../../lib/index.ts';
import { networkManifest } from '../../roles/network-manifest/index.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

/** One that konverge does not know: a manifest of the operator's. */
export const manifest = {
  name: 'manifest',
  install: networkManifest.for(buildNetworkManifestVars),
  ports: ({ network }) => (network.manifest?.ports ?? []).map((what) => ({ what, askedBy: 'hosts' })),
  ready: ({ network }) => (network.manifest === undefined ? {} : { timeout: network.manifest.timeout }),
} as const satisfies NetworkPlugin;

/** @throws BadInput when the file cannot be read */
export function buildNetworkManifestVars({ vars }: HostView<NetworkVars>) {
  const { file, url, sha256 } = vars.network.manifest ?? {};
  const common = { apiPort: vars.cluster.apiPort };
  if (url !== undefined && sha256 !== undefined) return { ...common, source: { urls: [url], sha256 } };
  return file === undefined ? common : { ...common, text: textOf(file) };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw badInput(`network.manifest.file: ${file} cannot be read`, {
      cause,
      fix: 'give its path from the folder in which konverge is started',
    });
  }
}
