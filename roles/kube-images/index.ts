import { z } from 'zod';
import { defineRole, fields } from '../../lib/index.ts';
import { buildInitConfig, clusterShape, listControlPlanes } from '../../lib/kubernetes/internal.ts';
import { kubeImagesPresent } from './images-resource.ts';

export const kubeImagesSettings = z.strictObject({
  extra: z.array(fields.taggedImage).default([]).describe('additional images to pull on every host'),
});

export const kubeImagesVars = kubeImagesSettings.extend(clusterShape);

/**
 * Pre-pulls the images that kubeadm requires: all of them on control-plane nodes, and the node images on workers.
 * `kubeadm init` and `kubeadm join` then need no registry and do not time out on slow pulls.
 */
export const kubeImages = defineRole({
  name: 'kube-images',
  vars: kubeImagesVars,
  async run({ ensure, host, inventory }, vars) {
    const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
    // The image list does not depend on the machine. Using the same one gives all hosts the same probe.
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
