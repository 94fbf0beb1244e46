import { z } from 'zod';
import { findHealthyControlPlane, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { defineRole } from '../../lib/index.ts';
import { describeRefusedPods, workloadsProbe } from './refused-pods.ts';
import { levels } from './standards.ts';

export const podSecurityPreflightVars = z.strictObject({
  enforce: z.enum(levels).describe('level of the namespaces without an enforce label'),
  version: z.string().default('latest').describe('version of the Pod Security Standards, such as v1.34'),
  exemptNamespaces: z.array(z.string()).default([]).describe('namespaces whose pods are not checked'),
  exemptRuntimeClasses: z.array(z.string()).default([]).describe('runtime classes whose pods are not checked'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

const advice =
  'these pods keep running, but cannot be created again, as after a drain: correct them, label their namespace with ' +
  'pod-security.kubernetes.io/enforce, or add it to security.podSecurity.exemptions.namespaces';

/** Under `--check`, lists the running pods that Pod Security admission would refuse. Changes nothing. */
export const podSecurityPreflight = defineRole({
  name: 'pod-security-preflight',
  vars: podSecurityPreflightVars,
  async run(context, vars) {
    // The first healthy node reports for the cluster.
    if (!context.check || (await findHealthyControlPlane(context, vars))?.host.name !== context.host.name) return;
    const workloads = await context.read(workloadsProbe(hostApiServer(context.host, vars), vars.exemptNamespaces));
    const refused = describeRefusedPods(workloads, vars);
    for (const line of refused) context.note(line);
    context.note(refused.length > 0 ? advice : 'Pod Security would refuse none of the running pods');
  },
});
