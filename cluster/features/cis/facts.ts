import { defineApiGet } from '../../../kube/api/api-get.ts';
import type { ApiServer } from '../../../kube/api/kubectl.ts';
import { hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { asKonvergeError, type Probe, type ReadContext, sh } from '../../../lib/index.ts';
import { getAtPath, isPlainMap, isUnreachable } from '../../../lib/internal.ts';
import { type FileListing, fileListingProbe } from '../../../roles/cis-files/files.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isWorker, usesExternalEtcd } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { type Processes, processProbe } from './process-probe.ts';

/** What was read from a running host. */
export interface HostFacts extends Processes {
  readonly files: FileListing;
  /** Undefined if the kubelet did not answer. */
  readonly kubelet: KubeletConfiguration | undefined;
  readonly hasExternalEtcd: boolean;
}

export interface InspectionError {
  readonly message: string;
  readonly unreachable: boolean;
}

export type Inspection = { readonly host: ClusterHost } & (
  | { readonly facts: HostFacts }
  | { readonly error: InspectionError }
);

/** The hosts that a control is about. The inventory decides this, so that a stopped component is not overlooked. */
export const scopes = {
  controlPlane: isControlPlane,
  etcd: isEtcdMember,
  node: (host: ClusterHost): boolean => isControlPlane(host) || isWorker(host),
};

type Access = Pick<ReadContext<ClusterVars>, 'inventory' | 'hosts' | 'read'>;

/** Reads the nodes and etcd members among `context.hosts`. Host errors are recorded, not thrown. */
export async function inspectHosts(context: Access): Promise<readonly Inspection[]> {
  const hosts = context.hosts.filter((host) => scopes.node(host) || scopes.etcd(host));
  const inspections = await Promise.all(hosts.map((host) => inspectHost(context, host)));
  const nodes = inspections.filter((entry) => 'facts' in entry && scopes.node(entry.host)).map(({ host }) => host.name);
  const kubelets = await readKubelets(context, nodes);
  return inspections.map((entry) =>
    'facts' in entry ? { ...entry, facts: { ...entry.facts, kubelet: kubelets.get(entry.host.name) } } : entry,
  );
}

async function inspectHost(context: Access, host: ClusterHost): Promise<Inspection> {
  try {
    const processes = await context.read(host.name, processProbe());
    const files = await context.read(host.name, fileListingProbe());
    return { host, facts: { ...processes, files, kubelet: undefined, hasExternalEtcd: usesExternalEtcd(host) } };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    return { host, error: { message: error.message, unreachable: isUnreachable(error, host.name) } };
  }
}

const kubeletsPerProbe = 25;

/** Asks the first control-plane node that responds. The next one continues where it failed. */
async function readKubelets(
  context: Access,
  nodes: readonly string[],
): Promise<ReadonlyMap<string, KubeletConfiguration>> {
  const configurations = new Map<string, KubeletConfiguration>();
  let done = 0;
  for (const controlPlane of context.inventory.filter(isControlPlane)) {
    const api = hostApiServer(controlPlane, controlPlane.vars.cluster);
    for (; done < nodes.length; done += kubeletsPerProbe) {
      const probe = kubeletConfigurationsProbe(nodes.slice(done, done + kubeletsPerProbe), api);
      const answers = await context.read(controlPlane.name, probe).catch(() => undefined);
      if (answers === undefined) break;
      for (const [name, configuration] of answers) configurations.set(name, configuration);
    }
  }
  return configurations;
}

/** The KubeletConfiguration that a kubelet runs with, after defaults, drop-in files and flags. */
export type KubeletConfiguration = Readonly<Record<string, unknown>>;

/**
 * Asks the kubelets for their configuration, concurrently and through an API server. A kubelet that does not answer has
 * no entry. The probe runs on a control-plane node, and fails if its API server is not ready.
 */
export const kubeletConfigurationsProbe = (
  nodes: readonly string[],
  api: ApiServer,
): Probe<ReadonlyMap<string, KubeletConfiguration>> => ({
  script: sh`${defineApiGet(api)}
k get --raw /readyz >/dev/null || exit 1
d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
for node in ${nodes}; do
  api_get "/api/v1/nodes/$node/proxy/configz" >"$d/$node" 2>/dev/null </dev/null &
done
wait
for node in ${nodes}; do printf '%s %s\n' "$node" "$(tr -d '\n' <"$d/$node")"; done`,
  parse: (out) => new Map(out.toString('utf8').split('\n').flatMap(parseAnswer)),
});

function parseAnswer(line: string): readonly (readonly [string, KubeletConfiguration])[] {
  const [, node = '', json = ''] = /^(\S+) (.*)$/.exec(line) ?? [];
  try {
    const configuration = getAtPath(JSON.parse(json), ['kubeletconfig']);
    return isPlainMap(configuration) ? [[node, configuration]] : [];
  } catch {
    return [];
  }
}
