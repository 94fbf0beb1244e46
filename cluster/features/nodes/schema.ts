import { z } from 'zod';
import { kubeadmSettings } from '../../../kube/kubeadm/settings.ts';
import { isWritten, withWrittenKeys } from '../../core/fields.ts';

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

export const hasExplicitTaint = (settings: z.output<typeof kubeadmSettings>): boolean =>
  isWritten(settings, 'taintControlPlanes') === true;

export const kubeadm = kubeadmSettings
  .extend({
    taintControlPlanes: kubeadmSettings.shape.taintControlPlanes
      .unwrap()
      .optional()
      .describe(
        'false lets control-plane nodes run your pods; default: a new control-plane node is tainted if there are workers',
      ),
  })
  .transform(
    (input): z.output<typeof kubeadmSettings> =>
      withWrittenKeys({ ...input, taintControlPlanes: input.taintControlPlanes ?? true }, input),
  )
  .prefault({});
