import { z } from 'zod';
import { fromCatalogue, releaseShape, resolveSource } from '../../kube/downloads/defaults.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { archive, artifact, defineRole, fields, file, sourceFor } from '../../lib/index.ts';

export const nerdctlSettings = z.strictObject({
  enabled: z.boolean().default(true).describe('install nerdctl; false does not uninstall it'),
  namespace: fields.containerdNamespace.describe('containerd namespace that nerdctl uses; the kubelet uses k8s.io'),
});

export const nerdctlVars = nerdctlSettings.extend({
  source: artifact.optional().describe('release archive nerdctl-VERSION-linux-ARCH.tar.gz (not nerdctl-full)'),
});

const nerdctlInput = nerdctlVars.extend(releaseShape('2.0.5', artifact)).transform(
  fromCatalogue(({ version, ...vars }, catalogue) => ({
    ...vars,
    ...toolsUnless(vars.source),
    ...(vars.enabled && { source: resolveSource('nerdctl', { version, source: vars.source }, catalogue) }),
  })),
);

const role = defineRole({
  name: 'nerdctl',
  dir: import.meta.dirname,
  vars: nerdctlInput,
  async run({ facts, ensure, template }, { enabled, source = {}, namespace, ...vars }) {
    if (!enabled) return;
    await ensure(
      ...downloadTools(vars),
      archive('/usr/local/bin', {
        name: 'nerdctl',
        ...sourceFor(facts, 'nerdctl', source),
        members: { nerdctl: 'nerdctl' },
      }),
      file('/etc/nerdctl/nerdctl.toml', { content: template('nerdctl.toml.ejs', { namespace }) }),
    );
  },
});

/** Installs nerdctl, configured to show the kubelet's containers and images and to verify registry certificates. */
export const nerdctl = withDefaults(nerdctlVars, role);
