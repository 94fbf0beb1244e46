import type { Probe } from '../../lib/resources/contract.ts';
import { named } from '../../lib/script/sections.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';
import { probeSeconds, scaledTimeout, timeoutExitCode } from '../../lib/script/timeout.ts';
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

interface KubectlOptions {
  readonly kubeconfig: string | Script;
  /** A URL to use instead of the server in the kubeconfig. */
  readonly server?: string;
  /** The time limit of the process, which may make several requests. Default: 15. */
  readonly seconds?: number;
  /** The time limit of each request. Default: 10. */
  readonly requestSeconds?: number;
}

/** Returns a kubectl command that exits with 124 after its time limit. */
export const timedKubectl = ({ kubeconfig, server, seconds = 15, requestSeconds = 10 }: KubectlOptions): Script =>
  sh`timeout ${scaledTimeout(seconds)} kubectl --kubeconfig ${kubeconfig}${server === undefined ? sh`` : sh` --server ${server}`} --request-timeout=${scaledTimeout(requestSeconds)}s`;

/** Returns a kubectl command without a time limit, which caches discovery and schemas in $HOME. */
export const cachedKubectl = (kubeconfig: string | Script): Script => sh`kubectl --kubeconfig ${kubeconfig}`;

/** Returns a kubectl command that leaves nothing in $HOME, because its cache directory cannot be written. */
export const uncachedKubectl = (kubeconfig: string | Script = adminConf): Script =>
  sh`${cachedKubectl(kubeconfig)} --cache-dir /proc/konverge`;

/** `uncachedKubectl` for a probe, which must not wait long for an API server that does not respond. */
export const probeKubectl = (kubeconfig?: string | Script): Script =>
  sh`${uncachedKubectl(kubeconfig)} --request-timeout ${scaledTimeout(15)}s`;

/**
 * Defines the shell function `k`, which runs kubectl as cluster admin against one API server and times out after
 * `seconds`. The script must run on a control-plane node.
 */
export function defineKubectl({ address, port }: ApiServer, seconds = 30): Script {
  const server = `https://${address}:${port}`;
  return sh`${defineCurlAsKubelet}
k() {
  [ "$1 $2" != 'get --raw' ] || ! peek ${server}"$3" || return 0
  ${timedKubectl({ kubeconfig: adminConf, server, seconds, requestSeconds: 20 })} "$@"
}`;
}

/** curl's exit code after one of its time limits. */
const curlTimedOut = 28;

/** curl's exit code for an HTTP error. */
const curlRejected = 22;

/** Succeeds within seconds if the API server is silent or not ready. A read of its objects would take 40 s to fail. It needs `peek`. */
export const checkApiUnready = ({ address, port }: ApiServer): Script =>
  sh`{ peek ${`https://${address}:${port}/readyz`} >/dev/null; case $? in ${curlRejected} | ${curlTimedOut}) ;; *) false ;; esac; }`;

/** Like `defineKubectl`, but kubectl does not repeat a `get --raw` to which curl has got no answer. */
export function defineProbeKubectl({ address, port }: ApiServer): Script {
  const server = `https://${address}:${port}`;
  return sh`${defineCurlAsKubelet}
k() {
  if [ "$1 $2" = 'get --raw' ]; then
    peek --connect-timeout ${scaledTimeout(2 * probeSeconds)} ${server}"$3" && return
    [ $? != ${curlTimedOut} ] || { echo ${`the API server at ${server} does not answer`} >&2; return ${timeoutExitCode}; }
  fi
  ${timedKubectl({ kubeconfig: adminConf, server, seconds: 30, requestSeconds: 20 })} "$@"
}`;
}

/** Returns a named probe whose script can use `k`. */
export const apiProbe = <State>(
  name: string,
  api: ApiServer,
  script: Script,
  parse: (text: string) => State,
): Probe<State> => ({
  script: named(name, lines(defineKubectl(api), script)),
  parse: (out) => parse(out.toString('utf8')),
});

/** Returns the arguments of kubectl that apply the objects on stdin, and take over their fields. */
export const serverSideApply = (manager = 'konverge'): readonly string[] => [
  'apply',
  '--server-side',
  '--force-conflicts',
  `--field-manager=${manager}`,
  '-f',
  '-',
];

/** Returns a command that sets one key of a ConfigMap. It needs `k`. */
export const patchConfigMap = (name: string, key: string, text: string, namespace = 'kube-system'): Script =>
  sh`k -n ${namespace} patch configmap ${name} --type merge -p ${JSON.stringify({ data: { [key]: text } })}`;

/** Precedes a short Go program with a small heap, such as kubeadm or etcdctl. Fewer collections shorten its start. */
export const lessGarbageCollection: Script = sh`GOGC=400`;

/** The kubectl command with the kubelet's credentials, which can read the host's own Node. */
export const kubectlAsKubelet: Script = timedKubectl({ kubeconfig: kubeletConf });

/** Exits 0 if the host's kubelet is healthy. */
export const checkKubeletHealth: Script = sh`[ "$(curl -s --noproxy '*' --max-time ${scaledTimeout(3)} http://127.0.0.1:10248/healthz)" = ok ]`;
