import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { withRelease } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, fields } from '../../lib/index.ts';

/** The section `cniPlugins` of a cluster's vars. Add a var here if a cluster may set it. */
export const cniPluginsSettings = z.strictObject({
  /** Such as `['bridge', 'portmap']`. Default: all plugins of the release. */
  plugins: z
    .array(fields.cniPlugin)
    .min(1)
    .optional()
    .describe('plugins to install; default: all plugins of this version'),
});

export const cniPluginsVars = withRelease(
  'cniPlugins',
  cniPluginsSettings.extend({ ...releaseShape('1.4.0', artifact), ...takeOverShape }),
);
