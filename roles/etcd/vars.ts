import { z } from 'zod';
import { artifact, fields } from '../../lib/index.ts';
import { defaultEtcdDataDir } from '../../lib/kubernetes/internal.ts';

export const certificateDays = z
  .int()
  .min(120)
  .default(365)
  .describe('how long a certificate lasts; it is made anew when fewer than 90 days remain');

/** Of a playbook that renews what a run of site.ts leaves for later. */
export const renewBelow = z
  .int()
  .min(90)
  .default(90)
  .describe('a certificate is made anew when it has fewer days left than this, if it ever had as many');

/** How the members of an external etcd run. */
export const etcdSettings = z
  .strictObject({
    dataDir: fields.ownFolder
      .default(defaultEtcdDataDir)
      .describe('on a fast disk; not to be changed once there is data. Of a stacked etcd too'),
    heartbeatInterval: z.int().min(10).default(100).describe('milliseconds; about a round trip between members'),
    electionTimeout: z.int().min(50).max(50_000).default(1_000).describe('milliseconds; ten heartbeats'),
    quota: z.int().min(64).max(8_192).default(2_048).describe('MiB of data, beyond which etcd takes no more writes'),
    snapshotCount: z.int().min(1_000).default(10_000).describe('writes between two snapshots'),
    extraArgs: fields.flags(fields.plainWord).describe('flags of etcd, without the leading dashes'),
    certificateDays,
    assumeNoCluster: z
      .array(z.string())
      .default([])
      .describe('etcd hosts that cannot be reached but are known to hold no data: they no longer forbid a beginning'),
  })
  .refine(({ heartbeatInterval, electionTimeout }) => electionTimeout >= 5 * heartbeatInterval, {
    error: 'electionTimeout is less than five heartbeats',
    params: { fix: 'take ten times heartbeatInterval' },
  });

export const etcdVars = etcdSettings.safeExtend({
  version: fields.version('3.5.12').describe('of the source'),
  source: artifact.describe('etcd-vVERSION-linux-ARCH.tar.gz of a release'),
  etcdGroup: z.string().default('etcd').describe('group of the inventory that holds the members'),
  token: fields
    .pattern(/^[\w.-]+$/, 'is no plain word', 'konverge')
    .default('konverge')
    .describe('tells two young clusters on one network apart'),
  renewBelow,
});

export type EtcdVars = z.output<typeof etcdVars>;
