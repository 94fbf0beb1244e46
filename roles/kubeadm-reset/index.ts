import { z } from 'zod';
import { findInitCandidate, listClusterNodes, readKubeadmState } from '../../kube/control-plane/nodes.ts';
import { listEndpointHosts } from '../../kube/etcd/external/peers.ts';
import { resetNode } from '../../kube/kubeadm/reset-node.ts';
import { type ClusterSettings, clusterShape } from '../../kube/kubeadm/settings.ts';
import { noteUnremovable } from '../../kube/network/plugin-leftovers.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { noteRemainingAddress } from '../../kube/static-pods/endpoint.ts';
import { operations } from '../../kube/unfinished.ts';
import { absent, type Context, defineRole, type Probe, refused, sh } from '../../lib/index.ts';

const kubeadmResetVars = z.strictObject({
  ...clusterShape,
  givenUp: z
    .boolean()
    .default(false)
    .describe('destroy the whole cluster; otherwise a member of a running cluster is refused'),
});

const previousEtcdDataProbe = (dataDir: string): Probe<readonly string[]> => ({
  script: sh`for path in ${dataDir}/member.before-*; do [ ! -d "$path" ] || echo "kept $path"; done`,
  parse: (out) => [...out.toString('utf8').matchAll(/^kept (.+)$/gm)].map(([, path = '']) => path),
  assumed: [],
});

/** The hosts of external etcd are not reset. An operation of the destroyed cluster could never finish there, and would block the next one. */
async function abandonOperations(context: Context, settings: ClusterSettings): Promise<void> {
  if (findInitCandidate(context, settings) !== context.host.name) return;
  const hosts = listEndpointHosts(context.inventory, settings.etcd.external?.endpoints ?? []);
  const nodes = listClusterNodes(context.inventory, settings.controlPlaneGroup);
  const markers = operations.filter(({ isClusterWide }) => isClusterWide).map(({ marker }) => absent(marker));
  await queryHosts(
    context,
    hosts.filter((host) => !nodes.includes(host)),
    (handle) => handle.ensure(...markers),
  );
}

/** Removes Kubernetes from the host. Refuses a member of a running cluster unless `givenUp` is set. */
export const kubeadmReset = defineRole({
  name: 'kubeadm-reset',
  vars: kubeadmResetVars,
  async run(context, { givenUp, ...settings }) {
    const { name } = context.host;
    if (!givenUp) {
      const { node, api } = await readKubeadmState(context, settings);
      if (node !== undefined || api === 'ready') {
        throw refused(`${name} is a member of a running cluster`, {
          fix: "to remove the host, set `state: 'leaving'` in hosts.ts and run `npx konverge remove`; to destroy the cluster, add --whole-cluster",
        });
      }
    }
    await noteUnremovable(context, context.note);
    await resetNode(context, settings);
    if (givenUp) await abandonOperations(context, settings);
    await noteRemainingAddress(context, settings);
    for (const path of await context.read(previousEtcdDataProbe(settings.etcd.dataDir))) {
      context.note(`${path} is kept: it has the etcd data from before a restore, including Secrets; delete it by hand`);
    }
  },
});
