// With external etcd, every API server is a client of every member, and may have cached the data of a diverged one.

import { fileExistsProbe } from '../../kube/api/record.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { type ControlPlaneAccess, hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { restartedPod } from '../../kube/control-plane/restarted-pod.ts';
import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import type { Context } from '../../lib/index.ts';

/** Restarts the API servers one at a time, each while it is out of the load balancers. */
export async function restartApiServers(context: Context, vars: ControlPlaneAccess): Promise<void> {
  const nodes = await queryHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup), ({ read }) =>
    read(fileExistsProbe(staticPodManifestPath('kube-apiserver'))),
  );
  for (const { host, reach: node, answer: hasApiServer } of nodes) {
    if (node === undefined || hasApiServer === undefined) {
      context.note(
        `${host.name} is unreachable; if its API server is running, it may have cached the diverged data, so reboot the host`,
        { id: 'no-answer' },
      );
    } else if (hasApiServer) {
      const api = hostApiServer(host, vars);
      await takeOutOfService(context, vars, node);
      await node.ensure(
        restartedPod('kube-apiserver', api, 'it may have cached the diverged data'),
        waitForApiServer(host.name, api),
      );
      await returnToService(context, vars, node);
    }
  }
}
