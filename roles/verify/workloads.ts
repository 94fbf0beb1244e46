import { z } from 'zod';
import { findHealthyControlPlane, hostApiServer, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { getDrains } from '../../kube/drain/availability.ts';
import { noteInterruptions } from '../../kube/drain/interruptions.ts';
import { workloadSeconds } from '../../kube/drain/options.ts';
import { verifyRecovery } from '../../kube/drain/recovery.ts';
import { defineRole } from '../../lib/index.ts';
import { verifyVars } from './vars.ts';

/** Checks that the workloads of drained Nodes have recovered, or in check mode lists the interruptions. Run it on one node. */
export const verifyWorkloads = defineRole({
  name: 'verify-workloads',
  vars: verifyVars.pick({ controlPlaneGroup: true, apiPort: true }).extend({ seconds: z.number(), workloadSeconds }),
  async run(context, vars) {
    // Hosts can be patched before there is a cluster.
    const via =
      getDrains().records.size > 0
        ? await requireControlPlane(context, vars, 'check the control plane with npx konverge status')
        : await findHealthyControlPlane(context, vars);
    if (via === undefined) return;
    const api = hostApiServer(via.host, vars);
    if (context.check) await noteInterruptions(context, { read: via.read, api });
    else await verifyRecovery(context, via, api, vars);
  },
});
