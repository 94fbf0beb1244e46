import type { z } from 'zod';
import { extensible } from '../../lib/compat/extensible.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';
import { certificatesSettings, defaultRenewalDays, renewalSchedule } from '../../roles/kube-certificates/vars.ts';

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

export type Certificates = z.output<typeof certificates>;
