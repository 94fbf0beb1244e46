import { hasReceipt, prepareRelease } from '../../kube/downloads/release.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { defineRole, sh } from '../../lib/index.ts';
import { leftoverConfigsProbe, leftoverNotes } from './leftovers.ts';
import { cniPluginsVars } from './vars.ts';

/** On a node, the package kubernetes-cni and the network plugin install copies of the same plugins. */
const isOwn = sh`${hasReceipt('cni-plugins')} || command -v kubelet >/dev/null`;

/** Installs the CNI plugins of one release into /opt/cni/bin. */
export const cniPlugins = defineRole({
  name: 'cni-plugins',
  vars: cniPluginsVars,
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
