import { pluginName } from '../../lib/compat/calico-enabled.ts';
import type { HostView, Problem } from '../../lib/index.ts';
import { servesBundle } from '../artifacts/bundle-host.ts';
import type { ClusterVars } from '../schema/index.ts';

/** A value that is allowed, and seldom meant. */
interface Advice {
  readonly path: readonly string[];
  /** what will come of it; undefined = it is well */
  readonly hint: (vars: ClusterVars, hosts: number) => string | undefined;
  readonly fix: string;
}

const when = (odd: boolean, hint: string): string | undefined => (odd ? hint : undefined);

/** docs.tigera.io, "Install Typha": one for 200 hosts, three at least where it matters. */
const typhas = (hosts: number): number => (hosts > 50 ? Math.max(3, Math.ceil(hosts / 200)) : 1);

/** Each host has about so many connections to the API: kubelet, kube-proxy, what the network plugin runs, and pods that ask it. */
const connectionsOfHost = 20;

const table: readonly Advice[] = [
  {
    path: ['haproxy', 'idleTimeout'],
    hint: ({ haproxy: { idleTimeout } }) =>
      when(idleTimeout < 600, `kubectl exec, logs and watches end after ${idleTimeout} s of silence`),
    fix: 'leave it out: three hours',
  },
  {
    path: ['haproxy', 'maxConnections'],
    hint: ({ haproxy: { maxConnections } }, hosts) =>
      when(maxConnections < Math.max(1000, hosts * connectionsOfHost), `${maxConnections} are few for ${hosts} hosts`),
    fix: 'leave it out: 10000',
  },
  {
    path: ['haproxy', 'interval'],
    hint: ({ haproxy: { interval, fall } }) =>
      when(interval * fall > 60, `a dead API server is sent requests for ${interval * fall} s`),
    fix: 'leave it out: 5 s, and two failures',
  },
  {
    path: ['keepalived', 'interval'],
    hint: ({ keepalived: { interval, fall } }) =>
      when(interval * fall > 60, `the API has no address for ${interval * fall} s when a haproxy dies`),
    fix: 'leave it out: 3 s, and three failures',
  },
  {
    path: ['calico', 'typhaReplicas'],
    hint: ({ network, calico: { enabled, variant, typhaReplicas } }, hosts) =>
      when(
        pluginName({ network, calico: { enabled } }) === 'calico' &&
          variant === 'typha' &&
          typhaReplicas < typhas(hosts),
        `${typhaReplicas} Typha for ${hosts} hosts: where one fails, the others are overrun`,
      ),
    fix: 'take 3, and one more for each 200 hosts',
  },
  {
    path: ['containerd', 'openFiles'],
    hint: ({ containerd: { openFiles } }) => when(openFiles < 65_536, `${openFiles} are few for databases and proxies`),
    fix: 'leave it out: 1048576',
  },
  {
    path: ['preflight', 'clockSkew'],
    hint: ({ preflight: { clockSkew } }) =>
      when(clockSkew > 60, 'certificates and tokens are refused between clocks that differ so much'),
    fix: 'leave it out: 5 s',
  },
  {
    path: ['kubeadm', 'kubelet', 'readOnlyPort'],
    hint: ({ kubeadm: { kubelet } }) =>
      when(
        Number(kubelet['readOnlyPort'] ?? 0) !== 0,
        'whoever reaches it reads, without a name, what runs on the host',
      ),
    fix: 'leave it out: 10250 answers the same to whoever may ask',
  },
  {
    path: ['kubeadm', 'apiServerExtraArgs', 'enable-admission-plugins'],
    hint: ({ kubeadm: { apiServerExtraArgs: flags } }) =>
      when(
        flags['enable-admission-plugins']?.split(',').includes('NodeRestriction') === false,
        'without NodeRestriction a kubelet may change other Nodes',
      ),
    fix: 'add NodeRestriction to the list',
  },
];

/** What is worth a word and no reason to stop. */
export function checkAdvice(hosts: readonly HostView<ClusterVars>[]): readonly Problem[] {
  return hosts.flatMap((one) => {
    const { name: host, vars, groups, state } = one;
    const odd = table.flatMap(({ path, hint, fix }) => {
      const message = hint(vars, hosts.length);
      return message === undefined ? [] : [{ path, message, fix }];
    });
    const trusting = Object.entries(vars.containerd.registries).flatMap(([registry, { skipVerify }]) => {
      const path = ['containerd', 'registries', registry, 'skipVerify'];
      const message = 'whoever stands between can give the host images of his own';
      const fix = "put the mirror's CA among those that the host trusts";
      return skipVerify ? [{ path, message, fix }] : [];
    });
    const isIdle = !groups.some((each) => ['controlPlane', 'workers', 'etcd'].includes(each)) && !servesBundle(one);
    const none = state === undefined && isIdle;
    const idle = {
      path: [],
      message: 'is prepared, and joins no cluster',
      fix: 'put it into controlPlane or workers',
    };
    return [...odd, ...trusting, ...(none ? [idle] : [])].map((each) => ({ ...each, host, severity: 'note' as const }));
  });
}
