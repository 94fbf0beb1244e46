import { certificatesSettings, defaultRenewalDays, renewalSchedule } from '../../../kube/certificates/vars.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { extensible } from '../../core/fields.ts';

const { days } = certificatesSettings.shape;

export const certificates = extensible(
  certificatesSettings.extend({
    days: days
      .unwrap()
      .optional()
      .meta({ ...days.meta(), default: defaultRenewalDays() }),
    validityDays: clusterShape.certificateValidityDays,
    caValidityDays: clusterShape.caValidityDays,
    schedule: renewalSchedule,
  }),
  (object) => object.transform((input) => ({ ...input, days: input.days ?? defaultRenewalDays(input.validityDays) })),
).prefault({});
