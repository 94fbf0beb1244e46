import { prepareRelease, withSource } from '../../kube/downloads/release.ts';
import { defineRole, file } from '../../lib/index.ts';
import { withEarlierSchema } from './compat.ts';
import { input } from './vars.ts';

const role = defineRole({
  name: 'nerdctl',
  dir: import.meta.dirname,
  vars: withSource('nerdctl', input),
  async run(context, vars) {
    const { ensure, template } = context;
    if (!vars.enabled) return;

    const release = await prepareRelease(context, vars, { name: 'nerdctl', members: ['nerdctl'] });
    const files = [file('/etc/nerdctl/nerdctl.toml', { content: template('nerdctl.toml.ejs', vars) })];

    await ensure(release.install(files), files);
  },
});

/** Installs nerdctl, configured to show the kubelet's containers and images and to verify registry certificates. */
export const nerdctl = withEarlierSchema(role);

export { nerdctlVars } from './compat.ts';
export { nerdctlSettings } from './vars.ts';
