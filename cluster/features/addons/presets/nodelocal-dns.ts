// kubernetes.io, "Using NodeLocal DNSCache in Kubernetes Clusters".

import { z } from 'zod';
import { definePort } from '../../../../kube/ports.ts';
import { fields } from '../../../../lib/index.ts';
import { getOwn, networkContains, splitNetworks } from '../../../../lib/internal.ts';
import { nameServerAddress } from '../../../../roles/coredns/internal.ts';
import { mirroredImage } from '../../../core/mirrors.ts';
import { getDnsAddress, kubeProxyMode } from '../../../core/settings.ts';
import { isSameValue } from '../../../core/values.ts';
import type { AddonPreset, AddonVars, ConfigFields, PresetInput } from '../preset.ts';

const options = z.object({
  address: fields.address
    .optional()
    .describe('nodelocal-dns: address of the cache on each node; default: 169.254.20.10'),
});

const cacheAddress = ({ settings }: PresetInput): string => options.parse(settings).address ?? '169.254.20.10';

const serviceAddress = ({ cluster }: AddonVars): string => getDnsAddress(cluster) ?? '';

/**
 * Whether the cache can answer at the address of the DNS Service, so that pods need no other setting. IPVS binds that
 * address itself, and a plugin that replaces kube-proxy translates it first. Cilium does so even beside kube-proxy.
 */
const interceptsService = (vars: AddonVars): boolean =>
  vars.network.plugin !== 'cilium' && ['iptables', 'nftables'].includes(kubeProxyMode(vars) ?? '');

/** Fills in upstream's placeholders. The cache itself fills in those that are left. */
function substitute(text: string, input: PresetInput): string {
  const { vars } = input;
  const { upstreams = [], stubDomains = {} } = vars.coredns ?? {};
  const service = serviceAddress(vars);
  // If CoreDNS has its own name servers, the cache asks it for every name, so that both give the same answers.
  const asksCoreDns = upstreams.length > 0 || Object.keys({ ...stubDomains, ...vars.coredns?.forward }).length > 0;
  const common = (asksCoreDns ? text.replaceAll('__PILLAR__UPSTREAM__SERVERS__', '__PILLAR__CLUSTER__DNS__') : text)
    .replaceAll('__PILLAR__LOCAL__DNS__', cacheAddress(input))
    .replaceAll('__PILLAR__DNS__DOMAIN__', vars.cluster.dnsDomain);
  return interceptsService(vars)
    ? common.replaceAll('__PILLAR__DNS__SERVER__', service)
    : common.replaceAll(/[, ]__PILLAR__DNS__SERVER__/g, '').replaceAll('__PILLAR__CLUSTER__DNS__', service);
}

/** Of nodelocaldns.yaml at the tag. */
const checksums: Readonly<Record<string, string>> = {
  '1.34.1': '65674bc450e3a4d5348b09e7f3af91c5f0d826b8d2a90ed17d04f8ed5f56312e',
};

/** The version is the Kubernetes tag of the manifest, which works with every supported version. */
export const nodelocalDns: AddonPreset = {
  name: 'nodelocal-dns',
  options,
  versions: { '1.29': '1.34.1' },
  source: ({ version }) => ({
    manifests: [
      {
        url: `https://raw.githubusercontent.com/kubernetes/kubernetes/v${version}/cluster/addons/dns/nodelocaldns/nodelocaldns.yaml`,
        sha256: getOwn(checksums, version),
      },
    ],
  }),
  patch: (objects, input) =>
    objects.map((object): unknown =>
      JSON.parse(substitute(JSON.stringify(object), input), (key, value: unknown) =>
        key === 'image' && typeof value === 'string' ? mirroredImage(input.vars, value) : value,
      ),
    ),
  kubelet(input): ConfigFields {
    if (interceptsService(input.vars)) return {};
    // The Service is the second name server, for the time before the cache runs on a node.
    const service = serviceAddress(input.vars);
    return { clusterDNS: input.settings.state === 'absent' ? [service] : [cacheAddress(input), service] };
  },
  // Port 53 is not listed: the cache binds it only on its own addresses, beside a local resolver such as systemd-resolved.
  ports: () => ['9253/tcp', '9353/tcp'].map((port) => definePort(port, 'node-cache', 'hosts')),
  check(input, hosts) {
    const address = cacheAddress(input);
    const { nodeNetwork, podSubnet, serviceSubnet } = input.vars.cluster;
    const networks = [nodeNetwork, podSubnet, serviceSubnet, '127.0.0.0/8'].flatMap(splitNetworks);
    const user =
      hosts.find((host) => host.address === address)?.name ??
      networks.find((network) => networkContains(network, address));
    const { upstreams = [], stubDomains = {} } = input.vars.coredns ?? {};
    if (
      [...upstreams, ...Object.values(stubDomains).flat()].some((server) =>
        isSameValue(nameServerAddress(server), address),
      )
    ) {
      const message = `${address} is a name server in coredns, so the cache and CoreDNS would forward to each other`;
      return [{ path: ['address'], message, fix: 'give coredns a name server outside the cluster' }];
    }
    const fix = 'use an address in 169.254.0.0/16';
    return user === undefined ? [] : [{ path: ['address'], message: `${address} belongs to ${user}`, fix }];
  },
};
