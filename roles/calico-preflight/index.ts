import { checkCalicoChange } from '../../kube/calico/changes.ts';
import { calicoStateProbe, requireState } from '../../kube/calico/state.ts';
import { calicoVars } from '../../kube/calico/vars.ts';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { checkPluginChange } from '../../kube/network/running-plugin.ts';
import { awaitBoth } from '../../kube/query-hosts.ts';
import { defineRole, type HostHandle } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';

const calicoPreflightVars = calicoVars
  .pick({ encapsulation: true, controlPlaneGroup: true, apiPort: true })
  .extend({ version: calicoVars.shape.version.optional().describe('Calico version to apply; unset: not checked') });

/**
 * Refuses settings that would break the running Calico. Role calico refuses them too, but by then the firewall has
 * changed or Kubernetes is upgraded. Changes nothing, and passes if there is no cluster yet.
 */
export const calicoPreflight = defineRole({
  name: 'calico-preflight',
  vars: calicoPreflightVars,
  async run(context, vars) {
    const readState = (via: HostHandle) => via.read(calicoStateProbe(hostApiServer(via.host, vars)));
    // The first control-plane node is nearly always healthy, so it reads the state during the health check.
    const isFirst = findInitCandidate(context, vars) === context.host.name;
    const [local, via] = await awaitBoth(
      isFirst ? readState(context) : Promise.resolve(undefined),
      findHealthyControlPlane(context, vars),
    );
    if (via === undefined) return;
    const state = requireState(local === undefined || 'problem' in local ? await readState(via) : local);
    // Only a cluster without Calico can have another plugin, so a converged one is not asked.
    if (state.node === undefined) {
      assertNoProblems(await checkPluginChange(via, hostApiServer(via.host, vars), { plugin: 'calico' }));
    }
    assertNoProblems(await checkCalicoChange(via, hostApiServer(via.host, vars), state, vars));
  },
});
