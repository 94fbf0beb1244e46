import { z } from 'zod';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';

export const kubeImagesSettings = z.strictObject({
  extra: z.array(fields.taggedImage).default([]).describe('additional images to pull on every host'),
});

export const kubeImagesVars = kubeImagesSettings.extend(clusterShape);
