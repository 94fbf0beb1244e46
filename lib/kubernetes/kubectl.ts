import { type Script, scaledTimeout, sh } from '../index.ts';
import { adminConf, caFile, kubeletClientFile } from './paths.ts';

/** The API server of one control plane itself, not the load balancer: what is asked is what that host answers. */
export interface ApiServer {
  readonly address: string;
  readonly port: number;
}

/**
 * Defines the shell function `peek URL…`, which prints what a server says there: as the host's kubelet, whom every API server
 * lets read /readyz and /version. curl starts in a tenth of kubectl's time. It fails where there is no curl, no such certificate
 * or no good answer: then kubectl is asked, and says why.
 */
export const defineCurlAsKubelet = sh`peek() {
  [ -r ${kubeletClientFile} ] && command -v curl >/dev/null || return
  curl -fsS --noproxy '*' --connect-timeout ${scaledTimeout(3)} --max-time ${scaledTimeout(10)} --cacert ${caFile} --cert ${kubeletClientFile} --fail-early "$@" 2>/dev/null
}`;

/**
 * Defines the shell function `k`: kubectl as cluster admin against one API server, given up after `seconds`.
 * The caller runs on a control plane.
 */
export function defineKubectl({ address, port }: ApiServer, seconds = 30): Script {
  const server = `https://${address}:${port}`;
  return sh`${defineCurlAsKubelet}
k() {
  [ "$1 $2" != 'get --raw' ] || ! peek ${server}"$3" || return 0
  timeout ${scaledTimeout(seconds)} kubectl --kubeconfig ${adminConf} --server ${server} --request-timeout=${scaledTimeout(20)}s "$@"
}`;
}

/** Exits 0 when the host's kubelet says that it is well. */
export const checkKubeletHealth: Script = sh`[ "$(curl -s --noproxy '*' --max-time ${scaledTimeout(3)} http://127.0.0.1:10248/healthz)" = ok ]`;

/** Exits 0 when this API server, asked directly, says that it is ready; says what it answered when not. */
export function checkApiReady(server: ApiServer): Script {
  return sh`${defineKubectl(server)}
k get --raw /readyz >/dev/null`;
}
