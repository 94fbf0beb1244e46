import { calicoManifestPath, capTyphaReplicas } from '../../kube/calico/network.ts';
import { calicoObjects } from '../../kube/calico/objects.ts';
import { selectSettings } from '../../kube/calico/settings.ts';
import { calicoStateProbe, requireState } from '../../kube/calico/state.ts';
import { removeUnusedTypha } from '../../kube/calico/typha-removal.ts';
import type { CalicoInput } from '../../kube/calico/vars.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { applyClusterManifest } from '../../kube/manifests/cluster-manifest.ts';
import { type Context, defineRole } from '../../lib/index.ts';
import { mirroredDownload, rootFile } from '../../lib/internal.ts';
import { prepareChange } from './running-calico.ts';
import { calicoInput, checkVars, chooseCalico, hasOwnReplicas } from './vars.ts';

/**
 * Installs Calico as the cluster's network plugin. Run it on the control-plane nodes: only the first healthy one
 * applies the manifest. The network-ready role waits for the pods to start.
 */
export const calico = defineRole({
  name: 'calico',
  vars: calicoInput,
  refuse: checkVars,
  async run(context, given) {
    const vars = await chooseCalico(context, given);
    const api = hostApiServer(context.host, vars);
    const settings = { ...vars, ...selectSettings(vars), typhaReplicas: capTyphaReplicas(vars, context.inventory) };

    // Every control-plane node downloads the manifest, so that any of them can apply it.
    const isApplied = await applyClusterManifest(context, vars, {
      name: 'calico',
      kept: mirroredDownload(calicoManifestPath, { ...rootFile, ...vars.source }),
      path: calicoManifestPath,
      sha256: vars.source.sha256,
      // A bundle takes its images from these objects, and may be for a cluster that keeps its Typha.
      objects: (documents) => calicoObjects(documents, { ...settings, variant: vars.variant ?? 'typha' }),
      // If the cluster is running, `prepare` runs first, and its result replaces `objects`.
      live: {
        probe: calicoStateProbe(api),
        async prepare(result) {
          const state = requireState(result ?? (await context.read(calicoStateProbe(api))));
          const kept = { ...settings, ...selectSettings(vars, state) };
          const running = await prepareChange(context, api, state, kept);
          return {
            objects: (documents) => calicoObjects(documents, { ...kept, ...running }),
            finish: () => removeUnusedTypha(context, api, state, kept),
          };
        },
      },
    });
    if (!isApplied) return;

    noteCappedReplicas(context, vars, settings.typhaReplicas);
  },
});

function noteCappedReplicas(context: Context, vars: CalicoInput, replicas: number): void {
  if (!hasOwnReplicas(vars) || vars.variant !== 'typha' || replicas >= vars.typhaReplicas) return;

  context.note(
    `calico.typhaReplicas is ${vars.typhaReplicas}, but Typha gets ${replicas}: each replica needs its own node`,
  );
}
