import type { z } from 'zod';
import { kubeadmSettings } from '../../kube/kubeadm/settings.ts';
import { extensible } from './extensible.ts';

/** The settings in which the operator wrote `taintControlPlanes`, kept beside them so that the parsed var stays a boolean. */
const withExplicitTaint = new WeakSet<object>();

export const hasExplicitTaint = (settings: z.output<typeof kubeadmSettings>): boolean =>
  withExplicitTaint.has(settings);

export const kubeadm = extensible(
  kubeadmSettings.extend({
    taintControlPlanes: kubeadmSettings.shape.taintControlPlanes
      .unwrap()
      .optional()
      .describe(
        'false lets control-plane nodes run your pods; default: a new control-plane node is tainted if there are workers',
      ),
  }),
  (object) =>
    object.transform((input): z.output<typeof kubeadmSettings> => {
      const settings = { ...input, taintControlPlanes: input.taintControlPlanes ?? true };
      if (input.taintControlPlanes !== undefined) withExplicitTaint.add(settings);
      return settings;
    }),
).prefault({});
