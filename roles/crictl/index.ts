import { z } from 'zod';
import { catalogueKeys, releaseShape } from '../../kube/downloads/defaults.ts';
import { prepareRelease, withSource } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { legacyCrictlVars } from '../../kube/kubeadm/deprecated-vars.ts';
import { criSocket } from '../../kube/paths.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, file } from '../../lib/index.ts';

const input = z.strictObject({
  /** Seconds for one request. Default: 10. */
  timeout: z.int().min(1).default(10).describe('timeout of a crictl request in seconds'),
  ...releaseShape('1.34.0', artifact),
  ...takeOverShape,
  ...legacyCrictlVars,
});

const role = defineRole({
  name: 'crictl',
  dir: import.meta.dirname,
  vars: withSource('crictl', input),
  async run(context, vars) {
    const { ensure, template } = context;
    const { timeout, socket = criSocket } = vars;

    const release = await prepareRelease(context, vars, { name: 'crictl', members: ['crictl'] });
    const config = file('/etc/crictl.yaml', { content: template('crictl.yaml.ejs', { socket, timeout }) });

    await ensure(release.install({ takeoverOf: [config] }), config);
  },
});

export const crictlSettings = input.pick({ timeout: true });
export const crictlVars = input.omit({ ...catalogueKeys, version: true }).extend({ source: artifact });

/** Installs crictl and points it at containerd, so that it does not try its deprecated default endpoints. */
export const crictl = withDefaults(crictlVars, role);
