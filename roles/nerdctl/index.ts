import { z } from 'zod';
import { archive, artifact, defineRole, fields, file, sourceFor } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';

export const nerdctlSettings = z.strictObject({
  enabled: z.boolean().default(true).describe('install nerdctl; false does not uninstall it'),
  namespace: fields.containerdNamespace.describe('containerd namespace that nerdctl uses; the kubelet uses k8s.io'),
});

export const nerdctlVars = nerdctlSettings.extend({
  source: artifact.optional().describe('release archive nerdctl-VERSION-linux-ARCH.tar.gz (not nerdctl-full)'),
});

/** Installs nerdctl, configured to show the kubelet's containers and images and to verify registry certificates. */
export const nerdctl = defineRole({
  name: 'nerdctl',
  dir: import.meta.dirname,
  vars: nerdctlVars,
  refuse: ({ enabled, source }) =>
    problemIf(enabled && source === undefined, {
      message: 'nerdctl is enabled but has no source',
      fix: 'set source, or set enabled: false',
    }),
  async run({ facts, ensure, template }, { enabled, source = {}, namespace }) {
    if (!enabled) return;
    await ensure(
      archive('/usr/local/bin', {
        name: 'nerdctl',
        ...sourceFor(facts, 'nerdctl', source),
        members: { nerdctl: 'nerdctl' },
      }),
      file('/etc/nerdctl/nerdctl.toml', { content: template('nerdctl.toml.ejs', { namespace }) }),
    );
  },
});
