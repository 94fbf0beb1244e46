import { z } from 'zod';
import { backupSettings } from '../backup/vars.ts';
import { clusterShape, defaultCertificateDays } from '../kubeadm/settings.ts';

/** The renewal threshold that skips only the certificates issued today. */
export const defaultRenewalDays = (validityDays = defaultCertificateDays): number => validityDays - 1;

export const renewalSchedule = backupSettings.shape.schedule.describe(
  'when each control-plane node renews its certificates, in systemd.time(7) format, such as monthly; default: never',
);

export const certificatesSettings = z.strictObject({
  days: z
    .int()
    .min(1)
    .default(defaultRenewalDays())
    .describe(
      'npx konverge renew and the timer renew certificates with fewer days left; the default, one day less than their lifetime, skips only those issued today',
    ),
});

export const kubeCertificatesVars = certificatesSettings.extend({
  step: z.enum(['renew', 'take-up']).describe('step to run; use one play per step, in this order'),
  force: z.boolean().optional().describe('renew all certificates, however many days they have left'),
  ...clusterShape,
});

export type KubeCertificatesVars = z.output<typeof kubeCertificatesVars>;
