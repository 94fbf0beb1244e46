import { z } from 'zod';
import { verifyEvictedWorkloads } from '../../kube/upgrade/evicted-workloads.ts';
import { defineRole } from '../../lib/index.ts';
import { verifyVars } from './vars.ts';

/** Checks that the workloads of the Nodes that this run has drained have recovered. Run it on one node. */
export const verifyWorkloads = defineRole({
  name: 'verify-workloads',
  vars: verifyVars.pick({ controlPlaneGroup: true, apiPort: true }).extend({ seconds: z.number() }),
  run: (context, { seconds, ...access }) => verifyEvictedWorkloads(context, access, seconds),
});
