import { defineRole, refused } from '../../lib/index.ts';
import { readKubeadmState } from '../../lib/kubernetes/internal.ts';
import { resetNode } from './put-back.ts';
import { kubeadmResetVars } from './vars.ts';

/** Afterwards the host is as before Kubernetes. One that belongs to a cluster is refused, unless that is given up as a whole. */
export const kubeadmReset = defineRole({
  name: 'kubeadm-reset',
  vars: kubeadmResetVars,
  async run(context, { givenUp, ...settings }) {
    const { name } = context.host;
    if (!givenUp) {
      const { node, api } = await readKubeadmState(context, settings);
      if (node !== undefined || api === 'ready') {
        throw refused(`${name} belongs to a cluster that lives`, {
          fix: "to remove it, set `state: 'leaving'` in hosts.ts and run `npx konverge remove`; to give up the whole cluster: --whole-cluster",
        });
      }
    }
    await resetNode(context, settings);
  },
});

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  resetNode as putBack,
} from './put-back.ts';
export { kubeadmResetVars } from './vars.ts';
