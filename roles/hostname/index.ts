import { badInput, block, defineRole, hostname as hostnameResource } from '../../lib/index.ts';
import { endpointUncontradicted } from './contradictions.ts';
import { contradicting, isLoopbackName } from './hosts-file.ts';
import { keptByCloudInit, nowhereOnLoopback } from './own-name.ts';
import { hostnameVars } from './vars.ts';

/** Afterwards the host is called as in the inventory, and every host (and the API's name) is found in /etc/hosts. */
export const hostname = defineRole({
  name: 'hostname',
  dir: import.meta.dirname,
  vars: hostnameVars,
  async run({ host, inventory, ensure }, { endpoint }) {
    const entries = [...inventory, ...(endpoint === undefined ? [] : [{ name: endpoint.name, address: endpoint.vip }])];
    const odd = entries.find(({ name }) => isLoopbackName(name));
    if (odd !== undefined) {
      throw badInput(`${odd.name} is every machine's name for itself, and cannot be that of ${odd.address}`, {
        mend: 'give it another name in the inventory, or in cluster.endpoint',
      });
    }
    await ensure(
      ...(endpoint === undefined ? [] : [endpointUncontradicted({ name: endpoint.name, address: endpoint.vip })]),
      hostnameResource(host.name),
      nowhereOnLoopback(host.name),
      block('/etc/hosts', {
        name: 'cluster',
        content: entries.map(({ address, name }) => `${address} ${name}`).join('\n'),
        create: true,
        // hosts(5) is read from the top.
        above: contradicting(entries, host.name),
      }),
      keptByCloudInit,
    );
  },
});

export { hostnameVars } from './vars.ts';
