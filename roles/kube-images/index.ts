import { defineRole } from '../../lib/index.ts';
import { buildInitConfig, listControlPlanes } from '../../lib/kubernetes/internal.ts';
import { kubeImagesPresent } from './images-resource.ts';
import { kubeImagesVars } from './vars.ts';

/**
 * Afterwards containerd holds the images that kubeadm wants for exactly this configuration: all of them on control planes,
 * those of every node on workers. So init and join need no network, and do not run into their time limits.
 */
export const kubeImages = defineRole({
  name: 'kube-images',
  vars: kubeImagesVars,
  async run({ ensure, host, inventory }, vars) {
    const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
    // Images do not depend on the machine, and with the same one all hosts are asked the same.
    const [machine = host] = controlPlanes;
    const config = buildInitConfig({ settings: vars, machine, controlPlanes });
    await ensure(
      kubeImagesPresent({
        version: vars.version,
        config,
        extra: vars.extra,
        workerOnly: !controlPlanes.some(({ name }) => name === host.name),
      }),
    );
  },
});

export { kubeImagesSettings, kubeImagesVars } from './vars.ts';
