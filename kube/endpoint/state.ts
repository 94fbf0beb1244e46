import { type Probe, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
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

/** Several roles send this probe, which then runs once. Apart from `cat` it starts no process. */
export const nodeEndpointProbe: Probe<NodeEndpoint> = {
  ...sections(
    'node-endpoint',
    {
      joined: sh`[ ! -e ${kubeletConf} ] || [ -e ${initMarker} ] || echo yes`,
      localHaproxy: sh`if [ -e ${localUnitFile} ] || [ -e ${localConfig} ]; then echo yes; fi`,
      vipFiles: sh`for file in ${[keepalivedConfig, haproxyConfig]}; do
  line=
  { read -r line <"$file"; } 2>/dev/null
  case $line in ?' Managed by konverge'*) echo "$file" ;; esac
done`,
      hosts: sh`cat /etc/hosts 2>/dev/null || :`,
    },
    (output) => ({
      joined: output('joined') !== '',
      hasLocalHaproxy: output('localHaproxy') !== '',
      vipFiles: output('vipFiles').split('\n').filter(Boolean),
      hosts: output('hosts'),
    }),
  ),
  assumed: { joined: false, hasLocalHaproxy: false, vipFiles: [], hosts: '' },
};
