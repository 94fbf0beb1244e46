import { createFinding, type Finding } from '../../cluster/core/status.ts';
import { type ClusterHost, isControlPlane, isNode } from '../../cluster/core/topology.ts';
import { canRunDns } from '../../cluster/features/nodes/index.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { withReason } from '../../kube/diagnosis/host-causes.ts';
import { formatCount } from '../../lib/internal.ts';
import { findDnsOnOneNode, findNode, podFindings, versionMismatch } from '../../roles/verify/internal.ts';
import { type ApiState, type ClusterSnapshot, getHostStatus } from './snapshot.ts';

/** Returns the findings about Nodes, versions, pods and certificate signing requests. */
export function apiFindings(snapshot: ClusterSnapshot, vars: ClusterVars): readonly Finding[] {
  const { cluster, hosts } = snapshot;
  if (cluster === undefined) {
    const message = 'no API server is ready, so Nodes, pods and versions were not checked';
    return hosts.some(isControlPlane) ? [createFinding('error', 'api', message)] : [];
  }
  if ('error' in cluster) return [createFinding('error', 'api', `cannot query the API: ${cluster.error.message}`)];
  const state = cluster.value;
  const nodes = hosts.filter(isNode);
  return [
    ...nodes.flatMap((host) => cordonFindings(state, host)),
    ...nodes.flatMap((host) => versionFindings(snapshot, state, host)),
    ...unknownNodeFindings(snapshot, state),
    ...unreadyPodFindings(snapshot, state),
    ...systemPodFindings(state, hosts, vars.status.restartMinutes),
    ...pendingCsrFindings(state),
  ];
}

function cordonFindings({ nodes, cordoned }: ApiState, { name: host }: ClusterHost): readonly Finding[] {
  const node = findNode(nodes, host);
  if (node === undefined || !cordoned.has(host)) return [];
  const { lease } = node;
  const cause = lease === undefined ? 'manually, so konverge does not uncordon it' : `by a konverge run (${lease})`;
  return [createFinding('warning', 'node', `Node ${host} was cordoned ${cause}`, { host })];
}

/** A host that was removed while powered off registers its Node again when it boots. */
const unknownNodeFindings = ({ known }: ClusterSnapshot, { nodes }: ApiState): readonly Finding[] =>
  nodes
    .filter(({ name }) => !known.has(name))
    .map(({ name, ready }) => {
      const message = `Node ${name} is ${ready ? 'Ready' : 'registered'} but is not in the inventory`;
      const fix = "set `state: 'leaving'` in hosts.ts and run `npx konverge remove`; the host may be up or down";
      return createFinding('warning', 'node', message, { fix });
    });

/** Compares the API server, the kubelet and the static pod images with the configured version. */
function versionFindings(snapshot: ClusterSnapshot, { nodes, images }: ApiState, { name: host, vars }: ClusterHost) {
  const pods = Object.entries(images.get(host) ?? {}).flatMap(([component, image]) =>
    component.startsWith('kube-') ? [[component, /:v([\d.]+)$/.exec(image)?.[1]] as const] : [],
  );
  const running = [
    ['the API server', getHostStatus(snapshot, host)?.api?.version] as const,
    ['the kubelet', findNode(nodes, host)?.version] as const,
    ...pods,
  ];
  return running
    .flatMap(([component, version]) => versionMismatch(`${host}: ${component}`, version, vars.versions.kubernetes))
    .map((message) => createFinding('warning', 'version', message, { host }));
}

const unreadyPodFindings = ({ reasons }: ClusterSnapshot, { pods }: ApiState): readonly Finding[] =>
  pods.flatMap((pod) =>
    podFindings([pod]).map((message) =>
      createFinding('error', 'pod', withReason(message, reasons?.pods.get(pod.name)), {
        host: pod.node || undefined,
        fix: `see \`kubectl -n kube-system describe pod ${pod.name}\``,
      }),
    ),
  );

function systemPodFindings(state: ApiState, hosts: readonly ClusterHost[], restartMinutes: number): readonly Finding[] {
  const tainted = new Set(hosts.filter(({ vars }) => !canRunDns(vars)).map(({ name }) => name));
  const dns = findDnsOnOneNode({ ...state, nodes: state.nodes.filter(({ name }) => !tainted.has(name)) });
  const cutoff = state.now.getTime() - restartMinutes * 60_000;
  return [
    ...(dns === undefined ? [] : [createFinding('warning', 'pod', dns.message, { fix: dns.fix })]),
    ...state.pods
      .filter(({ restarts, since }) => restarts > 0 && since !== undefined && since.getTime() > cutoff)
      .map(({ name, node, restarts }) =>
        createFinding(
          'note',
          'pod',
          `pod ${name} on ${node} restarted recently (${formatCount(restarts, 'restart')} in total)`,
        ),
      ),
  ];
}

const maxPendingMs = 600_000;

function pendingCsrFindings({ pending, now }: ApiState): readonly Finding[] {
  return pending
    .filter(({ since }) => now.getTime() - since.getTime() > maxPendingMs)
    .map(({ name, signer }) =>
      createFinding('warning', 'certificate', `certificate signing request ${name} (${signer}) is still pending`, {
        fix: `kubectl describe csr ${name}`,
      }),
    );
}
