import { defineRole } from '../../lib/index.ts';
import { proxyResources } from './proxied.ts';
import { trustStoreResources } from './trusted.ts';
import { proxyAndCaVars } from './vars.ts';

/**
 * Afterwards the host gets at what it installs: through a proxy, or from those whose certificates an authority of your own has signed.
 * No environment variable is set: kubectl and kubeadm would ask a proxy for the API server.
 */
export const proxyAndCa = defineRole({
  name: 'way-out',
  vars: proxyAndCaVars,
  async run({ ensure, facts, inventory }, { proxy, authorities }) {
    await ensure(...trustStoreResources(facts, authorities), ...proxyResources({ facts, inventory }, proxy));
  },
});

// Exported by earlier releases.
export {
  proxyAndCaVars,
  /** @deprecated Use `proxyAndCaVars`. */
  proxyAndCaVars as wayOutVars,
} from './vars.ts';
/** @deprecated Use `proxyAndCa`. */
export { proxyAndCa as wayOut };
