import { etcdPeerUrl } from '../members.ts';

interface InitialCluster {
  readonly state: 'new' | 'existing';
  readonly token: string;
  readonly address: string;
  /** The result of `formatInitialCluster`. */
  readonly members: string;
}

/** Renders the environment file for the first start of a member. */
export function initialEnvironment({ state, token, address, members }: InitialCluster): string {
  return `# Written by konverge before the member began. Once there is data, etcd does not look at it.
ETCD_INITIAL_CLUSTER_STATE=${state}
ETCD_INITIAL_CLUSTER_TOKEN=${token}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${etcdPeerUrl(address)}
ETCD_INITIAL_CLUSTER=${members}
`;
}
