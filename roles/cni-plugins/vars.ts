import { z } from 'zod';
import { artifact, fields } from '../../lib/index.ts';

export const cniPluginsSettings = z.strictObject({
  plugins: z
    .array(fields.cniPlugin)
    .min(1)
    .optional()
    .describe('plugins to install; default: all plugins of this version'),
});

export const cniPluginsVars = cniPluginsSettings.extend({
  version: fields.version('1.4.0').describe('version of `source`; determines the available plugins'),
  source: artifact.describe('release archive cni-plugins-linux-ARCH-vVERSION.tgz'),
});
