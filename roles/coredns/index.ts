import { z } from 'zod';
import { ignoreAdmissionErrors, withAdmissionCheck } from '../../kube/api/admission.ts';
import { dnsOnePerNode, dnsResources } from '../../kube/api/dns-resources.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { clusterDns } from '../../kube/drain/obstacles.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { markerDir } from '../../kube/paths.ts';
import { type AnyResource, absent, badInput, type Context, defineRole, file } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { corednsNameServers, listOptions, listZones } from './name-servers.ts';
import { corednsSettings, lacksTlsUpstreams, tlsUpstreamsFix } from './vars.ts';

export const corednsVars = z.strictObject({
  ...corednsSettings.shape,
  ignoreAdmissionErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

type CorednsVars = z.output<typeof corednsVars>;

/**
 * Sets the upstream name servers, their options, the stub domains, the resources and the placement of CoreDNS, and keeps the
 * rest of the Corefile and the Deployment. Run it on the control-plane nodes: only the first healthy one changes the cluster.
 */
export const coredns = defineRole({
  name: 'coredns',
  vars: corednsVars,
  async run(context, vars) {
    if (lacksTlsUpstreams(vars)) throw badInput('forward.tlsServername needs upstreams', { fix: tlsUpstreamsFix });
    const zones = listZones(vars);
    const options = listOptions(vars);
    await applyPart(context, vars, {
      id: 'Corefile',
      marker: `${markerDir}/coredns`,
      markerText: 'konverge sets name servers in the Corefile.\n',
      isManaged: zones.size + options.size > 0,
      plannedChange: 'set the name servers',
      resource: (api) => corednsNameServers(zones, api, options),
    });
    await applyPart(context, vars, {
      id: 'resources',
      marker: `${markerDir}/coredns-resources`,
      markerText: 'konverge sets the resources of CoreDNS.\n',
      isManaged: vars.resources !== undefined,
      plannedChange: 'set the resources',
      resource: (api) => dnsResources(vars.resources, api),
    });
    const onePerNode = vars.onePerNode === true;
    await applyPart(context, vars, {
      id: 'placement',
      marker: `${markerDir}/coredns-placement`,
      markerText: 'konverge sets the anti-affinity of CoreDNS.\n',
      isManaged: onePerNode,
      plannedChange: 'allow only one pod on each node',
      resource: (api) => dnsOnePerNode(onePerNode, api),
    });
  },
});

/** A part of CoreDNS that the vars can set. */
interface Part {
  readonly id: string;
  /** Exists while the cluster may have konverge's settings. Without it and the vars, the API is not queried. */
  readonly marker: string;
  readonly markerText: string;
  readonly isManaged: boolean;
  /** What a dry run lists before the cluster exists. */
  readonly plannedChange: string;
  /** Applies the vars, or undoes earlier ones. */
  readonly resource: (api: ApiServer) => AnyResource;
}

async function applyPart(context: Context, vars: CorednsVars, part: Part): Promise<void> {
  const { host, ensure, read, check } = context;
  const { marker, isManaged } = part;
  if (isManaged) await ensure(file(marker, { content: part.markerText }));
  else if (!(await read(fileExistsProbe(marker)))) return;
  const healthy = (await findHealthyControlPlane(context, vars))?.host.name;
  if (healthy === host.name) {
    const api = hostApiServer(host, vars);
    const rollout = { api, findWorkloads: () => [clusterDns], ignoreAdmissionErrors: vars.ignoreAdmissionErrors };
    await ensure(withAdmissionCheck(part.resource(api), context, rollout));
  }
  if (healthy === undefined && check && findInitCandidate(context, vars) === host.name) {
    await ensure(planned('coredns', part.id, [{ path: part.plannedChange }]));
  }
  if (!isManaged && healthy !== undefined) await ensure(absent(marker));
}
