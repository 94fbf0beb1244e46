import { type Change, type Resource, sh } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { kindRows, listingProbe, type Rows } from './listing.ts';
import { nodeReadyRows } from './nodes.ts';

/** Where the CoreDNS pods run, and where they could run. */
interface DnsPlacement {
  /** Nodes that are Ready and schedulable. */
  readonly nodes: readonly string[];
  /** CoreDNS pods that are not terminating. */
  readonly pods: readonly { readonly name: string; readonly node: string }[];
  /** The Nodes that existed at the last attempt. */
  readonly tried: string;
}

const kind = 'coredns';
const id = 'pod placement';
const changes: readonly Change[] = [{ path: 'pods', from: 'all on one Node', to: 'spread over several Nodes' }];

const dependentChanges: readonly Change[] = changes.map((change) => ({
  ...change,
  dependsOn: 'where its new pods start',
}));

/** Replaces `dnsSpread` under `--check`, before the pods exist. */
export const plannedDnsSpread = (isCertain = true): Resource<undefined> =>
  planned(kind, id, isCertain ? changes : dependentChanges);

const annotation = 'konverge/dns-spread';
const rows = [
  nodeReadyRows('{.spec.unschedulable}'),
  `{range .items[?(@.metadata.name=="coredns")]}Tried|{.metadata.annotations.${annotation}}{"\\n"}{end}`,
  kindRows('Pod', [
    '{.metadata.labels.k8s-app}',
    '{.metadata.name}',
    '{.spec.nodeName}',
    '{.metadata.deletionTimestamp}',
  ]),
].join('');

/**
 * Spreads CoreDNS over several Nodes. All its pods land on one Node if only that Node had a network when they were
 * created. One pod is deleted while the others keep serving, and kubeadm's anti-affinity rule moves its replacement.
 * The scheduler may choose the same Node again, so this is tried once per set of Nodes; `verify` reports the result.
 * `mayMove` says that a dry run has left out a change that replaces the pods or adds a Node.
 */
export function dnsSpread(api: ApiServer, mayMove = false): Resource<DnsPlacement> {
  const listing = { api, namespace: 'kube-system', kinds: ['nodes', 'deployments', 'pods'], rows };
  return {
    kind,
    id,
    probe: listingProbe('dns-placement', listing, parsePlacement),
    diff(placement) {
      if (mayMove) return dependentChanges;
      return isOnOneNode(placement) && placement.tried !== joinNodeNames(placement) ? changes : [];
    },
    async apply(host, placement) {
      const [pod] = placement.pods;
      if (pod === undefined) return;
      await host.run(
        sh`${defineKubectl(api)}
k -n kube-system delete pod --wait=false ${pod.name} &&
k -n kube-system annotate --overwrite deployment coredns ${`${annotation}=${joinNodeNames(placement)}`}`,
        { what: `reschedule one CoreDNS pod from ${pod.node}` },
      );
    },
  };
}

const joinNodeNames = ({ nodes }: DnsPlacement): string => nodes.toSorted().join(',');

const isOnOneNode = ({ nodes, pods }: DnsPlacement): boolean =>
  nodes.length > 1 && pods.length > 1 && new Set(pods.map(({ node }) => node)).size === 1 && pods[0]?.node !== '';

const parsePlacement = (getRows: Rows): DnsPlacement => ({
  nodes: getRows('Node').flatMap(([name = '', ready, isCordoned]) =>
    ready === 'True' && isCordoned !== 'true' ? [name] : [],
  ),
  pods: getRows('Pod').flatMap(([app, name = '', node = '', deleted = '']) =>
    app === 'kube-dns' && deleted === '' ? [{ name, node }] : [],
  ),
  tried: getRows('Tried').flat().find(Boolean) ?? '',
});
