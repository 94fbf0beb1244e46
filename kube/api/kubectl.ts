import { type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { adminConf, caFile, kubeletClientFile, kubeletConf } from '../paths.ts';

/** The API server of one control-plane node, addressed directly rather than through the load balancer. */
export interface ApiServer {
  readonly address: string;
  readonly port: number;
}

/** An API server with the name of its node. */
export type NamedApiServer = { readonly name: string } & ApiServer;

/**
 * Defines the shell function `peek URL...`, which runs curl with the kubelet's client certificate. Every API server
 * lets kubelets read /readyz and /version, and curl starts ten times faster than kubectl. It fails silently without
 * curl, the certificate or a successful response; callers then fall back to kubectl, which reports the reason.
 */
export const defineCurlAsKubelet = sh`peek() {
  [ -r ${kubeletClientFile} ] && command -v curl >/dev/null || return
  curl -fsS --noproxy '*' --connect-timeout ${scaledTimeout(3)} --max-time ${scaledTimeout(10)} --cacert ${caFile} --cert ${kubeletClientFile} --fail-early "$@" 2>/dev/null
}`;

/**
 * Defines the shell function `k`, which runs kubectl as cluster admin against one API server and times out after
 * `seconds`. The script must run on a control-plane node.
 */
export function defineKubectl({ address, port }: ApiServer, seconds = 30): Script {
  const server = `https://${address}:${port}`;
  return sh`${defineCurlAsKubelet}
k() {
  [ "$1 $2" != 'get --raw' ] || ! peek ${server}"$3" || return 0
  timeout ${scaledTimeout(seconds)} kubectl --kubeconfig ${adminConf} --server ${server} --request-timeout=${scaledTimeout(20)}s "$@"
}`;
}

/** Precedes a short Go program with a small heap, such as kubeadm or etcdctl. Fewer collections shorten its start. */
export const lessGarbageCollection: Script = sh`GOGC=400`;

/** The kubectl command with the kubelet's credentials, which can read the host's own Node. */
export const kubectlAsKubelet: Script = sh`timeout ${scaledTimeout(15)} kubectl --kubeconfig ${kubeletConf} --request-timeout=${scaledTimeout(10)}s`;

/** Exits 0 if the host's kubelet is healthy. */
export const checkKubeletHealth: Script = sh`[ "$(curl -s --noproxy '*' --max-time ${scaledTimeout(3)} http://127.0.0.1:10248/healthz)" = ok ]`;
