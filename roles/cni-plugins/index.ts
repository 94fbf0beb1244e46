import { z } from 'zod';
import { catalogueKeys, fromCatalogue, releaseShape } from '../../kube/downloads/defaults.ts';
import { chooseRelease, hasReceipt, releasePrograms, withRelease } from '../../kube/downloads/release.ts';
import { downloadTools } from '../../kube/downloads/tools.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, fields, sh, takeover } from '../../lib/index.ts';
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
  vars: input.transform(fromCatalogue((vars, catalogue) => withRelease('cniPlugins', vars, catalogue))),
  async run(context, given) {
    const { facts, ensure, read, note } = context;
    const vars = await chooseRelease('cni-plugins', context, given);
    const members = vars.plugins ?? listReleasePlugins(vars.version);
    const plugins = releasePrograms('cni-plugins', facts, vars, { members, dir: '/opt/cni/bin' });
    await ensure(takeover('cni-plugins', { of: [plugins], allow: vars.takeOver, isOwn }), downloadTools(vars), plugins);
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
