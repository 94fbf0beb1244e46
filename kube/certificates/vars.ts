import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape, defaultCertificateDays } from '../kubeadm/settings.ts';

/** The renewal threshold that skips only the certificates issued today. */
export const defaultRenewalDays = (validityDays = defaultCertificateDays): number => validityDays - 1;

/** The threshold of the timer if no schedule is set: a sixth of the lifetime, and at most that of one year. */
export const lateRenewalDays = (validityDays = defaultCertificateDays): number =>
  Math.max(2, Math.floor(Math.min(validityDays, defaultCertificateDays) / 6));

export const renewalSchedule = fields
  .pattern(/^[\w*.,:/ -]+$/, 'is not a systemd calendar expression', 'Mon..Fri 04:00')
  .optional()
  .describe(
    'when each control-plane node renews its certificates, in systemd.time(7) format, or never; default: in the last sixth of their lifetime, at most 60 days before they expire',
  );

export const certificatesSettings = z.strictObject({
  days: z
    .int()
    .min(1)
    .default(defaultRenewalDays())
    .describe(
      'npx konverge renew and a timer with a schedule renew certificates with fewer days left; the default, one day less than their lifetime, skips only those issued today',
    ),
});

export const kubeCertificatesVars = certificatesSettings.extend({
  step: z.enum(['renew', 'take-up']).describe('step to run; use one play per step, in this order'),
  force: z.boolean().optional().describe('renew all certificates, however many days they have left'),
  ...clusterShape,
});

export type KubeCertificatesVars = z.output<typeof kubeCertificatesVars>;
