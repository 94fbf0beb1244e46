import { prepareRelease } from '../../kube/downloads/release.ts';
import { criSocket } from '../../kube/paths.ts';
import { defineRole, file } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { crictlVars } from './vars.ts';

/** Installs crictl and points it at containerd, so that it does not try its deprecated default endpoints. */
export const crictl = defineRole({
  name: 'crictl',
  dir: import.meta.dirname,
  vars: crictlVars,
  async run(context, vars) {
    const { ensure, template } = context;

    const release = await prepareRelease(context, vars, { name: 'crictl', members: ['crictl'] });
    const config = file('/etc/crictl.yaml', {
      ...rootFile,
      content: template('crictl.yaml.ejs', { socket: criSocket, timeout: vars.timeout }),
    });

    await ensure(release.install({ takeoverOf: [config] }), config);
  },
});
