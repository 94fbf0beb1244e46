import { withVariant } from '../../lib/compat/calico.ts';
import { defineRole } from '../../lib/index.ts';
import { installCalico } from './install.ts';
import { capTyphaReplicas } from './typha.ts';
import { calicoVars, defaultTyphaReplicas } from './vars.ts';

/**
 * Afterwards Calico is the cluster’s network: its objects are as wished. It starts on every host that is there or comes; the role
 * network-ready waits for that. Meant for the control planes; the first healthy one acts, the others see that they have
 * nothing to do.
 */
export const calico = defineRole({
  name: 'calico',
  vars: calicoVars.overwrite(withVariant),
  refuse: ({ source, variant, encapsulation, mode, typhaReplicas }, _host, inventory) => [
    ...source.urls
      .filter((url) => /\/(master|main|blob)\//.test(url))
      .map((url) => ({
        message: `source.urls: ${url} moves or is a web page`,
        fix: 'take the file of a release tag',
      })),
    ...(encapsulation === 'vxlan' && mode === 'Never'
      ? [{ message: 'mode Never is routing by BGP, which vxlan does without', fix: 'take Always or CrossSubnet' }]
      : []),
    ...(variant === 'typha' && typhaReplicas > Math.max(inventory.length, defaultTyphaReplicas)
      ? [{ message: `typhaReplicas: ${typhaReplicas} need as many hosts`, fix: `take ${inventory.length} at most` }]
      : []),
  ],
  run: (context, vars) => installCalico(context, { ...vars, typhaReplicas: capTyphaReplicas(vars, context.inventory) }),
});

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  calicoPorts,
  /** @deprecated Internal. */
  calicoWorkloads,
} from './network.ts';
export { calicoSettings, calicoVars } from './vars.ts';
