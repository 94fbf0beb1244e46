import { type Probe, sh } from '../../lib/index.ts';
import { initMarker, kubeletConf } from '../paths.ts';
import { haproxyConfig, keepalivedConfig } from './haproxy.ts';
import { localConfig, localUnitFile } from './local-haproxy.ts';

/** How a host reaches the API now, which may be by an earlier mode. */
export interface NodeEndpoint {
  /** Whether the host is a Node of a cluster whose initialization has finished. */
  readonly joined: boolean;
  readonly hasLocalHaproxy: boolean;
  /** The configuration files of a virtual IP that konverge wrote. */
  readonly vipFiles: readonly string[];
  /** The content of /etc/hosts. */
  readonly hosts: string;
}

const separator = '# /etc/hosts\n';

/** Several roles send this probe, which then runs once. Apart from `cat` it starts no process. */
export const nodeEndpointProbe: Probe<NodeEndpoint> = {
  script: sh`[ ! -e ${kubeletConf} ] || [ -e ${initMarker} ] || echo joined
if [ -e ${localUnitFile} ] || [ -e ${localConfig} ]; then echo node-local; fi
for file in ${[keepalivedConfig, haproxyConfig]}; do
  line=
  { read -r line <"$file"; } 2>/dev/null
  case $line in ?' Managed by konverge'*) echo "$file" ;; esac
done
printf %s ${separator}; cat /etc/hosts 2>/dev/null; exit 0`,
  parse(out) {
    const [head = '', ...hosts] = out.toString('utf8').split(separator);
    const lines = head.split('\n');
    return {
      joined: lines.includes('joined'),
      hasLocalHaproxy: lines.includes('node-local'),
      vipFiles: lines.filter((line) => line.startsWith('/')),
      hosts: hosts.join(separator),
    };
  },
  assumed: { joined: false, hasLocalHaproxy: false, vipFiles: [], hosts: '' },
};
