import { z } from 'zod';
import type { Feature } from './feature.ts';

export const podSecuritySetting = z.boolean().describe('Pod Security defaults for namespaces without their own labels');

export const podSecurity: Feature<z.output<typeof podSecuritySetting>> = { contribute: () => ({}) };
