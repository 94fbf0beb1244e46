import { type Probe, sh } from '../../lib/index.ts';
import { named, sections } from '../../lib/internal.ts';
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

interface HostsLine {
  readonly address: string;
  /** In lower case, because host names are case-insensitive. */
  readonly names: readonly string[];
  /** The trailing comment, including the `#`. */
  readonly comment: string;
}

/** Parses one line of hosts(5). The address is empty for a blank or comment line. */
export function parseHostsLine(line: string): HostsLine {
  const [, text = '', comment = ''] = /^([^#]*)(.*)$/s.exec(line) ?? [];
  const [address = '', ...names] = text.split(/[ \t]+/).filter((word) => word !== '');
  return { address, names: names.map((name) => name.toLowerCase()), comment };
}

/** Whether the name always means the local machine: RFC 6761, plus the IPv6 names that RHEL and Debian add. */
export const isLoopbackName = (name: string): boolean =>
  /^(localhost[46]?|localdomain|ip6-[a-z]+)(\.|$)|\.localhost$/i.test(name);

/** Reads whether the host can resolve a name. */
export const resolvesProbe = (name: string): Probe<boolean> => ({
  script: named('resolves', sh`getent ahostsv4 ${name} || :`),
  parse: (out) => out.length > 0,
});

export const managedBlock = /^# BEGIN cluster \(konverge\)$[^]*?^# END cluster \(konverge\)$/m;

/** Returns the address of `name` in the managed block of a hosts file, or undefined if the block does not have it. */
export function findManagedAddress(text: string, name: string): string | undefined {
  const line = managedBlock
    .exec(text)?.[0]
    .split('\n')
    .findLast((entry) => entry.endsWith(` ${name}`));
  return line === undefined ? undefined : parseHostsLine(line).address;
}
