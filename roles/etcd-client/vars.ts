import { z } from 'zod';
import { artifact, fields } from '../../lib/index.ts';
import { certificateDays, renewBelow } from '../etcd/vars.ts';

const { absolutePath } = fields;

export const etcdClientVars = z.strictObject({
  source: artifact.describe('etcd-vVERSION-linux-ARCH.tar.gz of a release, of which only etcdctl is taken'),
  etcdGroup: z.string().default('etcd').describe('group of the inventory that holds the members'),
  caFile: absolutePath.describe('the CA of etcd'),
  certFile: absolutePath.describe('what the API server shows to etcd; in the same folder'),
  keyFile: absolutePath.describe('its private key; in the same folder'),
  certificateDays,
  renewBelow,
});

export type EtcdClientVars = z.output<typeof etcdClientVars>;
