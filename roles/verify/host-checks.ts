import { concurrentProbe, type Probe, scaledTimeout, sh } from '../../lib/index.ts';
import {
  type ApiServer,
  adminConf,
  defineCurlAsKubelet,
  defineKubectl,
  formatEndpoint,
  kubeletConf,
} from '../../lib/kubernetes/internal.ts';
import { clockSynchronized } from '../chrony/index.ts';
import type { VerifyVars } from './vars.ts';

/** What is asked of every host. */
export interface HostHealth {
  readonly kubelet: string;
  /** '' = the API is ready through the endpoint, else what kubectl said */
  readonly endpoint: string;
  /** of its own API server, by that one’s word; '' = it has none, or none that answers */
  readonly api: string;
  /** '' = chrony follows a time server, or is not there to be asked; else what it says of its servers */
  readonly clock: string;
}

/** Its own servers are gone, and it goes on for those that ask it (`local` in chrony.conf): 127.127.1.1 in hexadecimal. */
const servesAlone = sh`chronyc -n tracking 2>/dev/null | grep -q '^Reference ID *: 7F7F0101'`;

/** `own`: where the API server of the host is, if it has one. */
export function hostHealthProbe({ endpoint, endpointPort }: VerifyVars, own: ApiServer): Probe<HostHealth> {
  const server = `https://${formatEndpoint({ endpoint, endpointPort })}`;
  return {
    script: concurrentProbe(sh`${defineCurlAsKubelet}
echo "kubelet $(systemctl is-active kubelet 2>/dev/null)"
conf=${adminConf}; [ -f "$conf" ] || conf=${kubeletConf}
peek ${server}/readyz >/dev/null && said= || said=$(timeout ${scaledTimeout(15)} kubectl --kubeconfig "$conf" --server ${server} --request-timeout=${scaledTimeout(10)}s get --raw /readyz 2>&1 </dev/null) && said=
echo "endpoint $(printf '%s' "$said" | tail -n 1)"
if command -v chronyc >/dev/null && ! { ${clockSynchronized}; } 2>/dev/null && ! { ${servesAlone}; }; then
  said=$(chronyc -n sources 2>&1 | sed -n 's/^\([\^=#].\) *\([^ ]*\) .*/\1 \2/p' | tr '\n' ',')
  echo "clock \${said:-none answers}"
fi
[ -f ${adminConf} ] || exit 0
${defineKubectl(own)}
k get --raw /version 2>/dev/null | grep gitVersion
exit 0`),
    parse(out) {
      const said = out.toString('utf8').split('\n');
      const of = (word: string): string =>
        said.find((line) => line.startsWith(`${word} `))?.slice(word.length + 1) ?? '';
      return {
        kubelet: of('kubelet'),
        endpoint: of('endpoint'),
        api: /"v(\d+\.\d+\.\d+)/.exec(said.find((line) => line.includes('gitVersion')) ?? '')?.[1] ?? '',
        clock: of('clock').replace(/,$/, ''),
      };
    },
  };
}

export function hostFindings(name: string, state: HostHealth, vars: VerifyVars): readonly string[] {
  return [
    ...(state.kubelet === 'active' ? [] : [`${name}: the kubelet is ${state.kubelet || 'not there'}`]),
    ...(state.endpoint === ''
      ? []
      : [`${name}: the API does not answer at ${formatEndpoint(vars)}: ${state.endpoint}`]),
    ...(['', vars.version].includes(state.api)
      ? []
      : [`${name}: its API server runs ${state.api}, wished ${vars.version}`]),
    ...(state.clock === '' ? [] : [`${name}: its clock follows no time server (chronyc -n sources: ${state.clock})`]),
  ];
}

/** Whether a host holds an address now. */
export function hasAddressProbe(address: string): Probe<boolean> {
  return {
    script: sh`ip -o addr show to ${`${address}/32`} | grep -q . && echo yes || echo no`,
    parse: (out) => out.toString('utf8').trim() === 'yes',
  };
}

/** What is wrong with the holders of the VIP; a control plane that could not be asked is `undefined`. */
export function vipFindings(vip: string, holders: ReadonlyMap<string, boolean | undefined>): readonly string[] {
  const having = [...holders].filter(([, has]) => has === true).map(([name]) => name);
  if (having.length === 1) return [];
  if (having.length > 1) return [`the VIP ${vip} is on ${having.join(' and ')} at once`];
  return [`no control plane holds the VIP ${vip}`];
}
