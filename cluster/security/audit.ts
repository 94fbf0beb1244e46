import { z } from 'zod';
import type { Feature } from './feature.ts';

export const auditSetting = z.boolean().describe('writes an audit log on each control-plane node');

export const audit: Feature<z.output<typeof auditSetting>> = { contribute: () => ({}) };
