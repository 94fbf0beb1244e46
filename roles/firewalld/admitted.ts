import { type Probe, sh } from '../../lib/index.ts';
import { hostPolicy, hostsService, policyPath } from './rules.ts';

/** Lists the networks to which the host's firewall opens the cluster's ports. It is empty without konverge's rules. */
export const admittedNetworksProbe: Probe<readonly string[]> = {
  script: sh`cat ${policyPath(hostPolicy)} 2>/dev/null || :`,
  parse: (out) =>
    [...out.toString('utf8').matchAll(/<source address="([^"]+)"\/><service name="([^"]+)"\/>/g)].flatMap(
      ([, network = '', service]) => (service === hostsService ? [network] : []),
    ),
  assumed: [],
};
