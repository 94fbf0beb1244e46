import { z } from 'zod';
import { artifact, fields } from '../../../lib/index.ts';
import { takeOverShape } from '../../host/replacement.ts';
import { defaultEtcdDataDir } from '../../paths.ts';

export const certificateDays = z
  .int()
  .min(120)
  .default(365)
  .describe('certificate lifetime in days; certificates are reissued when fewer than 90 days remain');

/** `site` reissues a certificate that has fewer days left, so no other threshold is lower. */
export const minRenewBelow = 90;

/** Lets the renew playbook reissue certificates earlier than the site playbook does. */
export const renewBelow = z
  .int()
  .min(minRenewBelow)
  .default(minRenewBelow)
  .describe('reissue a certificate that has fewer days left than this; capped below certificateDays');

export const forceRenewal = z.boolean().optional().describe('reissue the certificate, however many days it has left');

/** Keeps the threshold below the lifetime, so that a new certificate is not due immediately. */
export const cappedRenewBelow = (vars: Pick<EtcdVars, 'renewBelow' | 'certificateDays'>): number =>
  Math.min(vars.renewBelow, vars.certificateDays - 1);

/** The `etcd` section of the cluster vars. */
export const etcdSettings = z
  .strictObject({
    dataDir: fields.ownFolder
      .default(defaultEtcdDataDir)
      .describe('data directory, also for stacked etcd; use a fast disk and do not change it once it has data'),
    heartbeatInterval: z.int().min(10).default(100).describe('in ms; about the round-trip time between members'),
    electionTimeout: z.int().min(50).max(50_000).default(1_000).describe('in ms; about ten heartbeats'),
    quota: z.int().min(64).max(8_192).default(2_048).describe('database size limit in MiB; writes fail above it'),
    snapshotCount: z.int().min(1_000).default(10_000).describe('number of committed transactions between snapshots'),
    extraArgs: fields.flags(fields.plainWord).describe('additional etcd flags, without the leading dashes'),
    certificateDays,
    assumeNoCluster: z
      .array(z.string())
      .default([])
      .describe('unreachable etcd hosts that are known to have no data, so that they do not block bootstrapping'),
  })
  .refine(({ heartbeatInterval, electionTimeout }) => electionTimeout >= 5 * heartbeatInterval, {
    error: 'electionTimeout is less than five times heartbeatInterval',
    params: { fix: 'set it to ten times heartbeatInterval' },
  });

export const etcdVars = etcdSettings.safeExtend({
  version: fields.version('3.5.12').describe('version of `source`'),
  source: artifact.describe('release archive etcd-vVERSION-linux-ARCH.tar.gz'),
  etcdGroup: z.string().default('etcd').describe('inventory group of the etcd hosts'),
  token: fields
    .pattern(/^[\w.-]+$/, 'may contain only letters, digits, _ . and -', 'konverge')
    .default('konverge')
    .describe('initial cluster token, which separates clusters that bootstrap on the same network'),
  renewBelow,
  forceRenewal,
  ...takeOverShape,
  afterIntermediate: z
    .boolean()
    .optional()
    .describe('set if an earlier play runs etcd-intermediate, so that a dry run assumes its result'),
});

export type EtcdVars = z.output<typeof etcdVars>;
