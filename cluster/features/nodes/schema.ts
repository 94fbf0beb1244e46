import { z } from 'zod';
import { kubeadmSettings } from '../../../kube/kubeadm/settings.ts';
import { extensible } from '../../core/fields.ts';

/** `null` drops an entry that a host would inherit from all.yaml or a group. */
const mapOf = <S extends z.ZodType>(value: S) => z.record(z.string(), value.nullable()).optional();

/** The metadata of a host's Node. `checkNodeMetadata` validates the keys and values. */
export const node = z
  .strictObject({
    labels: mapOf(z.string()).describe('labels of the Node'),
    annotations: mapOf(z.string()).describe('annotations of the Node'),
    taints: mapOf(z.union([z.string(), z.array(z.string())])).describe(
      'taints of the Node by key, each as EFFECT or VALUE:EFFECT, such as dedicated: gpu:NoSchedule',
    ),
  })
  .optional();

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
