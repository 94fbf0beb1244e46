import { badInput, block, defineRole, hostname as hostnameResource } from '../../lib/index.ts';
import { memoize } from '../../lib/internal.ts';
import { noEndpointConflict } from './contradictions.ts';
import { conflictMatcher, type Entry, isLoopbackName } from './hosts-file.ts';
import { cloudInitOverride, nameNotOnLoopback } from './own-name.ts';
import { hostnameVars } from './vars.ts';

/** Afterwards the host is called as in the inventory, and every host (and the API's name) is found in /etc/hosts. */
export const hostname = defineRole({
  name: 'hostname',
  dir: import.meta.dirname,
  vars: hostnameVars,
  async run({ host, inventory, ensure }, { endpoint }) {
    const api = endpoint && { name: endpoint.name, address: endpoint.vip };
    const { entries, content } = blockOf(inventory)(api);
    await ensure(
      ...(api === undefined ? [] : [noEndpointConflict(api)]),
      hostnameResource(host.name),
      nameNotOnLoopback(host.name),
      block('/etc/hosts', {
        name: 'cluster',
        content,
        create: true,
        // hosts(5) is read from the top.
        above: conflictMatcher(entries, host.name),
      }),
      cloudInitOverride,
    );
  },
});

/** Every host has a line for every host: made once, and not 500 times 500. */
const blockOf = memoize((hosts: readonly Entry[]) =>
  memoize((api: Entry | undefined) => blockWith(api === undefined ? hosts : [...hosts, api]), JSON.stringify),
);

function blockWith(entries: readonly Entry[]): { readonly entries: readonly Entry[]; readonly content: string } {
  const odd = entries.find(({ name }) => isLoopbackName(name));
  if (odd !== undefined) {
    throw badInput(`${odd.name} is every machine's name for itself, and cannot be that of ${odd.address}`, {
      fix: 'give it another name in the inventory, or in cluster.endpoint',
    });
  }
  return { entries, content: entries.map(({ address, name }) => `${address} ${name}`).join('\n') };
}

export { hostnameVars } from './vars.ts';
