import { z } from 'zod';
import { ignoreAdmissionErrors, withAdmissionCheck } from '../../kube/api/admission.ts';
import { dnsOnePerNode, dnsResources } from '../../kube/api/dns-resources.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { clusterDns } from '../../kube/drain/obstacles.ts';
import { planRepair } from '../../kube/drift/node-state.ts';
import { objectsSubject } from '../../kube/kubeadm/drift.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { markerDir } from '../../kube/paths.ts';
import { type AnyResource, absent, badInput, type Context, defineRole } from '../../lib/index.ts';
import { planned, roleRecord } from '../../lib/internal.ts';
import { corednsNameServers, listOptions, listZones } from './name-servers.ts';
import { corednsSettings, lacksTlsUpstreams, tlsUpstreamsFix } from './vars.ts';

const corednsVars = z.strictObject({
  ...corednsSettings.shape,
  ignoreAdmissionErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/** Lists the parts that the cluster may have konverge's settings for. Without an entry or a var, the API is not queried. */
const record = roleRecord('coredns');

/** The files that releases up to 0.16 wrote instead of the record, by part. */
const formerMarkers = {
  Corefile: `${markerDir}/coredns`,
  resources: `${markerDir}/coredns-resources`,
  placement: `${markerDir}/coredns-placement`,
} as const;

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
    const earlier = await readEarlierParts(context);
    const zones = listZones(vars);
    const options = listOptions(vars);
    await applyPart(context, vars, earlier, {
      id: 'Corefile',
      isManaged: zones.size + options.size > 0,
      plannedChange: 'set the name servers',
      resource: (api) => corednsNameServers(zones, api, options),
    });
    await applyPart(context, vars, earlier, {
      id: 'resources',
      isManaged: vars.resources !== undefined,
      plannedChange: 'set the resources',
      resource: (api) => dnsResources(vars.resources, api),
    });
    const onePerNode = vars.onePerNode === true;
    await applyPart(context, vars, earlier, {
      id: 'placement',
      isManaged: onePerNode,
      plannedChange: 'allow only one pod on each node',
      resource: (api) => dnsOnePerNode(onePerNode, api),
    });
  },
});

/** A part of CoreDNS that the vars can set. */
interface Part {
  readonly id: keyof typeof formerMarkers;
  readonly isManaged: boolean;
  /** What a dry run lists before the cluster exists. */
  readonly plannedChange: string;
  /** Applies the vars, or undoes earlier ones. */
  readonly resource: (api: ApiServer) => AnyResource;
}

/** Returns the ids of the parts that earlier runs have set. */
async function readEarlierParts(context: Context): Promise<readonly string[]> {
  const marked = Object.entries(formerMarkers).map(async ([id, path]) =>
    (await context.read(fileExistsProbe(path))) ? [id] : [],
  );
  const [recorded, ...ids] = await Promise.all([record.read(context), ...marked]);
  return [...recorded.map(({ name }) => name), ...ids.flat()];
}

async function applyPart(context: Context, vars: CorednsVars, earlier: readonly string[], part: Part): Promise<void> {
  const { host, ensure, check } = context;
  const { isManaged } = part;
  const entries = [{ type: 'part', name: part.id }];
  if (isManaged) await ensure(record.add(entries));
  else if (!earlier.includes(part.id)) return;
  const healthy = (await findHealthyControlPlane(context, vars))?.host.name;
  if (healthy === host.name) {
    const api = hostApiServer(host, vars);
    const rollout = { api, findWorkloads: () => [clusterDns], ignoreAdmissionErrors: vars.ignoreAdmissionErrors };
    await ensure(withAdmissionCheck(part.resource(api), context, rollout));
    if (!isManaged) planRepair(context, objectsSubject);
  }
  if (healthy === undefined && check && findInitCandidate(context, vars) === host.name) {
    await ensure(planned('coredns', part.id, [{ path: part.plannedChange }]));
  }
  if (!isManaged && healthy !== undefined) await ensure(absent(formerMarkers[part.id]), record.drop(entries));
}
