import { type Change, type Resource, sh } from '../index.ts';
import { planned } from '../internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { jsonpathRows, readRows, withSharedListing } from './listing.ts';

/** Where the cluster's DNS runs, and where it could. */
export interface DnsPlacement {
  /** Nodes that are Ready and take pods */
  readonly nodes: readonly string[];
  /** pods of CoreDNS that are there to stay, each with its Node */
  readonly pods: readonly { readonly name: string; readonly node: string }[];
  /** the Nodes that there were when it was last spread */
  readonly tried: string;
}

const kind = 'coredns';
const id = 'on more than one Node';
const changes: readonly Change[] = [{ path: 'pods', from: 'all on one Node', to: 'on several' }];

/** For `--check` before there is a cluster. */
export const plannedDnsSpread = (): Resource<undefined> => planned(kind, id, changes);

const annotation = 'konverge/dns-spread';
const ready = '{.status.conditions[?(@.type=="Ready")].status}';
const template = [
  jsonpathRows('Node', `{.metadata.name}|${ready}|{.spec.unschedulable}`),
  `{range .items[?(@.metadata.name=="coredns")]}{.metadata.annotations.${annotation}}{end}{"\\n"}`,
  jsonpathRows('Pod', '{.metadata.labels.k8s-app}|{.metadata.name}|{.spec.nodeName}|{.metadata.deletionTimestamp}'),
].join('{"@@\\n"}');

/**
 * The pods of CoreDNS are not all on one Node, as they are when only that one had a network when they were made. One of them is
 * deleted, and the scheduler puts the next one elsewhere (kubeadm gives them an anti-affinity); the others go on answering. Where
 * it comes back to the same Node, that is the cluster's wish: it is tried once for the Nodes that there are. `verify` tells.
 */
export function dnsSpread(api: ApiServer): Resource<DnsPlacement> {
  const listing = { api, namespace: 'kube-system', kinds: ['nodes', 'deployments', 'pods'], rows: template };
  return {
    kind,
    id,
    probe: {
      script: withSharedListing(
        listing,
        sh`${readRows(listing)}
printf '%s\n' "$rows"`,
      ),
      parse: (out) => placesIn(out.toString('utf8')),
    },
    diff: (places) => (isTogether(places) && places.tried !== namesOf(places) ? changes : []),
    async apply(host, places) {
      const [pod] = places.pods;
      if (pod === undefined) return;
      await host.run(
        sh`${defineKubectl(api)}
k -n kube-system delete pod --wait=false ${pod.name} &&
k -n kube-system annotate --overwrite deployment coredns ${`${annotation}=${namesOf(places)}`}`,
        { what: `CoreDNS leaves ${pod.node} in part` },
      );
    },
  };
}

const namesOf = ({ nodes }: DnsPlacement): string => nodes.toSorted().join(',');

const isTogether = ({ nodes, pods }: DnsPlacement): boolean =>
  nodes.length > 1 && pods.length > 1 && new Set(pods.map(({ node }) => node)).size === 1 && pods[0]?.node !== '';

function placesIn(text: string): DnsPlacement {
  const [nodes = [], [tried = ''] = [], pods = []] = text
    .split(/^@@$/m)
    .map((part) => part.split('\n').filter((line) => line !== ''));
  const rows = (lines: readonly string[]): readonly (readonly string[])[] => lines.map((line) => line.split('|'));
  return {
    nodes: rows(nodes).flatMap(([name = '', is, isCordoned]) => (is === 'True' && isCordoned !== 'true' ? [name] : [])),
    pods: rows(pods).flatMap(([app, name = '', node = '', deleted = '']) =>
      app === 'kube-dns' && deleted === '' ? [{ name, node }] : [],
    ),
    tried,
  };
}
