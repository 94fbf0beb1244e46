// Reads the settings of the operating system.

import { toList } from '../../../cluster/core/values.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { getAtPath, networkContains, splitNetworks } from '../../../lib/internal.ts';
import { acceptable, type Found, onlyIf, required, suggested, unmanaged } from '../findings.ts';
import { parseFields } from './api.ts';
import { readKubeletConfig } from './kubelet.ts';
import type { Survey } from './survey.ts';

export function readSystem(survey: Survey): readonly Found[] {
  const sources = (pattern: RegExp): readonly string[] =>
    survey.list('timeSources').flatMap((line) => pattern.exec(line)?.[1]?.split(/\s+/) ?? []);
  const [servers, pools] = [[...sources(/^server +(\S+)/), ...sources(/^NTP=(.*\S)/)], sources(/^pool +(\S+)/)];
  return [
    ...suggested('timezone', /zoneinfo\/(.+)/.exec(survey.text('timezone'))?.[1]),
    ...onlyIf(servers.length + pools.length > 0, suggested('chrony', { servers, pools })),
    ...onlyIf(survey.text('selinux') === 'Enforcing', required('selinux', 'enforcing')),
    ...readFirewall(survey),
  ];
}

/** `firewall: rules` would open more ports to more sources, so it stays the operator's choice. */
function readFirewall(survey: Survey): readonly Found[] {
  const active = survey.list('firewall');
  // `rules` keeps firewalld running, but cannot be combined with ufw.
  const keptBy: readonly unknown[] = active.includes('ufw') ? ['unmanaged'] : ['unmanaged', 'rules'];
  const disabled = acceptable(
    active.includes('ufw') ? 'ufw' : 'firewall',
    `${active.join(' and ')} is active, and the vars do not keep it`,
    'set firewall: unmanaged',
  );
  return onlyIf(active.length > 0, [
    ...suggested('firewall', 'unmanaged'),
    ...unmanaged(
      `the rules of ${active.join(' and ')} stay as they are; set them up yourself on a new node, and admit it on the others`,
    ),
    ...disabled.map((item) => ({
      ...item,
      appliesTo: (vars: object) => !keptBy.includes(getAtPath(vars, ['firewall'])),
    })),
  ]);
}

/** Kubespray makes the cluster's DNS the name server of its hosts. */
export function readHostDns(survey: Survey, { cluster }: ClusterVars): readonly Found[] {
  const clusterDns = toList(parseFields(readKubeletConfig(survey))['clusterDNS'] ?? []);
  const servers = survey
    .text('nameServers')
    .split(/[\s=]/)
    .filter(
      (word) =>
        clusterDns.includes(word) ||
        splitNetworks(cluster.serviceSubnet).some((network) => networkContains(network, word)),
    );
  return onlyIf(
    servers.length > 0,
    unmanaged(
      `the host resolves the names of Services through ${[...new Set(servers)].join(', ')}, but a new node will not; set that up there if images or volumes have such addresses`,
    ),
  );
}
