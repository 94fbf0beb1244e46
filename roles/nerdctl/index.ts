import { prepareRelease } from '../../kube/downloads/release.ts';
import { defineRole, file } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { nerdctlVars } from './vars.ts';

/** Installs nerdctl, configured to show the kubelet's containers and images and to verify registry certificates. */
export const nerdctl = defineRole({
  name: 'nerdctl',
  dir: import.meta.dirname,
  vars: nerdctlVars,
  async run(context, vars) {
    const { ensure, template } = context;
    if (!vars.enabled) return;

    const release = await prepareRelease(context, vars, { name: 'nerdctl', members: ['nerdctl'] });
    const files = [file('/etc/nerdctl/nerdctl.toml', { ...rootFile, content: template('nerdctl.toml.ejs', vars) })];

    await ensure(release.install({ takeoverOf: files }), files);
  },
});
