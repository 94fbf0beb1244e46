import { podFindings } from '../../roles/verify/cluster-state.ts';
import { isControlPlane } from '../nodes.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isNode } from '../topology.ts';
import { type Finding, say } from './schema.ts';
import { type ApiState, type ClusterHost, type ClusterSnapshot, reached } from './snapshot.ts';

/** What is wrong by the word of the API. */
export function apiFindings(sight: ClusterSnapshot, vars: ClusterVars): readonly Finding[] {
  const { cluster, hosts } = sight;
  if (cluster === undefined) {
    const wanted = hosts.some(isControlPlane);
    return wanted ? [say('error', 'api', 'no API server is ready: of Nodes, pods and versions nothing is known')] : [];
  }
  if ('error' in cluster) return [say('error', 'api', `the API did not say all: ${cluster.error.message}`)];
  const { said } = cluster;
  const nodes = hosts.filter(isNode);
  return [
    ...nodes.flatMap((host) => nodeFindings(said, host)),
    ...nodes.flatMap((host) => versionFindings(sight, said, host)),
    ...strangerFindings(sight, said),
    ...podsFindings(said, vars.status.restartMinutes),
    ...requestFindings(said),
  ];
}

function nodeFindings({ nodes, cordoned }: ApiState, { name: host }: ClusterHost): readonly Finding[] {
  const node = nodes.find((each) => each.name === host);
  if (node === undefined) return [say('error', 'node', `${host} has no Node`, { host })];
  const { lease } = node;
  const by = lease === undefined ? 'by hand, and by hand it ends' : `by a run that will end it (${lease})`;
  return [
    ...(node.ready ? [] : [say('error', 'node', `Node ${host} is not Ready`, { host })]),
    ...(cordoned.has(host) ? [say('warning', 'node', `Node ${host} takes no new pods: cordoned ${by}`, { host })] : []),
  ];
}

/** A machine that was removed while it was off, and is on again, takes itself for a Node. */
const strangerFindings = ({ known }: ClusterSnapshot, { nodes }: ApiState): readonly Finding[] =>
  nodes
    .filter(({ name }) => !known.has(name))
    .map(({ name, ready }) =>
      say('warning', 'node', `Node ${name} is ${ready ? 'Ready' : 'there'}, and no host that the cluster is to have`, {
        fix: "set `state: 'leaving'` in hosts.ts and run `npx konverge remove`; the machine may be on or off",
      }),
    );

/** What runs where another version is wished: the API server, the kubelet, the images of the static pods. */
function versionFindings({ looks }: ClusterSnapshot, { nodes, images }: ApiState, { name: host, vars }: ClusterHost) {
  const wished = vars.versions.kubernetes;
  const pods = Object.entries(images.get(host) ?? {}).flatMap(([component, image]) =>
    component.startsWith('kube-') ? [[component, /:v([\d.]+)$/.exec(image)?.[1]] as const] : [],
  );
  const running = [
    ['its API server serves', reached(looks, host)?.api?.version] as const,
    ['its kubelet', nodes.find((each) => each.name === host)?.version] as const,
    ...pods,
  ];
  return running
    .filter(([, version]) => version !== undefined && version !== wished)
    .map(([what, version]) => say('warning', 'version', `${host}: ${what} ${version}, wished ${wished}`, { host }));
}

function podsFindings({ pods, now }: ApiState, restartMinutes: number): readonly Finding[] {
  const dns = pods.filter(({ name }) => name.startsWith('coredns-'));
  const places = new Set(dns.map(({ node }) => node));
  const youngest = now.getTime() - restartMinutes * 60_000;
  return [
    ...podFindings(pods).map((message) => say('error', 'pod', message)),
    ...(dns.length > 1 && places.size === 1
      ? [say('warning', 'pod', `all pods of CoreDNS are on ${[...places].join('')}: when it goes, so does DNS`)]
      : []),
    ...pods
      .filter(({ restarts, since }) => restarts > 0 && since !== undefined && since.getTime() > youngest)
      .map(({ name, node, restarts }) =>
        say('note', 'pod', `pod ${name} on ${node} has restarted lately, ${restarts} times in all`),
      ),
  ];
}

const patienceMs = 600_000;

function requestFindings({ pending, now }: ApiState): readonly Finding[] {
  return pending
    .filter(({ since }) => now.getTime() - since.getTime() > patienceMs)
    .map(({ name, signer }) =>
      say('warning', 'certificate', `nobody has answered the request ${name} for a certificate (${signer})`, {
        fix: `kubectl describe csr ${name}`,
      }),
    );
}
