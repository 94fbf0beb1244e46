import { z } from 'zod';
import {
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
  isActingNode,
  requireControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import {
  servesClusterCertificate,
  servingCertificatesApproved,
  unexpectedRequestsProbe,
} from '../../kube/kubelet/serving-approval.ts';
import { kubeletConf, kubeletConfig } from '../../kube/paths.ts';
import { type Context, defineRole, type Probe, sh } from '../../lib/index.ts';
import { named, planned } from '../../lib/internal.ts';

const kubeletServingVars = z.strictObject({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  nodes: z
    .array(
      z.strictObject({
        name: z.string(),
        address: z.string(),
        ipv6Address: z.string().optional(),
        required: z.boolean().default(true).describe('wait until this node has a signed certificate'),
      }),
    )
    .describe('nodes whose requests are approved, each only for its own name and address'),
  delegate: z
    .boolean()
    .optional()
    .describe(
      'run on any node: if its own kubelet has no signed certificate, a control-plane node approves the requests',
    ),
});

type KubeletServingVars = z.output<typeof kubeletServingVars>;

/**
 * Approves kubelet serving certificates, each only for the node's inventory name and address. The first healthy
 * control-plane node does this for all nodes.
 */
export const kubeletServing = defineRole({
  name: 'kubelet-serving',
  vars: kubeletServingVars,
  run: (context, vars) => (vars.delegate === true ? delegateApproval(context, vars) : approveRequests(context, vars)),
});

async function approveRequests(context: Context, vars: KubeletServingVars): Promise<void> {
  const api = hostApiServer(context.host, vars);
  if (!(await isActingNode(context, vars))) {
    if (context.check && (await wouldCreateCluster(context, vars))) {
      const { kind, id } = servingCertificatesApproved(vars.nodes, api);
      await context.ensure(planned(kind, id, [{ path: "approve the kubelets' serving certificates" }]));
    }
    return;
  }
  // A host that has failed in this run must not fail the control-plane node too.
  const nodes = vars.nodes.map((node) => (context.failedHosts.has(node.name) ? { ...node, required: false } : node));
  await context.ensure(servingCertificatesApproved(nodes, api));
  for (const { node, name } of await context.read(unexpectedRequestsProbe(nodes, api))) {
    context.note(`not approving the certificate request of ${node} for the name ${name}: see \`kubectl get csr\``);
  }
}

const wouldCreateCluster = async (context: Context, vars: KubeletServingVars): Promise<boolean> =>
  findInitCandidate(context, vars) === context.host.name &&
  (await findHealthyControlPlane(context, vars)) === undefined;

async function delegateApproval(context: Context, vars: KubeletServingVars): Promise<void> {
  if (!(await context.read(lacksCertificateProbe(context.host.address)))) return;
  const via = await requireControlPlane(context, vars, 'start the control plane, then run site');
  await via.ensure(servingCertificatesApproved(vars.nodes, hostApiServer(via.host, vars)));
}

/** A kubelet requests a certificate only after it has joined, and only once it is configured to. */
const lacksCertificateProbe = (address: string): Probe<boolean> => ({
  script: named(
    'lacks-serving-certificate',
    sh`[ -e ${kubeletConf} ] && grep -qs '^serverTLSBootstrap: true' ${kubeletConfig} || exit 0
${servesClusterCertificate(sh`${address}`)} || echo unsigned`,
  ),
  parse: (out) => out.length > 0,
});
