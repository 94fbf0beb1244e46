import { z } from 'zod';
import { legacyCrictlVars } from '../../kube/kubeadm/deprecated-vars.ts';
import { criSocket } from '../../kube/paths.ts';
import { archive, artifact, defineRole, file, sourceFor } from '../../lib/index.ts';

export const crictlSettings = z.strictObject({
  timeout: z.int().min(1).default(10).describe('timeout of a crictl request in seconds'),
});

export const crictlVars = crictlSettings.extend({
  source: artifact.describe('release archive crictl-vVERSION-linux-ARCH.tar.gz'),
  ...legacyCrictlVars,
});

/** Installs crictl and points it at containerd, so that it does not try its deprecated default endpoints. */
export const crictl = defineRole({
  name: 'crictl',
  dir: import.meta.dirname,
  vars: crictlVars,
  async run({ facts, ensure, template }, { source, timeout, socket = criSocket }) {
    await ensure(
      archive('/usr/local/bin', {
        name: 'crictl',
        ...sourceFor(facts, 'crictl', source),
        members: { crictl: 'crictl' },
      }),
      file('/etc/crictl.yaml', { content: template('crictl.yaml.ejs', { socket, timeout }) }),
    );
  },
});
