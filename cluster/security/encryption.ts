import { z } from 'zod';
import { encryptionFlags } from '../../kube/encryption/config.ts';
import type { Feature } from './feature.ts';

export const encryptionSetting = z
  .boolean()
  .describe('true encrypts Secrets in etcd, and false decrypts them; default: off, but refuses an encrypted cluster');

export const encryption: Feature<z.output<typeof encryptionSetting>> = {
  contribute: (isEnabled) => (isEnabled ? { apiServer: { requiredFlags: encryptionFlags } } : {}),
};
