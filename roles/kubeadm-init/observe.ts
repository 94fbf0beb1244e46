import { listControlPlanes, readKubeadmState } from '../../kube/control-plane/nodes.ts';
import { endpointStateProbe } from '../../kube/endpoint/readiness.ts';
import { formatEndpoint } from '../../kube/kubeadm/settings.ts';
import type { KubeadmState } from '../../kube/kubeadm/state.ts';
import { listOtherHosts, queryHosts } from '../../kube/query-hosts.ts';
import type { Context } from '../../lib/index.ts';
import type { InitState } from './decide-init.ts';
import { usesLoadBalancer } from './endpoint-check.ts';
import { checkExternalEtcd } from './external-etcd.ts';
import type { KubeadmInitVars } from './vars.ts';

/** Looks for a cluster on the other control-plane nodes, in external etcd and at the endpoint. */
export async function observeCluster(context: Context, vars: KubeadmInitVars, local: KubeadmState): Promise<InitState> {
  const others = listOtherHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const results = await queryHosts(context, others, (handle) => readKubeadmState(handle, vars));

  return {
    name: context.host.name,
    local,
    others: results.map(({ host: { name }, answer }) => ({ name, state: answer })),
    assumeNoCluster: vars.assumeNoCluster,
    endpoint: formatEndpoint(vars),
    externalEtcdHasCluster: await checkExternalEtcd(context, vars),
    endpointState: usesLoadBalancer(context.host, vars) ? await context.read(endpointStateProbe(vars)) : 'silent',
  };
}
