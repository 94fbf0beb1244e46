import { z } from 'zod';
import { findHealthyControlPlane, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { checkPluginChange } from '../../kube/network/running-plugin.ts';
import { defineRole } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';

const text = z.string().optional();

const pluginPreflightVars = z.strictObject({
  plugin: z.string().describe('value of network.plugin'),
  release: text.describe('NAMESPACE/NAME of its Helm release'),
  adopt: z.boolean().optional().describe('the running plugin is this chart, although konverge did not install it'),
  backend: text.describe('encapsulation, which cannot change'),
  version: text.describe('version to apply, if the plugin cannot skip a minor version'),
  keepsVersion: z.boolean().optional().describe('version is only a default, and the installed version is kept'),
  ipam: text.describe('IPAM mode of Cilium, which cannot change'),
  manifest: z.strictObject({ text, url: text }).optional().describe('content or URL of network.manifest'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/** Refuses a network plugin other than the one that the cluster runs. Changes nothing, and passes if there is no cluster yet. */
export const pluginPreflight = defineRole({
  name: 'plugin-preflight',
  vars: pluginPreflightVars,
  async run(context, vars) {
    const via = await findHealthyControlPlane(context, vars);
    if (via !== undefined) assertNoProblems(await checkPluginChange(via, hostApiServer(via.host, vars), vars));
  },
});
