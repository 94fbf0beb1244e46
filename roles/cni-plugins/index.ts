import { archive, defineRole, sourceFor } from '../../lib/index.ts';
import { leftoverConfigsProbe, leftoverNotes } from './leftovers.ts';
import { cniPluginsVars, listReleasePlugins } from './vars.ts';

/** Installs the CNI plugins of one release into /opt/cni/bin. */
export const cniPlugins = defineRole({
  name: 'cni-plugins',
  vars: cniPluginsVars,
  async run({ facts, ensure, read, note }, { version, source, plugins = listReleasePlugins(version) }) {
    await ensure(
      archive('/opt/cni/bin', {
        name: 'cni-plugins',
        ...sourceFor(facts, 'cni-plugins', source),
        members: Object.fromEntries(plugins.map((plugin) => [plugin, plugin])),
      }),
    );
    for (const text of leftoverNotes(await read(leftoverConfigsProbe))) note(text);
  },
});

export {
  cniPluginsSettings,
  cniPluginsVars,
  /** @deprecated Internal. */ listReleasePlugins as pluginsOf,
} from './vars.ts';
