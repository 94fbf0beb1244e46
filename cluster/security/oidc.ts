import { z } from 'zod';
import type { Feature } from './feature.ts';

export const oidcSetting = z
  .strictObject({})
  .describe('lets people log in with the tokens of an OpenID Connect issuer');

export const oidc: Feature<z.output<typeof oidcSetting>> = { contribute: () => ({}) };
