import { z } from 'zod';
import { catalogueKeys, releaseShape } from '../../kube/downloads/defaults.ts';
import { hasReceipt, prepareRelease, withRelease } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, fields, sh } from '../../lib/index.ts';
import { leftoverConfigsProbe, leftoverNotes } from './leftovers.ts';

const input = z.strictObject({
  /** Such as `['bridge', 'portmap']`. Default: all plugins of the release. */
  plugins: z
    .array(fields.cniPlugin)
    .min(1)
    .optional()
    .describe('plugins to install; default: all plugins of this version'),
  ...releaseShape('1.4.0', artifact),
  ...takeOverShape,
});

/** On a node, the package kubernetes-cni and the network plugin install copies of the same plugins. */
const isOwn = sh`${hasReceipt('cni-plugins')} || command -v kubelet >/dev/null`;

const role = defineRole({
  name: 'cni-plugins',
  vars: withRelease('cniPlugins', input),
  async run(context, vars) {
    const { ensure, read, note } = context;
    const release = await prepareRelease(context, vars, {
      name: 'cni-plugins',
      members: ({ plugins, version }) => plugins ?? listReleasePlugins(version),
      dir: '/opt/cni/bin',
      isOwn,
    });

    await ensure(release.install());

    for (const text of leftoverNotes(await read(leftoverConfigsProbe))) note(text);
  },
});

export const cniPluginsSettings = input.pick({ plugins: true });
export const cniPluginsVars = input
  .omit(catalogueKeys)
  .extend({ version: input.shape.version.unwrap(), source: artifact });

/** Installs the CNI plugins of one release into /opt/cni/bin. */
export const cniPlugins = withDefaults(cniPluginsVars, role);

export {
  /** @deprecated Internal. */ listReleasePlugins as pluginsOf,
} from '../../kube/network/cni-plugins.ts';
