import { waitIfLegacy, withVariant } from '../../lib/compat/calico.ts';
import { type Context, concurrentProbe, defineRole, download, type Probe, sh } from '../../lib/index.ts';
import { type ApiServer, applyClusterManifest, defineKubectl, hostApiServer } from '../../lib/kubernetes/internal.ts';
import { problemIf } from '../preflight/diagnostics.ts';
import { calicoManifestPath, calicoWorkloads, capTyphaReplicas } from './network.ts';
import { calicoObjects } from './objects.ts';
import { type CalicoVars, calicoVars, defaultTyphaReplicas } from './vars.ts';

/**
 * Installs Calico as the cluster's network plugin. Run it on the control-plane nodes: only the first healthy one
 * applies the manifest. The network-ready role waits for the pods to start.
 */
export const calico = defineRole({
  name: 'calico',
  vars: calicoVars.overwrite(withVariant),
  refuse: ({ source, variant, encapsulation, mode, typhaReplicas }, _host, inventory) => [
    ...source.urls
      .filter((url) => /\/(master|main|blob)\//.test(url))
      .map((url) => ({
        message: `source.urls: ${url} points to a branch or a web page`,
        fix: 'use the raw file of a release tag',
      })),
    ...problemIf(encapsulation === 'vxlan' && mode === 'Never', {
      message: 'mode Never requires BGP routing, which is disabled with vxlan',
      fix: 'use mode Always or CrossSubnet',
    }),
    ...problemIf(variant === 'typha' && typhaReplicas > Math.max(inventory.length, defaultTyphaReplicas), {
      message: `typhaReplicas is ${typhaReplicas}, but each replica needs its own host`,
      fix: `set it to ${inventory.length} or less`,
    }),
  ],
  run: (context, vars) => installCalico(context, { ...vars, typhaReplicas: capTyphaReplicas(vars, context.inventory) }),
});

/**
 * Downloads the manifest to every control-plane node, so that any of them can apply it.
 * @throws Refused if no control-plane node is healthy
 */
async function installCalico(context: Context, vars: CalicoVars): Promise<void> {
  const applied = await applyClusterManifest(context, vars, {
    name: 'calico',
    kept: download(calicoManifestPath, vars.source),
    path: calicoManifestPath,
    sha256: vars.source.sha256,
    objects: (documents) => calicoObjects(documents, vars),
  });
  if (!applied) return;
  const api = hostApiServer(context.host, vars);
  await waitIfLegacy(context, vars, calicoWorkloads(vars), api);
  const pools = await context.read(ipPoolsProbe(api));
  if (pools.length === 0 || pools.includes(vars.podSubnet)) return;
  context.note(
    `Calico's IP pool is ${pools.join(', ')}, not ${vars.podSubnet}: changing podSubnet does not update an existing pool`,
  );
}

/** Reads the CIDRs of Calico's IP pools. calico-node creates the first pool if it finds none at startup. */
function ipPoolsProbe(api: ApiServer): Probe<readonly string[]> {
  return {
    script: concurrentProbe(sh`${defineKubectl(api)}
k get ippools.crd.projectcalico.org -o 'jsonpath={.items[*].spec.cidr}' 2>/dev/null || :`),
    parse: (out) => out.toString('utf8').trim().split(/\s+/).filter(Boolean),
  };
}

export {
  /** @deprecated Internal. */ calicoPorts,
  /** @deprecated Internal. */ calicoWorkloads,
} from './network.ts';
export { calicoSettings, calicoVars } from './vars.ts';
