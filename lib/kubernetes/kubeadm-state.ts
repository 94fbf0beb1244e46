import { type Probe, type Script, scaledTimeout, sh } from '../index.ts';
import type { Topology } from './kubeadm/settings.ts';
import { type ApiServer, defineCurlAsKubelet, defineKubectl } from './kubectl.ts';
import { type NodeSummary, nodeTemplate, parseNode } from './nodes.ts';
import {
  adminConf,
  bootstrapConf,
  caFile,
  controlPlaneManifests,
  etcdManifest,
  initMarker,
  kubeletConf,
  kubeletConfig,
  resetMarker,
} from './paths.ts';

/** What one host says of itself: the files kubeadm leaves, the kubelet, its own API server. */
export interface KubeadmState {
  /** those of kubeadm's files that are there, in full */
  readonly files: ReadonlySet<string>;
  /** KiB in etcd's data directory, when it holds a member */
  readonly etcdData: number | undefined;
  /** hex sha256 of the cluster's CA certificate as this host has it */
  readonly ca: string | undefined;
  /** the API that the kubelet talks to: `https://10.0.0.5:8443` */
  readonly server: string | undefined;
  readonly kubelet: 'healthy' | 'unhealthy' | 'stopped';
  /** undefined = this host runs none that admin.conf fits to */
  readonly api: 'ready' | 'failing' | undefined;
  /** kubeadm has stored its configuration in the cluster: init got that far */
  readonly configured: boolean;
  /** its own Node, asked with the kubelet's own credentials; undefined = none, or it could not ask */
  readonly node: NodeSummary | undefined;
  readonly initUnfinished: boolean;
  readonly resetUnfinished: boolean;
}

const known = [
  adminConf,
  '/etc/kubernetes/super-admin.conf',
  kubeletConf,
  bootstrapConf,
  '/etc/kubernetes/controller-manager.conf',
  '/etc/kubernetes/scheduler.conf',
  ...controlPlaneManifests,
  kubeletConfig,
  '/var/lib/kubelet/kubeadm-flags.env',
];

/**
 * One script that only reads; every answer is a line of its own. Without kubectl only the files and the kubelet speak. `dataDir` undefined:
 * kubeadm runs no etcd here.
 */
export function kubeadmStateProbe(name: string, server: ApiServer, dataDir: string | undefined): Probe<KubeadmState> {
  return { script: lookAround(name, server, dataDir), parse: (out) => parseWitness(out.toString('utf8')) };
}

function lookAround(name: string, server: ApiServer, dataDir: string | undefined): Script {
  return sh`for f in ${known}; do [ ! -e "$f" ] || echo "file $f"; done
find /etc/kubernetes/pki -type f -printf 'file %p\n' 2>/dev/null
${dataDir === undefined ? sh`:` : sh`[ ! -d ${dataDir}/member ] || echo "data $(du -sk ${dataDir} 2>/dev/null)"`}
[ ! -f ${caFile} ] || echo "ca $(sha256sum <${caFile})"
server=
[ ! -f ${kubeletConf} ] || server=$(sed -n 's/^ *server: *//p' ${kubeletConf})
[ -z "$server" ] || echo "server $server"
[ ! -e ${initMarker} ] || echo unfinished init
[ ! -e ${resetMarker} ] || echo unfinished reset
${defineCurlAsKubelet}
if [ "$(systemctl is-active kubelet 2>/dev/null)" = active ]; then
  if peek http://127.0.0.1:10248/healthz >/dev/null ||
    timeout ${scaledTimeout(10)} kubectl --kubeconfig /dev/null --server http://127.0.0.1:10248 --request-timeout=${scaledTimeout(5)}s get --raw /healthz \
      >/dev/null 2>&1
  then echo kubelet healthy
  else echo kubelet unhealthy
  fi
fi
command -v kubectl >/dev/null 2>&1 || exit 0
if [ -f ${kubeletConf} ]; then
  node=$(peek "$server"${`/api/v1/nodes/${name}?pretty=false`}) || node=$(timeout ${scaledTimeout(15)} kubectl --kubeconfig ${kubeletConf} \
    --request-timeout=${scaledTimeout(10)}s get node ${name} --ignore-not-found -o ${nodeTemplate} 2>/dev/null)
  printf 'node %s\n' "$node"
fi
${ownApi(server)}
exit 0`;
}

/** The same of its API server alone, which many want to know of many. */
export const apiStateProbe = (
  server: ApiServer,
): Probe<Pick<KubeadmState, 'api' | 'configured' | 'initUnfinished'>> => ({
  script: sh`[ ! -e ${initMarker} ] || echo unfinished init
command -v kubectl >/dev/null 2>&1 || exit 0
${ownApi(server)}
exit 0`,
  parse: (out) => parseWitness(out.toString('utf8')),
});

/** Every kubelet may read kubeadm's configuration: it joined by it. */
const ownApi = ({ address, port }: ApiServer): Script => sh`if [ -f ${adminConf} ]; then
  ${defineKubectl({ address, port })}
  api=${`https://${address}:${port}`}
  if peek "$api/readyz" "$api/api/v1/namespaces/kube-system/configmaps/kubeadm-config" >/dev/null; then
    echo api ready
    echo configured
  elif k get --raw /readyz >/dev/null 2>&1; then
    echo api ready
    [ -z "$(k -n kube-system get configmap kubeadm-config --ignore-not-found -o name 2>/dev/null)" ] || echo configured
  else
    echo api failing
  fi
fi`;

function parseWitness(text: string): KubeadmState {
  const said = text.split('\n').map((line) => {
    const [word = '', ...rest] = line.split(' ');
    return { word, rest: rest.join(' ').trim() };
  });
  const one = (word: string): string | undefined => said.find((line) => line.word === word)?.rest;
  const unfinished = said.filter(({ word }) => word === 'unfinished').map(({ rest }) => rest);
  const kubelet = one('kubelet');
  const api = one('api');
  const data = one('data');
  return {
    files: new Set(said.filter(({ word }) => word === 'file').map(({ rest }) => rest)),
    etcdData: data === undefined ? undefined : Number.parseInt(data, 10),
    ca: one('ca')?.slice(0, 64),
    server: one('server'),
    kubelet: kubelet === 'healthy' || kubelet === 'unhealthy' ? kubelet : 'stopped',
    api: api === 'ready' || api === 'failing' ? api : undefined,
    configured: one('configured') !== undefined,
    node: parseNode(one('node') ?? ''),
    initUnfinished: unfinished.includes('init'),
    resetUnfinished: unfinished.includes('reset'),
  };
}

export type HostRole = 'control-plane' | 'worker';
export type FileState = 'none' | 'some' | 'kubelet' | 'all';

const workerFiles = [kubeletConf, caFile, kubeletConfig];
const controlPlaneFiles = (topology: Topology): readonly string[] => {
  const all = [...workerFiles, adminConf, ...controlPlaneManifests];
  return topology === 'stacked' ? all : all.filter((path) => path !== etcdManifest);
};
const ownAuthority = /^\/etc\/kubernetes\/pki\/(etcd\/)?(ca|front-proxy-ca|sa)\.(crt|key|pub)$/;

/** `none`; `some`: it never had a kubelet.conf; `kubelet`: it has one, but something is missing; `all`: complete. */
export function classifyKubeadmFiles(
  files: ReadonlySet<string>,
  role: HostRole,
  topology: Topology = 'stacked',
): FileState {
  const wanted = role === 'worker' ? workerFiles : controlPlaneFiles(topology);
  if (wanted.every((path) => files.has(path))) return 'all';
  if (files.has(kubeletConf)) return 'kubelet';
  return files.size === 0 ? 'none' : 'some';
}

/** Nothing but a CA, which the operator may have put there for the first init to use. */
export function hasOnlyCaFiles(files: ReadonlySet<string>): boolean {
  return [...files].every((path) => ownAuthority.test(path));
}
