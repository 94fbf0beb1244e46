import { z } from 'zod';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { markerDir } from '../../kube/paths.ts';
import { absent, badInput, defineRole, file } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { corednsNameServers, listOptions, listZones } from './name-servers.ts';
import { corednsSettings, lacksTlsUpstreams, tlsUpstreamsFix } from './vars.ts';

export const corednsVars = z.strictObject({
  ...corednsSettings.shape,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/** Exists while the Corefile may contain konverge's name servers. Without it and the vars, the API is not queried. */
const marker = `${markerDir}/coredns`;

/**
 * Sets the upstream name servers, their options and the stub domains of CoreDNS, and keeps the rest of the Corefile. Run it on the
 * control-plane nodes: only the first healthy one changes the cluster.
 */
export const coredns = defineRole({
  name: 'coredns',
  vars: corednsVars,
  async run(context, vars) {
    const { host, ensure, read, check } = context;
    if (lacksTlsUpstreams(vars)) throw badInput('forward.tlsServername needs upstreams', { fix: tlsUpstreamsFix });
    const zones = listZones(vars);
    const options = listOptions(vars);
    const isManaged = zones.size + options.size > 0;
    if (isManaged) await ensure(file(marker, { content: 'konverge sets name servers in the Corefile.\n' }));
    else if (!(await read(fileExistsProbe(marker)))) return;
    const healthy = (await findHealthyControlPlane(context, vars))?.host.name;
    if (healthy === host.name) await ensure(corednsNameServers(zones, hostApiServer(host, vars), options));
    if (healthy === undefined && check && findInitCandidate(context, vars) === host.name) {
      await ensure(planned('coredns', 'Corefile', [{ path: 'set the name servers' }]));
    }
    if (!isManaged && healthy !== undefined) await ensure(absent(marker));
  },
});
