import {
  changesMtu,
  checkCalicoChange,
  checkCalicoDowngrade,
  describeEffects,
  selectRegistry,
  updatePool,
} from '../../kube/calico/changes.ts';
import { calicoManifestPath, calicoWorkloads, capTyphaReplicas } from '../../kube/calico/network.ts';
import { calicoObjects } from '../../kube/calico/objects.ts';
import { calicoStateProbe, requireState } from '../../kube/calico/state.ts';
import { type CalicoVars, calicoVars, defaultTyphaReplicas } from '../../kube/calico/vars.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { applyClusterManifest } from '../../kube/manifests/cluster-manifest.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { type Context, defineRole, download } from '../../lib/index.ts';
import { assertNoProblems, problemIf } from '../../lib/internal.ts';
import { calicoInput, chooseCalico } from './defaults.ts';
import { waitIfLegacy, withVariant } from './deprecated.ts';

const role = defineRole({
  name: 'calico',
  vars: calicoInput,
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
  run: async (context, vars) => installCalico(context, await chooseCalico(context, vars)),
});

/**
 * Installs Calico as the cluster's network plugin. Run it on the control-plane nodes: only the first healthy one
 * applies the manifest. The network-ready role waits for the pods to start.
 */
export const calico = withDefaults(calicoVars.overwrite(withVariant), role);

/**
 * Downloads the manifest to every control-plane node, so that any of them can apply it.
 * @throws Refused if no control-plane node is healthy, or if the settings would break the running Calico
 */
async function installCalico(context: Context, vars: CalicoVars): Promise<void> {
  const api = hostApiServer(context.host, vars);
  const settings = { ...vars, typhaReplicas: capTyphaReplicas(vars, context.inventory) };
  const applied = await applyClusterManifest(context, vars, {
    name: 'calico',
    kept: download(calicoManifestPath, vars.source),
    path: calicoManifestPath,
    sha256: vars.source.sha256,
    objects: (documents) => calicoObjects(documents, settings),
    live: {
      probe: calicoStateProbe(api),
      async prepare(result) {
        const state = requireState(result ?? (await context.read(calicoStateProbe(api))));
        if (vars.refuseDowngrade === true) assertNoProblems(checkCalicoDowngrade(state, vars.version));
        assertNoProblems(await checkCalicoChange(context, api, state, vars));
        await updatePool(context, api, state, vars);
        for (const effect of describeEffects(state, vars)) context.note(effect);
        const annotateMtu = state.hasMtuAnnotation || changesMtu(state, vars);
        const imageRegistry = selectRegistry(state, vars);
        return (documents) => calicoObjects(documents, { ...settings, imageRegistry, annotateMtu });
      },
    },
  });
  if (!applied) return;
  const isChosen = vars.noteCappedReplicas ?? vars.typhaReplicas !== defaultTyphaReplicas;
  if (isChosen && vars.variant === 'typha' && settings.typhaReplicas < vars.typhaReplicas) {
    context.note(
      `calico.typhaReplicas is ${vars.typhaReplicas}, but Typha gets ${settings.typhaReplicas}: each replica needs its own node`,
    );
  }
  await waitIfLegacy(context, vars, calicoWorkloads(vars), api);
}

export {
  /** @deprecated Internal. */ calicoPorts,
  /** @deprecated Internal. */ calicoWorkloads,
} from '../../kube/calico/network.ts';
export { calicoSettings, calicoVars } from '../../kube/calico/vars.ts';
