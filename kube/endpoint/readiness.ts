import { type Probe, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { defineCurlAsKubelet, timedKubectl } from '../api/kubectl.ts';
import { type ClusterSettings, type EndpointMode, formatEndpoint } from '../kubeadm/settings.ts';
import { adminConf } from '../paths.ts';

/** `silent`: no connection. `open`: the load balancer is up but has no backend. `api`: the API responds. */
export type EndpointState = 'silent' | 'open' | 'api';

// kubectl is the only installed tool that can distinguish these states: its error for a failed connection differs from
// its error for a closed one. --token stops it from prompting for a user name.
function detectEndpointState(endpoint: string): Script {
  const server = `https://${endpoint}`;
  const kubectl = timedKubectl({ kubeconfig: '/dev/null', server, seconds: 25 });
  return sh`${defineCurlAsKubelet}
peek ${server}/readyz >/dev/null && response=ok ||
  response=$(${kubectl} --insecure-skip-tls-verify --token none get --raw /readyz 2>&1 </dev/null) && response=ok
case $response in
  ok | *nauthorized* | *'logged in'* | *orbidden* | *'Error from server'*) state=api ;;
  *'was refused'* | *'dial tcp'* | *'no route'* | *'no such host'* | *xceeded* | *imeout* | '') state=silent ;;
  *) state=open ;;
esac`;
}

export function endpointStateProbe(settings: ClusterSettings): Probe<EndpointState> {
  return {
    script: named(
      'endpoint-state',
      sh`${detectEndpointState(formatEndpoint(settings))}
echo "$state"`,
    ),
    parse(out) {
      const state = out.toString('utf8').trim();
      return state === 'api' || state === 'open' ? state : 'silent';
    },
  };
}

const whatToCheck: Record<EndpointMode, string> = {
  'virtual-ip': 'keepalived and haproxy on the control-plane nodes (exactly one must hold the VIP)',
  external: 'your load balancer',
  'node-local': '`systemctl status konverge-haproxy` and /etc/hosts on this host',
};

/** Waits until the load balancer accepts connections from this host. */
export function waitForEndpointOpen(settings: ClusterSettings): Resource<unknown> {
  const endpoint = formatEndpoint(settings);
  return waitFor(`${endpoint} accepts connections`, {
    until: sh`${detectEndpointState(endpoint)}
[ "$state" != silent ] || { echo "$response"; exit 1; }`,
    seconds: 60,
    fix: `check ${whatToCheck[settings.endpointMode ?? 'virtual-ip']}, and the network path from this host to ${endpoint}`,
  });
}

/** Waits until the API is ready through the load balancer, at the address in this host's admin.conf. */
export function waitForEndpointReady(settings: Pick<ClusterSettings, 'endpoint' | 'endpointPort'>): Resource<unknown> {
  return waitFor(`the API is ready at ${formatEndpoint(settings)}`, {
    until: sh`${timedKubectl({ kubeconfig: adminConf })} get --raw /readyz >/dev/null`,
    seconds: 120,
    fix: 'check the backends of the load balancer: the API server responds directly, but not through the load balancer',
  });
}
