import { keepingEarlier, showingSetting } from '../../kube/host/replacement.ts';
import type { Port } from '../../kube/ports.ts';
import { type AnyResource, command, type Facts, file, type HostView, lines, type Probe, sh } from '../../lib/index.ts';
import {
  defaultZone,
  familyOf,
  firewalldIsStarted,
  memoize,
  named,
  rootFile,
  splitNetworks,
  summarizeAddresses,
} from '../../lib/internal.ts';
import type { FirewallVars } from './vars.ts';

/** The firewalld service for ports that only cluster hosts may use. */
export const hostsService = 'konverge-hosts';

/** The policy for traffic to the host itself. */
const hostPolicy = 'konverge-host';

export const policyPath = (name: string): string => `/etc/firewalld/policies/${name}.xml`;

/**
 * Returns policies that apply in every zone: firewalld.policy(5). Inbound, cluster hosts may use the cluster ports and
 * pods may use any port. Forwarded traffic is allowed from pods to anywhere and from hosts to pods. The latter covers
 * unencapsulated traffic and NodePort traffic for a pod on another node. Any source may reach `serviceNetworks`.
 */
export function policies(
  hostNetworks: readonly string[],
  podSubnets: readonly string[],
  serviceNetworks: readonly string[] = [],
): readonly AnyResource[] {
  const accept = (source: string, match = ''): string =>
    `<rule family="${familyOf(source).toLowerCase()}"><source address="${source}"/>${match}<accept/></rule>`;
  const toHost = hostNetworks.map((network) => accept(network, `<service name="${hostsService}"/>`));
  const toPods = podSubnets.flatMap((subnet) =>
    hostNetworks
      .filter((network) => familyOf(network) === familyOf(subnet))
      .map((network) => accept(network, `<destination address="${subnet}"/>`)),
  );
  const fromPods = podSubnets.map((subnet) => accept(subnet));
  const toServices = serviceNetworks.map(
    (network) =>
      `<rule family="${familyOf(network).toLowerCase()}"><destination address="${network}"/><accept/></rule>`,
  );
  return [
    policy(hostPolicy, 'HOST', [...toHost, ...fromPods, ...toServices]),
    policy('konverge-pods', 'ANY', [...toPods, ...fromPods]),
  ];
}

const policy = (name: string, egressZone: 'HOST' | 'ANY', rules: readonly string[]): AnyResource =>
  file(policyPath(name), {
    ...rootFile,
    content: `<?xml version="1.0" encoding="utf-8"?>
<policy target="CONTINUE">
  <short>${name}</short>
  <description>Written by konverge; changes are lost.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="${egressZone}"/>
${rules.map((rule) => `  ${rule}\n`).join('')}</policy>
`,
  });

/** Whether the system has firewalld 2 or later. */
export const hasFirewalld2 = ({ id, family, major }: Facts['os']): boolean =>
  major >= (family === 'rhel' ? 10 : id === 'ubuntu' ? 24 : 13);

/**
 * firewalld 2 applies no policy between two interfaces that are in the default zone without being assigned to it. A zone
 * of the pod subnets makes it apply `konverge-pods`. The zone itself allows nothing.
 */
export const podZone = (podSubnets: readonly string[]): AnyResource =>
  file('/etc/firewalld/zones/konverge-subnets.xml', {
    ...rootFile,
    content: `<?xml version="1.0" encoding="utf-8"?>
<zone>
  <short>konverge-subnets</short>
  <description>Written by konverge; changes are lost.</description>
${podSubnets.map((subnet) => `  <source address="${subnet}"/>\n`).join('')}</zone>
`,
  });

/** The firewalld service for ports that are open to all sources. */
export const publicService = 'konverge';

/** Adds the public service to the default zone, permanently and at runtime. The zone is otherwise left unchanged. */
export function publicServiceEnabled(): AnyResource {
  return command('firewalld default zone', {
    unless: lines(defaultZone, isPermanent, isActive),
    run: lines(
      defaultZone,
      sh`
firewall-cmd --quiet --permanent --zone="$zone" --add-service=${publicService} &&
firewall-cmd --quiet --zone="$zone" --add-service=${publicService}`,
    ),
    changes: [{ path: `add service ${publicService}` }],
  });
}

// firewall-cmd is slow to start, so read the permanent configuration from its file: firewalld.zone(5).
const isPermanent = sh`grep -qs ${`<service name="${publicService}"/>`} "/etc/firewalld/zones/$zone.xml" || exit 1`;

// Exit code 252 means that firewalld is not running. The permanent configuration applies once it starts.
const isActive = sh`! ${firewalldIsStarted} || firewall-cmd --quiet --zone="$zone" --query-service=${publicService} 2>/dev/null || [ $? = 252 ]`;

export const servicePath = (name: string): string => `/etc/firewalld/services/${name}.xml`;

/** firewalld looks names up in /etc/protocols, where protocol 4 is `ipencap` on Debian and `ipv4` on RHEL. */
const protocolNumbers: Readonly<Record<string, number>> = { ipencap: 4, ipv4: 4, gre: 47, esp: 50, ah: 51, vrrp: 112 };

/** Defines a firewalld service with the given ports and IP protocols: firewalld.service(5). */
export function serviceFile(name: string, ports: readonly Port[], family: Facts['os']['family']): AnyResource {
  const numbered = ports.map((port) => ({ ...port, what: String(protocolNumbers[port.what] ?? port.what) }));
  const printPorts = sh`sed -n 's|^ *<port port="\([^"]*\)" protocol="\([^"]*\)".*|\1/\2|p' ${servicePath(name)}`;
  const current = showingSetting(
    {
      name: 'open ports',
      current: printPorts,
      desired: ports.map(({ what }) => what).filter((what) => what.includes('/')),
    },
    file(servicePath(name), { ...rootFile, content: serviceXml(name, numbered) }),
  );
  if (family === 'rhel' && ports.some(({ what }) => what === 'ipencap')) return current;
  // Earlier releases wrote the names. Where they work, that file stays and firewalld is not reloaded.
  return keepingEarlier(file(servicePath(name), { ...rootFile, content: serviceXml(name, ports) }), current);
}

function serviceXml(name: string, ports: readonly Port[]): string {
  const elements = ports.map(({ what, owner = 'the network plugin' }) => {
    const [port, protocol] = what.split('/');
    const element =
      protocol === undefined ? `<protocol value="${what}"/>` : `<port port="${port}" protocol="${protocol}"/>`;
    return `  ${element} <!-- ${owner.replaceAll(/-(?=-)/g, '- ')} -->\n`;
  });
  return `<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>${name}</short>
  <description>What this host of the Kubernetes cluster is asked for. Written by konverge; changes are lost.</description>
${elements.join('')}</service>
`;
}

/** Lists the networks to which the host's firewall opens the cluster's ports. It is empty without konverge's rules. */
export const admittedNetworksProbe: Probe<readonly string[]> = {
  script: named('admitted-networks', sh`cat ${policyPath(hostPolicy)} 2>/dev/null || :`),
  parse: (out) =>
    [...out.toString('utf8').matchAll(/<source address="([^"]+)"\/><service name="([^"]+)"\/>/g)].flatMap(
      ([, network = '', service]) => (service === hostsService ? [network] : []),
    ),
  assumed: [],
};

type Trust = Pick<FirewallVars, 'trustedGroups' | 'trustedAddresses'> & Record<'nodeNetwork' | 'podSubnet', string>;

/** Returns the networks that may use the cluster's ports. For an IP family that `nodeNetwork` lacks, these are the hosts' own addresses. */
export const listTrustedNetworks = (
  inventory: readonly HostView[],
  { nodeNetwork, podSubnet, trustedGroups, trustedAddresses }: Trust,
): readonly string[] => cachedNetworks(inventory)({ nodeNetwork, podSubnet, trustedGroups, trustedAddresses });

/** The result is the same on every host, so it is computed once per inventory. */
const cachedNetworks = memoize((inventory: readonly HostView[]) =>
  memoize((trust: Trust) => deriveNetworks(inventory, trust), JSON.stringify),
);

function deriveNetworks(inventory: readonly HostView[], trust: Trust): readonly string[] {
  const { trustedGroups, trustedAddresses = [] } = trust;
  const listed = splitNetworks(trust.nodeNetwork);
  const derived = splitNetworks(trust.podSubnet)
    .map(familyOf)
    .filter((family) => !listed.map(familyOf).includes(family));
  const addresses = inventory
    .filter(({ groups }) => trustedGroups?.some((name) => groups.includes(name)) ?? true)
    .flatMap(({ address, ipv6Address }) => [address, ipv6Address ?? []].flat());
  const trusted = [...addresses, ...trustedAddresses].filter((address) => derived.includes(familyOf(address)));
  // Sorted, so that the order of the inventory does not change the rules.
  return [...listed, ...summarizeAddresses(trusted).toSorted()];
}
