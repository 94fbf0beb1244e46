import { type HostView } from '../../lib/index.ts';
import { networkManifest } from '../../roles/network-manifest/index.ts';
import { pinFile } from '../artifacts/pins.ts';
import { portsFor, refuseOtherPlugins } from './addon.ts';
import { readNetworkManifest } from './local-path.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

/** Installs any other network plugin from a manifest that the operator supplies. */
export const manifest: NetworkPlugin<'manifest'> = {
  name: 'manifest',
  install: networkManifest.for(buildNetworkManifestVars),
  preflight: refuseOtherPlugins((vars) => {
    const { file, url } = vars.network.manifest ?? {};
    return { plugin: 'manifest', manifest: file === undefined ? { url } : { text: readNetworkManifest(vars, file) } };
  }),
  ports: ({ network }) => portsFor('hosts', network.manifest?.ports ?? []),
  ready: ({ network }) => (network.manifest === undefined ? {} : { timeout: network.manifest.timeout }),
};

/** Builds the vars of role network-manifest. @throws BadInput if the manifest file cannot be read */
export function buildNetworkManifestVars({ vars }: HostView<NetworkVars>) {
  const { file, url, sha256 } = vars.network.manifest ?? {};
  const common = { apiPort: vars.cluster.apiPort };
  if (url !== undefined) {
    const source = pinFile(vars, { url, sha256 });
    // Bundles and mirrors that were set up for konverge 0.4.0 do not have the manifest.
    return { ...common, source: { ...source, urls: [...new Set([...source.urls, url])] } };
  }
  return file === undefined ? common : { ...common, text: readNetworkManifest(vars, file) };
}
