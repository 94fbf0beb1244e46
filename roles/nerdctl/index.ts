import { z } from 'zod';
import { catalogueKeys, fromCatalogue, releaseShape } from '../../kube/downloads/defaults.ts';
import { chooseRelease, hasReceipt, releasePrograms, withSource } from '../../kube/downloads/release.ts';
import { downloadTools } from '../../kube/downloads/tools.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, fields, file, takeover } from '../../lib/index.ts';

const input = z.strictObject({
  /** Default: true. `false` skips the role, and uninstalls nothing. */
  enabled: z.boolean().default(true).describe('install nerdctl; false does not uninstall it'),
  /** Default: `k8s.io`, the kubelet's containerd namespace. nerdctl's own default is `default`. */
  namespace: fields.containerdNamespace.describe('containerd namespace that nerdctl uses; the kubelet uses k8s.io'),
  ...releaseShape('2.0.5', artifact),
  ...takeOverShape,
});

const role = defineRole({
  name: 'nerdctl',
  dir: import.meta.dirname,
  vars: input.transform(fromCatalogue((vars, catalogue) => withSource('nerdctl', vars, catalogue))),
  async run(context, given) {
    if (!given.enabled) return;
    const { facts, ensure, template } = context;
    const vars = await chooseRelease('nerdctl', context, given);
    const program = releasePrograms('nerdctl', facts, vars, { members: ['nerdctl'] });
    const config = file('/etc/nerdctl/nerdctl.toml', { content: template('nerdctl.toml.ejs', vars) });
    await ensure(
      takeover('nerdctl', { of: [program, config], allow: vars.takeOver, isOwn: hasReceipt('nerdctl') }),
      downloadTools(vars),
      program,
      config,
    );
  },
});

export const nerdctlSettings = input.pick({ enabled: true, namespace: true });
export const nerdctlVars = input.omit({ ...catalogueKeys, version: true });

/** Installs nerdctl, configured to show the kubelet's containers and images and to verify registry certificates. */
export const nerdctl = withDefaults(nerdctlVars, role);
