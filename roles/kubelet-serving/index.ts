import { defineRole, pkg } from '../../lib/index.ts';
import { findHealthyControlPlane, hostApiServer } from '../../lib/kubernetes/internal.ts';
import { servingCertificatesApproved, unexpectedRequestsProbe } from './approval.ts';
import { kubeletServingVars } from './vars.ts';

/**
 * Afterwards each kubelet shows a certificate of the cluster, for its own name and address in the inventory and no other. The first healthy
 * control plane grants them, for all.
 */
export const kubeletServing = defineRole({
  name: 'kubelet-serving',
  vars: kubeletServingVars,
  async run(context, { nodes, ...vars }) {
    const speaker = await findHealthyControlPlane(context, vars);
    if (speaker?.host.name !== context.host.name) return;
    const api = hostApiServer(context.host, vars);
    await context.ensure(pkg('openssl'), servingCertificatesApproved(nodes, api));
    for (const request of await context.read(unexpectedRequestsProbe(nodes, api))) {
      const [node, name] = request.split(' ');
      context.note(`${node} asks for a certificate in the name of ${name}, and does not get it: kubectl get csr`);
    }
  },
});

export { kubeletServingVars } from './vars.ts';
