import { defineRole } from '../../lib/index.ts';
import { endpointChangeVars, releaseVip, switchNode } from './switch.ts';

const steps = { switch: switchNode, 'release-vip': releaseVip };

/**
 * Moves a running cluster whose endpoint has a name to another load balancer, which must already run. Run `switch` on
 * all nodes, and then, unless the new mode is a virtual IP, `release-vip` on the control-plane nodes.
 */
export const endpointChange = defineRole({
  name: 'endpoint-change',
  vars: endpointChangeVars,
  async run(context, vars) {
    // The name of an inventory host always has that host's address.
    if (!context.inventory.some(({ name }) => name === vars.name)) await steps[vars.step](context, vars);
  },
});
