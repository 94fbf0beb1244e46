import { z } from 'zod';
import type { Feature } from './feature.ts';

export const encryptionSetting = z.boolean().describe('encrypts Secrets in etcd');

export const encryption: Feature<z.output<typeof encryptionSetting>> = { contribute: () => ({}) };
