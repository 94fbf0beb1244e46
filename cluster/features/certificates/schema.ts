import { suppliedAuthorities } from '../../../kube/certificates/authorities.ts';
import { certificatesSettings, defaultRenewalDays, renewalSchedule } from '../../../kube/certificates/vars.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';

const { days } = certificatesSettings.shape;

export const certificates = certificatesSettings
  .extend({
    days: days
      .unwrap()
      .optional()
      .meta({ ...days.meta(), default: defaultRenewalDays() }),
    validityDays: clusterShape.certificateValidityDays,
    caValidityDays: clusterShape.caValidityDays,
    authorities: suppliedAuthorities,
    schedule: renewalSchedule,
  })
  .transform((input) => ({ ...input, days: input.days ?? defaultRenewalDays(input.validityDays) }))
  .prefault({});
