import { z } from 'zod';
import { fields, type HostView } from '../../../../lib/index.ts';
import { networkManifest } from '../../../../roles/network-manifest/index.ts';
import { pinFile } from '../../../core/pins.ts';
import { type AdmissionVars, buildAdmissionVars } from '../../../core/settings.ts';
import { type NetworkPlugin, type PluginVars, portsFor, readNetworkManifest, refuseOtherPlugins } from '../plugin.ts';

/** The settings of `network.plugin: manifest`. */
export const manifestSettings = z
  .strictObject({
    file: z
      .string()
      .min(1)
      .optional()
      .describe('path of the manifest, relative to the inventory file; alternative to url'),
    url: z.url().optional().describe('URL of the manifest, reachable from the control-plane nodes'),
    sha256: fields.sha256.optional().describe('checksum of the manifest at url; default: the one in the lock file'),
    ports: z
      .array(fields.portRange)
      .default([])
      .describe(
        'ports that the plugin uses on every node, such as 8472/udp; preflight checks them and the firewall opens them',
      ),
    timeout: fields.seconds.default(600).describe('seconds to wait for the next Node to be Ready'),
  })
  .refine(({ file, url }) => (file === undefined) !== (url === undefined), {
    error: 'must name exactly one manifest',
    params: { fix: 'set either file or url' },
  });

type ManifestVars = PluginVars<{ readonly manifest?: z.output<typeof manifestSettings> | undefined }>;

/** Installs any other network plugin from a manifest that the operator supplies. */
export const manifest: NetworkPlugin<'manifest', ManifestVars> = {
  name: 'manifest',
  install: networkManifest.for(buildNetworkManifestVars),
  preflight: refuseOtherPlugins<ManifestVars>((vars) => {
    const { file, url } = vars.network.manifest ?? {};
    return { plugin: 'manifest', manifest: file === undefined ? { url } : { text: readNetworkManifest(vars, file) } };
  }),
  ports: ({ network }) => portsFor('hosts', network.manifest?.ports ?? []),
  ready: ({ network }) => (network.manifest === undefined ? {} : { timeout: network.manifest.timeout }),
};

/** Builds the vars of role network-manifest. @throws BadInput if the manifest file cannot be read */
export function buildNetworkManifestVars({ vars }: HostView<ManifestVars & AdmissionVars>) {
  const { file, url, sha256 } = vars.network.manifest ?? {};
  const common = { ...buildAdmissionVars(vars), apiPort: vars.cluster.apiPort };
  if (url !== undefined) {
    const source = pinFile(vars, { url, sha256 });
    // Bundles and mirrors that were set up for konverge 0.4.0 do not have the manifest.
    return { ...common, source: { ...source, urls: [...new Set([...source.urls, url])] } };
  }
  return file === undefined ? common : { ...common, text: readNetworkManifest(vars, file) };
}
