import { z } from 'zod';
import { fromCatalogue, releaseShape, resolveSource } from '../../kube/downloads/defaults.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { legacyCrictlVars } from '../../kube/kubeadm/deprecated-vars.ts';
import { criSocket } from '../../kube/paths.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { archive, artifact, defineRole, file, sourceFor } from '../../lib/index.ts';

export const crictlSettings = z.strictObject({
  timeout: z.int().min(1).default(10).describe('timeout of a crictl request in seconds'),
});

export const crictlVars = crictlSettings.extend({
  source: artifact.describe('release archive crictl-vVERSION-linux-ARCH.tar.gz'),
  ...legacyCrictlVars,
});

const crictlInput = crictlVars.extend(releaseShape('1.34.0', artifact)).transform(
  fromCatalogue((vars, catalogue) => {
    const { version: _, ...settings } = vars;
    return { ...settings, source: resolveSource('crictl', vars, catalogue), ...toolsUnless(vars.source) };
  }),
);

const role = defineRole({
  name: 'crictl',
  dir: import.meta.dirname,
  vars: crictlInput,
  async run({ facts, ensure, template }, { source, timeout, socket = criSocket, ...vars }) {
    await ensure(
      ...downloadTools(vars),
      archive('/usr/local/bin', {
        name: 'crictl',
        ...sourceFor(facts, 'crictl', source),
        members: { crictl: 'crictl' },
      }),
      file('/etc/crictl.yaml', { content: template('crictl.yaml.ejs', { socket, timeout }) }),
    );
  },
});

/** Installs crictl and points it at containerd, so that it does not try its deprecated default endpoints. */
export const crictl = withDefaults(crictlVars, role);
