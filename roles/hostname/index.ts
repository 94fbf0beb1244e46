import { z } from 'zod';
import { findManagedAddress, isLoopbackName, nodeEndpointProbe, resolvesProbe } from '../../kube/endpoint/state.ts';
import {
  acceptNotes,
  badInput,
  block,
  type Context,
  defineRole,
  fields,
  type HostView,
  hostname as hostnameResource,
} from '../../lib/index.ts';
import { memoize } from '../../lib/internal.ts';
import { cloudInitModuleOff, cloudInitOverride } from './cloud-init.ts';
import { conflictMatcher, type Entry, nameNotOnLoopback, noEndpointConflict } from './hosts-file.ts';

const hostnameVars = z.strictObject({
  endpoint: z
    .strictObject({
      name: fields.dnsName.describe('DNS name of the API endpoint'),
      vip: fields.address.describe('address that the name resolves to'),
    })
    .optional()
    .describe('API endpoint to add to /etc/hosts; default: only the inventory hosts are added'),
  keepEndpoint: fields.dnsName
    .optional()
    .describe('name whose working entry stays as it is on a Node, until role endpoint-change switches it'),
  ipv6: z.boolean().optional().describe('also add the IPv6 address of each host'),
});

/** Sets the hostname to the inventory name, and adds all hosts and the API endpoint to /etc/hosts. */
export const hostname = defineRole({
  name: 'hostname',
  dir: import.meta.dirname,
  vars: hostnameVars,
  async run({ host, inventory, ensure, read }, { endpoint, keepEndpoint, ipv6 }) {
    const api = endpoint && { name: endpoint.name, address: endpoint.vip };
    const isKept = keepEndpoint !== undefined && !inventory.some(({ name }) => name === keepEndpoint);
    const entry = isKept ? await chooseEntry(read, keepEndpoint, api) : api;
    const { entries, content } = cachedBlock(ipv6 === true ? withIpv6Entries(inventory) : inventory)(entry);
    await ensure(
      ...(api === undefined ? [] : [noEndpointConflict(api)]),
      // The following resources remove the causes of these notes.
      acceptNotes(hostnameResource(host.name), 'hostname-unresolved', 'hosts-file-rewritten'),
      nameNotOnLoopback(host.name),
      acceptNotes(
        block('/etc/hosts', {
          name: 'cluster',
          content,
          create: true,
          // The first match in hosts(5) wins.
          above: conflictMatcher(entries, host.name),
        }),
        'hosts-block-rewritten',
      ),
      cloudInitOverride,
      cloudInitModuleOff,
    );
  },
});

const withIpv6Entries = memoize((hosts: readonly HostView[]): readonly Entry[] => [
  ...hosts,
  ...hosts.flatMap(({ name, ipv6Address }) => (ipv6Address === undefined ? [] : [{ name, address: ipv6Address }])),
]);

/** Returns the entry through which a Node reaches the API now, or `desired` if the host has no way to reach it. */
async function chooseEntry(
  read: Context['read'],
  name: string,
  desired: Entry | undefined,
): Promise<Entry | undefined> {
  const { joined, hosts } = await read(nodeEndpointProbe);
  if (!joined) return desired;
  const address = findManagedAddress(hosts, name);
  if (address !== undefined) return { name, address };
  return desired === undefined || (await read(resolvesProbe(name))) ? undefined : desired;
}

/** The block is the same on every host, so it is built once per inventory. */
const cachedBlock = memoize((hosts: readonly Entry[]) =>
  memoize((api: Entry | undefined) => buildBlock(api === undefined ? hosts : [...hosts, api]), JSON.stringify),
);

function buildBlock(entries: readonly Entry[]): { readonly entries: readonly Entry[]; readonly content: string } {
  const reserved = entries.find(({ name }) => isLoopbackName(name));
  if (reserved !== undefined) {
    throw badInput(
      `${reserved.name} is reserved for the loopback address and cannot be the name of ${reserved.address}`,
      { fix: 'use another name in the inventory or in cluster.endpoint' },
    );
  }
  return { entries, content: entries.map(({ address, name }) => `${address} ${name}`).join('\n') };
}
