import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const kubeImagesSettings = z.strictObject({
  extra: z.array(fields.taggedImage).default([]).describe('more images that every host should hold'),
});

export const kubeImagesVars = kubeImagesSettings.extend(clusterShape);

export type KubeImagesVars = z.output<typeof kubeImagesVars>;
