import type { HostView, Problem } from '../../lib/index.ts';
import { formatCount } from '../../lib/internal.ts';
import { servesBundle } from '../artifacts/bundle-host.ts';
import { getBalancer } from '../endpoint/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { pluginName } from '../schema/plugin-name.ts';

/** A rule for a value that is valid but probably unintended. */
interface Advice {
  readonly path: readonly string[];
  /** Returns the consequence of the value, or undefined if there is nothing to report. */
  readonly hint: (vars: ClusterVars, hosts: number) => string | undefined;
  readonly fix: string | ((hosts: number) => string);
}

const when = (condition: boolean, hint: string): string | undefined => (condition ? hint : undefined);

/** docs.tigera.io, "Install Typha": one replica per 200 nodes, and at least three in production. */
const recommendedTyphaReplicas = (hosts: number): number => (hosts > 50 ? Math.max(3, Math.ceil(hosts / 200)) : 1);

/** Estimated API connections per host: the kubelet, kube-proxy, the network plugin and pods. */
const connectionsPerHost = 20;

const recommendedConnections = (hosts: number): number => Math.max(1000, hosts * connectionsPerHost);

const rules: readonly Advice[] = [
  {
    path: ['haproxy', 'idleTimeout'],
    hint: ({ haproxy: { idleTimeout } }) =>
      when(idleTimeout < 600, `kubectl exec, logs and watches are disconnected after ${idleTimeout} s of inactivity`),
    fix: 'remove it to use the default of 3 hours',
  },
  {
    path: ['haproxy', 'maxConnections'],
    hint: ({ haproxy: { maxConnections } }, hosts) =>
      when(
        maxConnections < recommendedConnections(hosts),
        `${maxConnections} connections are too few for ${formatCount(hosts, 'host')}`,
      ),
    fix: (hosts) => `set it to ${recommendedConnections(hosts)} or more`,
  },
  {
    path: ['haproxy', 'interval'],
    hint: ({ haproxy: { interval, fall } }) =>
      when(interval * fall > 60, `a failed API server keeps receiving requests for ${interval * fall} s`),
    fix: 'remove interval and fall to use the defaults of 5 s and 2 failures',
  },
  {
    path: ['keepalived', 'interval'],
    hint: ({ keepalived: { interval, fall } }) =>
      when(
        interval * fall > 60,
        `the API is unreachable for ${interval * fall} s when haproxy fails on the VIP holder`,
      ),
    fix: 'remove interval and fall to use the defaults of 3 s and 3 failures',
  },
  {
    path: ['calico', 'typhaReplicas'],
    hint: ({ network, calico }, hosts) =>
      when(
        pluginName({ network, calico }) === 'calico' &&
          calico.variant === 'typha' &&
          calico.typhaReplicas < recommendedTyphaReplicas(hosts),
        `${calico.typhaReplicas} Typha replicas for ${formatCount(hosts, 'host')} are overloaded when one fails`,
      ),
    fix: 'use at least 3 replicas, and one per 200 hosts',
  },
  {
    path: ['containerd', 'openFiles'],
    hint: ({ containerd: { openFiles } }) =>
      when(openFiles < 65_536, `a limit of ${openFiles} open files is too low for databases and proxies`),
    fix: 'remove it to use the default of 1048576',
  },
  {
    path: ['preflight', 'clockSkew'],
    hint: ({ preflight: { clockSkew } }) =>
      when(clockSkew > 60, 'certificates and tokens can be rejected with this much clock skew'),
    fix: 'remove it to use the default of 5 s',
  },
  {
    path: ['kubeadm', 'kubelet', 'readOnlyPort'],
    hint: ({ kubeadm: { kubelet } }) =>
      when(
        Number(kubelet['readOnlyPort'] ?? 0) !== 0,
        'the read-only port exposes the pods of the node without authentication',
      ),
    fix: 'remove it; port 10250 serves the same data to authorized clients',
  },
  {
    path: ['kubeadm', 'apiServerExtraArgs', 'enable-admission-plugins'],
    hint: ({ kubeadm: { apiServerExtraArgs: flags } }) =>
      when(
        flags['enable-admission-plugins']?.split(',').includes('NodeRestriction') === false,
        'without NodeRestriction a kubelet can modify other Nodes',
      ),
    fix: 'add NodeRestriction to the list',
  },
  {
    path: ['etcd', 'dataDir'],
    hint: ({ etcd: { dataDir } }) =>
      when(
        /^\/(usr\/|home\/[^/]+\/?$)/.test(dataDir),
        `${dataDir} must be used only by etcd: its owner and mode can be changed, and a manual kubeadm reset empties it`,
      ),
    fix: 'keep no other files in it; use /var/lib/etcd for a new cluster',
  },
];

/** Returns notes about valid but questionable settings. */
export function checkAdvice(hosts: readonly HostView<ClusterVars>[]): readonly Problem[] {
  return hosts.flatMap((entry) => {
    const { name: host, vars, groups, state } = entry;
    const notes = rules.flatMap(({ path, hint, fix }) => {
      // These rules assume that all nodes connect through one haproxy.
      if (/^(?:haproxy|keepalived)$/.test(String(path[0])) && getBalancer(entry) !== 'virtual-ip') return [];
      const message = hint(vars, hosts.length);
      return message === undefined ? [] : [{ path, message, fix: typeof fix === 'string' ? fix : fix(hosts.length) }];
    });
    const insecure = Object.entries(vars.containerd.registries).flatMap(([registry, { skipVerify }]) => {
      const path = ['containerd', 'registries', registry, 'skipVerify'];
      const message = 'without TLS verification, a man in the middle can replace images';
      const fix = 'remove it and add the CA certificate of the registry to trustedCAs';
      return skipVerify ? [{ path, message, fix }] : [];
    });
    const isIdle = !groups.some((group) => ['controlPlane', 'workers', 'etcd'].includes(group)) && !servesBundle(entry);
    const isUnused = state === undefined && isIdle;
    const idle = {
      path: [],
      message: 'is prepared but does not join the cluster',
      fix: 'add it to the group controlPlane or workers',
    };
    const advice = [...notes, ...insecure, ...(isUnused ? [idle] : [])];
    return advice.map((note): Problem => ({ ...note, host, severity: 'note' }));
  });
}
