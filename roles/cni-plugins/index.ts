import { fromCatalogue, releaseShape, resolveSource, resolveVersion } from '../../kube/downloads/defaults.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { archive, artifact, defineRole, sourceFor } from '../../lib/index.ts';
import { leftoverConfigsProbe, leftoverNotes } from './leftovers.ts';
import { cniPluginsVars } from './vars.ts';

const cniPluginsInput = cniPluginsVars.extend(releaseShape('1.4.0', artifact)).transform(
  fromCatalogue((vars, catalogue) => ({
    ...vars,
    ...toolsUnless(vars.source),
    version: resolveVersion('cniPlugins', vars, catalogue),
    source: resolveSource('cniPlugins', vars, catalogue),
  })),
);

const role = defineRole({
  name: 'cni-plugins',
  vars: cniPluginsInput,
  async run({ facts, ensure, read, note }, { version, source, plugins = listReleasePlugins(version), ...vars }) {
    await ensure(
      ...downloadTools(vars),
      archive('/opt/cni/bin', {
        name: 'cni-plugins',
        ...sourceFor(facts, 'cni-plugins', source),
        members: Object.fromEntries(plugins.map((plugin) => [plugin, plugin])),
      }),
    );
    for (const text of leftoverNotes(await read(leftoverConfigsProbe))) note(text);
  },
});

/** Installs the CNI plugins of one release into /opt/cni/bin. */
export const cniPlugins = withDefaults(cniPluginsVars, role);

export {
  /** @deprecated Internal. */ listReleasePlugins as pluginsOf,
} from '../../kube/network/cni-plugins.ts';
export {
  cniPluginsSettings,
  cniPluginsVars,
} from './vars.ts';
