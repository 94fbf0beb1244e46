import { suppliedAuthorities } from '../../../kube/certificates/authorities.ts';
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
    authorities: suppliedAuthorities,
    schedule: renewalSchedule,
  }),
  (object) => object.transform((input) => ({ ...input, days: input.days ?? defaultRenewalDays(input.validityDays) })),
).prefault({});
